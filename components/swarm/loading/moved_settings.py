"""Refuses settings that have moved on with the checkout, while the deployed files still need them.

A team often removes a variable, or changes `publicPorts`, in the commit that changes the compose
file. If the checkout's files would use such a setting too, its removal is deliberate.
"""

import dataclasses
from collections.abc import Collection

from azure_swarm import compose, wording
from azure_swarm.components import inputs
from azure_swarm.components.swarm.ports import port_lists
from azure_swarm.compose import interpolation, published_ports


@dataclasses.dataclass(frozen=True)
class Needs:
    """The settings that one version of an application's files can use."""

    variables: frozenset[str] = frozenset()
    """The variables that it looks up, and `secrets.NAME` and `replicas.SERVICE`."""
    supplied: frozenset[str] = frozenset()
    """Those of `variables` that have a value."""
    ports: frozenset[port_lists.Port] = frozenset()


def read_needs(project: compose.Project, given: interpolation.Variables) -> Needs:
    """Return the needs of a project that has just been loaded with its own `given` variables."""
    secrets = {f"secrets.{key}": key for key in project.secrets}
    variables = {*given.used, *given.requested, *secrets}
    supplied = {*given.data, *project.outputs}
    supplied.update(*(use.values for use in project.env_uses if not use.service))
    for name, key in secrets.items():
        if f"secrets.{project.stack}_{key}" in project.outputs:
            supplied.add(name)
    for service in project.services:
        variables.add(f"replicas.{service}")
        if project.find_scaling(service):
            supplied.add(f"replicas.{service}")
    ports = [
        port.key
        for name, service in project.services.items()
        for port in published_ports.list_ports(name, service, "published")
    ]
    return Needs(
        frozenset(variables), frozenset(variables & supplied), frozenset(ports)
    )


@dataclasses.dataclass(frozen=True)
class Guard:
    """Checks the settings of an application whose edits wait, or raises a `ComponentError`."""

    application: str
    deployed: Needs
    checkout: Needs
    """Empty if the checkout's files cannot be loaded with this stack's settings."""
    way: str
    """A clause on how to deploy the checkout's files."""

    def refuse_lost_variables(self, recorded: Collection[str]) -> None:
        """Refuse an update in which one of the `recorded` settings has lost its value."""
        unset = self.deployed.variables - self.deployed.supplied
        if lost := sorted(unset.intersection(recorded) - self.checkout.variables):
            self._refuse(
                f"still use {', '.join(lost)}, for which the stack no longer has a value",
                "Set each value again",
            )

    def refuse_closed_ports(self, closing: Collection[port_lists.Port]) -> None:
        """Refuse an update that closes a port which only the deployed files publish."""
        if lost := self.deployed.ports.intersection(closing) - self.checkout.ports:
            setting = wording.spell("publicPorts")
            ports = port_lists.format_list(lost)
            self._refuse(
                f"still publish the ports {ports}, which this update would close",
                f"Add these ports to {setting} again",
            )

    def _refuse(self, problem: str, remedy: str) -> None:
        raise inputs.ComponentError(
            f"The deployed files of application '{self.application}' {problem}. {remedy}, "
            f"until the next release. To deploy the checkout's files instead, {self.way}."
        )
