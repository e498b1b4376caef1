"""Updates the registry credentials of preview environments after `up` changes the password."""

from collections.abc import Iterable

from azure_swarm.engine_api import Service, names, rollout_status
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

# The resource types that hold the password of an Azure or blob-backed registry.
_PASSWORDS = (":RegistryPassword::", ":HostText::")


def renew(stack: Stack, changes: Iterable[pulumi_cli.Change]) -> None:
    """Update the preview environments' registry credentials if `up` replaced a password.

    This does not restart any tasks.
    """
    replaced = " ".join(change.urn for change in changes if change.verb == "replaced")
    if any(kind in replaced for kind in _PASSWORDS):
        for cluster in stack.list_clusters():
            if cluster.outputs.get("sites"):
                _renew(cluster)


def _renew(stack: Stack) -> None:
    logins = state.list_registry_logins(stack.export)
    by_server = {login["serveraddress"]: login for login in logins}

    async def renew_all(client: SwarmClient) -> None:
        for service in await client.list_services():
            login = by_server.get(names.get_registry(Service(service).image))
            if not login or names.BRANCH_LABEL not in Service(service).labels:
                continue
            live, tasks, _ = await convergence.read_service(client, service["ID"])
            # Updating a one-off job would run it again.
            if not rollout_status.runs_once(live, tasks):
                path = f"/services/{service['ID']}"
                await client.change(path, lambda _spec: None, registry_auth=login)

    stack.ask_swarm(renew_all)
