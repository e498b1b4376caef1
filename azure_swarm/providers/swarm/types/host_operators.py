"""HostOperators: the people who may log in to a host with their own keys."""

from collections.abc import Sequence

from azure_swarm.boot import ssh_keys
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport.hosts import HOST_INPUT, Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClientSource


class HostOperators(kit.ResourceType):
    """The SSH public keys of the people who may log in to a host or jump host.

    Deleting the resource does nothing, because the keys are deleted with the host.
    """

    token = "swarm:index:HostOperators"
    description = (
        "Manages the people who may log in to a running host with their own SSH keys. The "
        "host's log identifies them by name."
    )
    inputs = {
        "host": HOST_INPUT,
        "operators": kit.Property(
            "object",
            "Maps each operator's name to a list of SSH public keys, without key comments.",
            required=True,
        ),
    }

    def __init__(self, client: SwarmClientSource) -> None:
        self._client = client

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Replace the operators' SSH keys on the host with the keys in the inputs."""
        request = ["operators", *ssh_keys.list_operators(inputs["operators"])]
        await send(self._client.get().hosts, inputs["host"], request)
        return kit.CreateResult(inputs["host"], {})

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Return the stored state without contacting the host, which every `up` checks anyway."""
        return kit.ReadResult(resource_id, state, self.pick_inputs(state))

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Replace the operators' SSH keys on the host with the keys in the new inputs."""
        return (await self.create(context, inputs)).outputs

    async def find_drift(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> dict[str, kit.Change]:
        """Report a change if the operators' SSH keys on the host differ from the inputs.

        This happens, for example, when the VM is recreated under the same name.
        """
        if state["operators"] != inputs["operators"]:
            return {}
        found = await self._client.try_read(
            lambda client: send(client.hosts, resource_id, [])
        )
        wanted = ssh_keys.list_operators(inputs["operators"])
        if found is None or set(found) == set(wanted):
            return {}
        return {"operators": kit.Change(kit.ChangeKind.UPDATE)}


async def send(hosts: Hosts, host: str, request: Sequence[str]) -> list[str]:
    """Send an SSH key management request to a host, and return its operators' key lines."""
    text = "\n".join([*request, ssh_keys.END])
    answer = await hosts.run(host, ssh_keys.make_command(), stdin=text)
    lines = answer.splitlines()
    if lines[-1:] != [ssh_keys.END]:
        raise kit.ResourceError(
            f"Host '{host}' cannot change its SSH keys in place. "
            "Run 'up --keep-images' to replace it."
        )
    return lines[:-1]
