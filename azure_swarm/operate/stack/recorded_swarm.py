"""The swarm that a stack's state records, for commands that work on its hosts."""

import dataclasses

from azure_swarm import operate, ssh
from azure_swarm.operate.stack import pulumi_cli, state


@dataclasses.dataclass(frozen=True)
class RecordedSwarm:
    """The nodes and services of a swarm, how to reach it, and its unlock key."""

    desired: state.DesiredSwarm
    access: ssh.SshAccess[str]
    unlock_key: str = dataclasses.field(repr=False)


def read(pulumi: pulumi_cli.Pulumi) -> RecordedSwarm:
    """Return the swarm of a stack. Raise a `ToolError` if there is none."""
    export = pulumi.read("stack", "export", "--show-secrets")
    outputs = pulumi_cli.read_outputs(pulumi)
    desired = state.read_swarm(export)
    if not desired.nodes or not outputs:
        raise operate.ToolError(state.explain_absence(pulumi.stack, outputs, export))
    return RecordedSwarm(
        desired=desired,
        access=state.make_access(outputs, export),
        unlock_key=state.find_unlock_key(outputs, export),
    )
