"""Reads a stack's settings from the Pulumi config into validated option groups.

Each field of a group defines one setting: its type, validation rule, default and description.
The field `host_image` has the key `hostImage` in a stack's config file.
"""

import dataclasses
import difflib
import pathlib
import types
import typing
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, NotRequired

import pulumi

from azure_swarm import user_files
from azure_swarm.components import cluster_settings, inputs, validators
from azure_swarm.components.azure import backups, budget, key_vault, logs, outages
from azure_swarm.components.network import region
from azure_swarm.components.package import component
from azure_swarm.components.swarm.variables import stack_variables
from azure_swarm.compose import pulumi_files
from azure_swarm.releases import requests

# No valid value is this long. YAML aliases can expand a few lines into a value of gigabytes.
_LONGEST_VALUE = 65_536
# Messages do not show the values of these settings.
_HIDDEN = ("registry_accounts", "alertmanager_config", "secrets", "env_files", "notify")
_EMPTY: dict[Any, type] = {Sequence: tuple, Mapping: dict}
AUTO = "auto"
"""The value that selects the default of a setting whose field has the default None."""
MONITORING = "monitoring"
"""The name of the built-in application that the `monitoring` setting enables."""


class SettingError(inputs.InputError):
    """Raised when stack settings are invalid. The message names the config file and the keys."""

    def __init__(self, conflicts: Iterable[inputs.Conflict]) -> None:
        project = pulumi.get_project()
        named = []
        for conflict in conflicts:
            key = f"{project}:{cluster_settings.make_key(conflict.field)}"
            named.append(conflict._replace(field=key))
        super().__init__(f"Pulumi.{pulumi.get_stack()}.yaml", named)


@dataclasses.dataclass(frozen=True, kw_only=True)
class StackOptions(cluster_settings.CommonOptions):
    """Options that apply to the whole stack."""

    applications: tuple[Annotated[str, validators.application], ...]
    """The applications to deploy, each as name=path of its compose file.

    Paths are relative to the project. To merge several files, as `docker compose -f` does,
    repeat the name.
    """
    images_from: Annotated[str, validators.stack] = ""
    """Another stack to copy images from, such as test; empty to build the images.

    Images are copied by digest, and only after an `up` has deployed them in that stack.
    """
    alertmanager_config: Annotated[str, validators.alertmanager_config] = ""
    """Alertmanager's configuration in YAML, which defines who receives alerts.

    If empty, alerts go to the chats and webhooks in `notify`. The value must be encrypted with
    `pulumi config set --secret`.
    """
    lock: bool = False
    """Whether Azure locks prevent any tool from deleting the registry, key vault and data disk.

    Without a data disk, the VM of `storage_host` is locked instead. You need permission to
    create management locks.
    """

    @property
    def compose_files(self) -> Mapping[str, str | Sequence[str]]:
        """The path or paths of each application's compose files, by application name."""
        files = pulumi_files.group_applications(self.applications)
        return {name: paths if paths[1:] else paths[0] for name, paths in files.items()}

    def list_missing_files(self, only: str) -> Iterator[inputs.Conflict]:
        """Report the compose files that do not exist, of one application or of all."""
        for index, entry in enumerate(self.applications):
            name, _, path = entry.partition("=")
            if only in ("", name) and not pathlib.Path(path).is_file():
                expected = "the path of a compose file that exists"
                yield inputs.Conflict(f"applications[{index}]", expected, entry)

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """Report duplicate compose files, and an invalid `images_from` or registry server."""
        if len(set(self.applications)) < len(self.applications):
            expected = "a list without repeated entries"
            yield inputs.Conflict("applications", expected, list(self.applications))
        if self.images_from == pulumi.get_stack():
            expected = "another stack, or empty to build the images"
            yield inputs.Conflict("images_from", expected, self.images_from)
        yield from super().list_conflicts()


@dataclasses.dataclass(frozen=True, kw_only=True)
class Settings(cluster_settings.ClusterSettings):
    """All settings of a stack: the cluster's options, plus the options of its extras."""

    stack: StackOptions
    backups: backups.BackupOptions
    vault: key_vault.VaultOptions
    budget: budget.BudgetOptions
    logs: logs.LogOptions
    outages: outages.OutageOptions

    def list_warnings(self) -> Iterator[str]:
        """List warnings about risky host placement and about settings that have no effect."""
        yield from super().list_warnings()
        if self.outages.availability_urls and self.network.client_networks:
            yield (
                "Azure tests availabilityUrls from the internet, which clientNetworks does not "
                "admit. Its alerts are false unless a public gateway or CDN serves these URLs."
            )
        if self.vault.key_vault_name and not self.vault.secret_expiry:
            yield "keyVaultName has no effect without secretExpiry: there is no key vault."

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List the settings whose values conflict with a setting in another option group."""
        yield from super().list_conflicts()
        networks = self.access.operator_networks
        if self.vault.secret_expiry and not isinstance(networks, pulumi.Output):
            yield from key_vault.list_conflicts(networks)
        if self.outages.availability_urls and not self.backups.notify:
            urls = list(self.outages.availability_urls)
            expected = "empty until notify is set, which receives the alerts"
            yield inputs.Conflict("availability_urls", expected, urls)
        if self.network.private_load_balancer:
            yield from self.outages.list_private_urls()
        if not self.hosts.monitoring:
            return

        applications = list(self.stack.compose_files)
        if MONITORING in applications:
            reason = f"without the name {MONITORING}, which a built-in application uses"
            yield inputs.Conflict("applications", reason, applications)
        if all(host.drained for host in self.plan.hosts if host.role == "manager"):
            reason = (
                "without at least one manager, since only managers report on the swarm"
            )
            drained = list(self.plan.drained_hosts)
            yield inputs.Conflict("drained_hosts", reason, drained)


def load() -> Settings:
    """Read the selected stack's settings, or raise a `SettingError` listing the invalid values."""
    config = pulumi.Config()
    keys = pulumi.runtime.config.CONFIG.get()
    return read(
        config, list_unknown_keys(config.name, keys), requests.read().application
    )


def read(
    config: pulumi.Config, conflicts: Iterable[inputs.Conflict] = (), only: str = ""
) -> Settings:
    """Read and validate the settings in a Pulumi config.

    Raise a `SettingError` if a setting is invalid, or if the caller passes in `conflicts` that
    it found earlier. If `only` names an application, the others' compose files may be missing.
    """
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
                    if config.get(key) == AUTO and values.get(field, AUTO) is None:
                        continue
                    value = _read_value(field, hint, config, checks)
                    if value is not None:
                        values[field] = value
                # Validate even if a value was unreadable, so that the error lists every problem.
                checks.check(kind, values)
            groups[name] = kind(**values)
        except inputs.InputError as error:
            found += error.conflicts
    if "stack" in groups:
        found += groups["stack"].list_missing_files(only)
    if found:
        raise SettingError(found)

    # A program declares its own resources in this region before the network exists.
    groups["network"] = region.fill_in("net", groups["network"])
    try:
        return Settings(**groups)
    except inputs.InputError as error:
        raise SettingError(error.conflicts) from error


def list_defaults(group: type) -> dict[str, Any]:
    """List the defaults of a group's settings, by field."""
    values = {}
    for field in component.list_fields(group).values():
        kind, rules = _unwrap(field.hint)
        if field.default is None and typing.is_typeddict(group):
            # A TypedDict has no defaults.
            values[field.name] = _EMPTY.get(typing.get_origin(kind), kind)()
        elif field.default is not dataclasses.MISSING:
            values[field.name] = field.default
        for rule in rules:
            if isinstance(rule, inputs.StackDefault):
                values[field.name] = rule.value
    return values


def _unwrap(hint: Any) -> tuple[Any, list[Any]]:
    """Split a field's annotation into its plain type and its validation rules."""
    rules = []
    wrappers = (Annotated, NotRequired, typing.Union, types.UnionType)
    while typing.get_origin(hint) in wrappers:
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
    """Report config keys that are neither azure-swarm settings nor declared in Pulumi.yaml.

    Without this check, a misspelt key would be silently ignored.
    """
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
    """List the config keys that the nearest Pulumi.yaml declares."""
    file = user_files.find_project(pathlib.Path.cwd())
    return list(pulumi_files.list_declared(pulumi_files.read(file))) if file else []


def _read_value(
    field: str,
    hint: Any,
    config: pulumi.Config,
    checks: inputs.Checks,
) -> object:
    """Read a setting, or record a failure and return None if it cannot be read.

    A setting cannot be read if it is missing, too long or of the wrong type.
    """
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
    elif field == "variables" and isinstance(value, dict):
        return stack_variables.add_shared(stack_variables.hide_encrypted(value))
    elif field == "variables" and pulumi.runtime.is_config_secret(config.full_key(key)):
        return inputs.Hidden(value)
    return _hide(field, value)


def _hide(field: str, value: Any) -> Any:
    if field not in _HIDDEN or value is None:
        return value
    if isinstance(value, dict):
        return {key: inputs.Hidden(text) for key, text in value.items()}
    return inputs.Hidden(value)
