"""The settings of a stack: Pulumi config, read once into groups of options, which check themselves.

Every field of a group is a setting: `host_image` is `hostImage` in Pulumi.yaml, which
has type, meaning and default.
"""

import dataclasses
import pathlib
import re
import typing
from collections.abc import Iterable, Iterator
from typing import Annotated, Any

import pulumi
import yaml

from azure_swarm import compose
from azure_swarm.components import inputs, options, validators
from azure_swarm.components.azure import budget, key_vault, logs
from azure_swarm.components.registry import private_registry
from azure_swarm.engine_api import names
from stacks import plan

# Every valid value is shorter. Aliases make a value of gigabytes from a file of a few lines.
_LONGEST_VALUE = 65_536
# Messages do not show the values of these settings.
_HIDDEN = ("registry_accounts", "alertmanager_config")
MONITORING = "monitoring"
"""The application that runs if the setting of this name is on."""

_APPLICATION = re.compile(rf"({compose.STACK_NAME})=(.+)")


class SettingError(inputs.InputError):
    """Settings were refused."""

    def __init__(self, conflicts: Iterable[inputs.Conflict]) -> None:
        project = pulumi.get_project()
        named = [
            conflict._replace(field=f"{project}:{make_key(conflict.field)}")
            for conflict in conflicts
        ]
        super().__init__(f"Pulumi.{pulumi.get_stack()}.yaml", named)


def _application(text: str) -> str | None:
    match = _APPLICATION.fullmatch(text)
    if match is None:
        return (
            "name=compose file, such as 'shop=examples/shop/compose.yaml', "
            "the name of lower-case letters, digits "
            "and '-'"
        )
    return (
        None
        if pathlib.Path(match[2]).is_file()
        else "the path of a compose file that exists"
    )


def _alertmanager(text: str) -> str | None:
    try:
        config = yaml.safe_load(text)
    except yaml.YAMLError:
        config = text
    has_route = isinstance(config, dict) and {"route", "receivers"} <= config.keys()
    return (
        None if has_route or not text else "YAML with the keys 'route' and 'receivers'"
    )


@dataclasses.dataclass(frozen=True, kw_only=True)
class StackOptions(inputs.Options):
    """What the stack as a whole has."""

    applications: tuple[Annotated[str, _application], ...]
    compose_allow_outside: bool
    registry_server: str
    registry_accounts: dict[
        Annotated[str, validators.registry], Annotated[str, validators.registry_account]
    ]
    mirrored_images: tuple[Annotated[str, validators.image_pattern], ...]
    registry_authorities: dict[
        Annotated[str, validators.registry], Annotated[str, validators.certificate]
    ]
    images_from: Annotated[str, validators.stack]
    image_digests: dict[str, Annotated[str, validators.digest]]
    alertmanager_config: Annotated[str, _alertmanager]
    tcp_keepalive: bool
    tags: Annotated[dict[str, str], validators.tags]
    protect: bool
    lock: bool

    @property
    def compose_files(self) -> dict[str, str]:
        """The compose files by application."""
        return dict(text.split("=", 1) for text in self.applications)

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List what conflicts between settings."""
        applications = [text.split("=", 1)[0] for text in self.applications]
        if len(set(applications)) < len(applications):
            yield inputs.Conflict(
                "applications", "a list without repeated names", applications
            )
        if self.images_from == pulumi.get_stack():
            yield inputs.Conflict(
                "images_from",
                "another stack, or empty to build the images",
                self.images_from,
            )
        # On Docker Hub, the first part of an image's name is a user's.
        usable = self.registry_accounts.keys() - {names.DOCKER_HUB}
        if self.registry_server and self.registry_server not in usable:
            expected = (
                "a registry other than docker.io with an account in registryAccounts"
            )
            yield inputs.Conflict("registry_server", expected, self.registry_server)


@dataclasses.dataclass(frozen=True, kw_only=True)
class Settings(inputs.Options):
    """What differs per environment."""

    stack: StackOptions
    network: options.NetworkOptions
    access: options.AccessOptions
    cluster: plan.ClusterOptions
    hosts: options.HostOptions
    registry: private_registry.RegistryOptions
    vault: key_vault.VaultOptions
    budget: budget.BudgetOptions
    logs: logs.LogOptions

    def list_warnings(self) -> Iterator[str]:
        """List risks of the plan, and settings that have no effect beside others."""
        yield from self.cluster.list_warnings()
        if self.stack.alertmanager_config and not self.hosts.monitoring:
            yield "alertmanagerConfig has no effect while monitoring is off: nobody gets alerts."
        if self.cluster.availability_sets and self.cluster.zones:
            yield "availabilitySets has no effect with zones, which keep hosts apart by themselves."
        if self.registry.registry_rotation and self.stack.registry_server:
            yield (
                "registryRotation has no effect on registryServer: "
                "change its account in registryAccounts."
            )
        if (
            self.access.proxy_command
            and self.access.access == options.AccessKind.BASTION
        ):
            yield "access has no effect with proxyCommand: there is no Azure Bastion."
        if self.vault.key_vault_name and not self.vault.secret_expiry:
            yield "keyVaultName has no effect without secretExpiry: there is no key vault."

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List what conflicts between groups."""
        yield from options.list_network_conflicts(self.network, self.access)
        # One more for the jump host, and one for the registry's.
        yield from self.network.list_size_conflicts(
            len(self.cluster.hosts) + 1 + self.registry.has_host
        )
        if self.stack.registry_server and self.registry.has_host:
            reason = f"acr, the default, since registryServer is {self.stack.registry_server}"
            yield inputs.Conflict("registry_kind", reason, self.registry.registry_kind)
        if self.vault.secret_expiry:
            yield from key_vault.list_conflicts(self.access.operator_networks)
        if self.hosts.monitoring:
            yield from self._list_monitoring_conflicts()
        for field, size in self._list_sizes():
            if expected := self.hosts.check_size(size):
                yield inputs.Conflict(field, expected, size)
        if expected := self.hosts.check_size(self.access.jump_size, options.JUMP_IMAGE):
            yield inputs.Conflict("jump_size", expected, self.access.jump_size)

    def _list_monitoring_conflicts(self) -> Iterator[inputs.Conflict]:
        if MONITORING in self.stack.compose_files:
            expected = (
                f"without the name {MONITORING}, which the setting of this name uses"
            )
            yield inputs.Conflict(
                "applications", expected, list(self.stack.compose_files)
            )
        if all(host.drained for host in self.cluster.hosts if host.role == "manager"):
            expected = (
                "without at least one manager, since only managers report on the swarm"
            )
            yield inputs.Conflict(
                "drained_hosts", expected, list(self.cluster.drained_hosts)
            )

    def _list_sizes(self) -> Iterator[tuple[str, str]]:
        if self.registry.has_host:
            yield "registry_size", self.registry.registry_size
        for host in self.cluster.hosts:
            yield (
                f"host_sizes.{host.name}"
                if host.name in self.cluster.host_sizes
                else f"{host.role}_size",
                host.size,
            )


def load() -> Settings:
    """Read the settings of the selected stack. Raise a `SettingError` that lists all mistakes."""
    config = pulumi.Config()
    return read(
        config, list_unknown_keys(config.name, pulumi.runtime.config.CONFIG.get())
    )


def read(config: pulumi.Config, conflicts: Iterable[inputs.Conflict] = ()) -> Settings:
    """Read settings. Raise a `SettingError`, also if there are conflicts already."""
    groups = {}
    found = list(conflicts)
    for name, kind in inputs.read_hints(Settings).items():
        try:
            groups[name] = _read_group(kind, config)
        except inputs.InputError as error:
            found += error.conflicts
    if found:
        raise SettingError(found)
    try:
        return Settings(**groups)
    except inputs.InputError as error:
        raise SettingError(error.conflicts) from error


def list_keys() -> list[str]:
    """List the keys of all settings."""
    return sorted(
        make_key(field)
        for group in inputs.read_hints(Settings).values()
        for field in inputs.read_hints(group)
    )


def make_key(field: str) -> str:
    """Return the key of a setting: `host_image` is `hostImage`."""
    return re.sub("_([a-z])", lambda match: match[1].upper(), field)


def list_unknown_keys(project: str, keys: Iterable[str]) -> list[inputs.Conflict]:
    """List the keys that no setting has: a misspelt one would have no effect."""
    given = {
        key.removeprefix(f"{project}:") for key in keys if key.startswith(f"{project}:")
    }
    expected = f"a setting that Pulumi.yaml declares ({', '.join(list_keys())})"
    return [
        inputs.Conflict(unknown, expected, unknown)
        for unknown in sorted(given - set(list_keys()))
    ]


def _read_group(kind: Any, config: pulumi.Config) -> Any:
    with inputs.Checks("Pulumi") as checks:
        values = {
            field: _read_value(field, hint, config, checks)
            for field, hint in inputs.read_hints(kind).items()
        }
        # The rules of what could be read, so that the error has all mistakes.
        checks.check(
            kind, {field: value for field, value in values.items() if value is not None}
        )
    return kind(**values)


def _read_value(
    field: str, hint: Any, config: pulumi.Config, checks: inputs.Checks
) -> object:
    """Return the value of a setting, or None if it has the wrong type."""
    kind = typing.get_args(hint)[0] if typing.get_origin(hint) is Annotated else hint
    text = config.get(make_key(field)) or ""
    if len(text) > _LONGEST_VALUE:
        checks.require(
            field,
            _hide(field, text[:_LONGEST_VALUE]),
            f"at most {_LONGEST_VALUE} characters",
        )
        return None
    getters: dict[Any, Any] = {
        str: config.get,
        int: config.get_int,
        bool: config.get_bool,
    }
    try:
        value = getters.get(kind, config.get_object)(make_key(field))
    except pulumi.ConfigTypeError as error:
        checks.require(field, _hide(field, error.value), inputs.describe(kind))
        return None
    checks.require(field, value, inputs.describe(kind) if value is None else None)
    return _hide(field, tuple(value) if isinstance(value, list) else value)


def _hide(field: str, value: Any) -> Any:
    if field not in _HIDDEN or value is None:
        return value
    return (
        {key: inputs.Hidden(text) for key, text in value.items()}
        if isinstance(value, dict)
        else inputs.Hidden(value)
    )
