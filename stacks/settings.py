"""The settings of a stack: Pulumi config, read once into groups of options, which check themselves.

Every field of a group is a setting, with its type, rule, default and meaning:
`host_image` is `hostImage` in a stack's file.
"""

import dataclasses
import difflib
import pathlib
import typing
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, NotRequired

import pulumi
import yaml

from azure_swarm import pulumi_files
from azure_swarm.components import cluster_settings, inputs, validators
from azure_swarm.components.azure import backups, budget, key_vault, logs
from azure_swarm.components.package import component
from azure_swarm.compose import scalars

# Every valid value is shorter. Aliases make a value of gigabytes from a file of a few lines.
_LONGEST_VALUE = 65_536
# Messages do not show the values of these settings.
_HIDDEN = ("registry_accounts", "alertmanager_config", "secrets", "env_files", "notify")
_EMPTY: dict[Any, type] = {Sequence: tuple, Mapping: dict}
MONITORING = "monitoring"
"""The application that runs if the setting of this name is on."""


class SettingError(inputs.InputError):
    """Settings were refused."""

    def __init__(self, conflicts: Iterable[inputs.Conflict]) -> None:
        project = pulumi.get_project()
        named = []
        for conflict in conflicts:
            key = f"{project}:{cluster_settings.make_key(conflict.field)}"
            named.append(conflict._replace(field=key))
        super().__init__(f"Pulumi.{pulumi.get_stack()}.yaml", named)


@dataclasses.dataclass(frozen=True, kw_only=True)
class StackOptions(cluster_settings.CommonOptions):
    """What the stack as a whole has."""

    applications: tuple[Annotated[str, validators.application], ...]
    """The applications, each as name=compose file, relative to the project."""
    images_from: Annotated[str, validators.stack] = ""
    """Another stack, such as test; empty to build the images.

    Images are copied from there by their digests, once an `up` has run them there.
    """
    alertmanager_config: Annotated[str, validators.alertmanager_config] = ""
    """Alertmanager's configuration in YAML, which says who gets alerts; if empty, the
    webhook in `notify`.

    It must be encrypted, with `pulumi config set --secret`.
    """
    lock: bool = False
    """Whether Azure refuses to delete the registry and the disk with the volumes
    (without one, the `storage_host`), whatever tool asks.

    You need the right to create locks.
    """

    @property
    def compose_files(self) -> dict[str, str]:
        """The compose files by application."""
        return dict(text.split("=", 1) for text in self.applications)

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List what conflicts between settings."""
        applications = [text.split("=", 1)[0] for text in self.applications]
        if len(set(applications)) < len(applications):
            expected = "a list without repeated names"
            yield inputs.Conflict("applications", expected, applications)
        if self.images_from == pulumi.get_stack():
            expected = "another stack, or empty to build the images"
            yield inputs.Conflict("images_from", expected, self.images_from)
        yield from super().list_conflicts()


@dataclasses.dataclass(frozen=True, kw_only=True)
class Settings(cluster_settings.ClusterSettings):
    """What differs per environment: the groups of the cluster, and those of the extras."""

    stack: StackOptions
    backups: backups.BackupOptions
    vault: key_vault.VaultOptions
    budget: budget.BudgetOptions
    logs: logs.LogOptions

    def list_warnings(self) -> Iterator[str]:
        """List risks of the plan, and settings that have no effect beside others."""
        yield from super().list_warnings()
        if self.stack.alertmanager_config and not self.hosts.monitoring:
            yield "alertmanagerConfig has no effect while monitoring is off: nobody gets alerts."
        if self.backups.notify and not (self.backups.backups or self.hosts.monitoring):
            yield "notify has no effect without backups or monitoring."
        is_mail = self.backups.notify and not self.backups.has_webhook
        if is_mail and self.hosts.monitoring and not self.stack.alertmanager_config:
            yield (
                "The address in notify gets no alerts of monitoring, which has no mail "
                "server: name one in alertmanagerConfig, or set notify to a webhook."
            )
        if self.vault.key_vault_name and not self.vault.secret_expiry:
            yield "keyVaultName has no effect without secretExpiry: there is no key vault."

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List what conflicts between groups."""
        yield from super().list_conflicts()
        if self.vault.secret_expiry:
            yield from key_vault.list_conflicts(self.access.operator_networks)
        if not self.hosts.monitoring:
            return

        applications = list(self.stack.compose_files)
        if MONITORING in applications:
            reason = (
                f"without the name {MONITORING}, which the setting of this name uses"
            )
            yield inputs.Conflict("applications", reason, applications)
        if all(host.drained for host in self.plan.hosts if host.role == "manager"):
            reason = (
                "without at least one manager, since only managers report on the swarm"
            )
            drained = list(self.plan.drained_hosts)
            yield inputs.Conflict("drained_hosts", reason, drained)


def load() -> Settings:
    """Read the settings of the selected stack. Raise a `SettingError` that lists all mistakes."""
    config = pulumi.Config()
    keys = pulumi.runtime.config.CONFIG.get()
    return read(config, list_unknown_keys(config.name, keys))


def read(config: pulumi.Config, conflicts: Iterable[inputs.Conflict] = ()) -> Settings:
    """Read settings. Raise a `SettingError`, also if there are conflicts already."""
    groups = {}
    found = list(conflicts)
    for name, kind in inputs.read_hints(Settings).items():
        try:
            with inputs.Checks("Pulumi") as checks:
                values = list_defaults(kind)
                for field, hint in inputs.read_hints(kind).items():
                    key = cluster_settings.make_key(field)
                    if field in values and config.get(key) is None:
                        continue
                    value = _read_value(field, hint, config, checks)
                    if value is not None:
                        values[field] = value
                # Also if a value was unreadable, so that the error has all mistakes.
                checks.check(kind, values)
            groups[name] = kind(**values)
        except inputs.InputError as error:
            found += error.conflicts
    if found:
        raise SettingError(found)

    try:
        return Settings(**groups)
    except inputs.InputError as error:
        raise SettingError(error.conflicts) from error


def list_defaults(group: type) -> dict[str, Any]:
    """List the defaults of a group's settings, by field."""
    defaults = {}
    for field in component.list_fields(group).values():
        kind, rules = _unwrap(field.hint)
        if field.default is None:
            # A TypedDict has no defaults.
            defaults[field.name] = _EMPTY.get(typing.get_origin(kind), kind)()
        elif field.default is not dataclasses.MISSING:
            defaults[field.name] = field.default
        for rule in rules:
            if isinstance(rule, inputs.StackDefault):
                defaults[field.name] = rule.value
    return defaults


def _unwrap(hint: Any) -> tuple[Any, list[Any]]:
    """Return the type of a field, and its rules."""
    rules = []
    while typing.get_origin(hint) in (Annotated, NotRequired):
        hint, *rules = typing.get_args(hint)
    return hint, rules


def list_keys() -> list[str]:
    """List the keys of all settings."""
    keys = []
    for group in inputs.read_hints(Settings).values():
        keys += [cluster_settings.make_key(field) for field in inputs.read_hints(group)]
    return sorted(keys)


def list_unknown_keys(
    project: str,
    keys: Iterable[str],
) -> list[inputs.Conflict]:
    """List the keys that are neither ours nor the project's: a misspelt one has no effect."""
    prefix = f"{project}:"
    given = {key.removeprefix(prefix) for key in keys if key.startswith(prefix)}
    known = list_keys()
    if given.difference(known):
        known += _list_declared_keys()

    conflicts = []
    for key in sorted(given.difference(known)):
        nearest = difflib.get_close_matches(key, known, n=1, cutoff=0)[0]
        expected = f"a setting, such as {nearest}, or a key that Pulumi.yaml declares"
        conflicts.append(inputs.Conflict(key, expected, key))
    return conflicts


def _list_declared_keys() -> list[str]:
    """List the keys in Pulumi.yaml. With `main`, a program runs in a folder below it."""
    here = pathlib.Path.cwd()
    for folder in (here, *here.parents):
        if (file := folder / "Pulumi.yaml").exists():
            return list(pulumi_files.list_declared(pulumi_files.read(file)))
    return []


def _read_value(
    field: str,
    hint: Any,
    config: pulumi.Config,
    checks: inputs.Checks,
) -> object:
    """Return the value of a setting, or None if it has the wrong type."""
    key = cluster_settings.make_key(field)
    text = config.get(key) or ""
    if len(text) > _LONGEST_VALUE:
        shown = _hide(field, text[:_LONGEST_VALUE])
        checks.require(field, shown, f"at most {_LONGEST_VALUE} characters")
        return None

    kind, _ = _unwrap(hint)
    getters: dict[Any, Any] = {
        str: config.get,
        int: config.get_int,
        bool: config.get_bool,
    }
    get = getters.get(kind, config.get_object)
    try:
        value = get(key)
    except pulumi.ConfigTypeError as error:
        checks.require(field, _hide(field, error.value), inputs.describe(kind))
        return None

    if value is None:
        checks.require(field, value, inputs.describe(kind))
    elif isinstance(value, list):
        value = tuple(value)
    elif field == "variables" and pulumi.runtime.is_config_secret(config.full_key(key)):
        return _hide_encrypted(value)
    return _hide(field, value)


def _hide_encrypted(variables: Any) -> Any:
    """Hide each variable that the stack's file does not show.

    Pulumi only says that some entry of a setting is encrypted.
    """
    if not isinstance(variables, dict):
        return inputs.Hidden(variables)
    shown = _read_written_variables()
    hidden = {}
    for name, value in variables.items():
        text = scalars.format_scalar(value)
        hidden[name] = value if shown.get(name) == text else inputs.Hidden(text)
    return hidden


def _read_written_variables() -> Mapping[str, object]:
    """Return the variables as the stack's file has them; none if they are elsewhere."""
    file = pathlib.Path(f"Pulumi.{pulumi.get_stack()}.yaml")
    try:
        config = yaml.load(file.read_bytes(), yaml.BaseLoader)["config"]
        return dict(
            config.get("variables") or config[f"{pulumi.get_project()}:variables"]
        )
    except (OSError, yaml.YAMLError, LookupError, TypeError, ValueError):
        return {}


def _hide(field: str, value: Any) -> Any:
    if field not in _HIDDEN or value is None:
        return value
    if isinstance(value, dict):
        return {key: inputs.Hidden(text) for key, text in value.items()}
    return inputs.Hidden(value)
