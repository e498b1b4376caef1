"""Gives a single task with a volume a hostname that its successors keep.

Programs such as RabbitMQ store their files under the hostname, and Docker's default changes with
each container. The result depends on the previous state, which records each name.
"""

import hashlib
import re
from collections.abc import Mapping

import pulumi

from azure_swarm import compose, failures
from azure_swarm.components import last_update
from azure_swarm.components.swarm import swarm_queries
from azure_swarm.engine_api import Service, automation, homes, one_off_jobs
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import record

OUTPUT = "hostnames"
"""The output of a `ComposeStack` that stores the result of `Hostnames.make_record`."""
_STACK = "azure-swarm:components:ComposeStack"
# With a hyphen and the hash, a name has at most the 63 characters of a DNS label.
_LONGEST_PREFIX = 56
_HASH_DIGITS = 6


class Hostnames:
    """The hostnames of the services of one `ComposeStack`."""

    def __init__(
        self, stack: str, model: compose.StackSpec, cluster: swarm_queries.Cluster
    ) -> None:
        self._model = model
        self._cluster = cluster
        self._recorded: Mapping[str, str] = last_update.find(_STACK, stack).get(
            OUTPUT, {}
        )
        self.by_service: dict[str, pulumi.Output[str]] = {}
        """The chosen hostnames, by the service's name in the compose file."""
        chooses = model.name not in record.BUILT_IN
        for key, spec in model.services.items():
            may_choose = chooses and not one_off_jobs.may_be_job(Service(spec))
            # The files depend on a recorded name, so it also stays if the service may be a job.
            if (may_choose or key in self._recorded) and _needs_name(Service(spec)):
                name = self._recorded.get(key) or self._choose(spec["Name"])
                self.by_service[key] = pulumi.Output.from_input(name)

    async def make_record(self, services: Mapping[str, sdk.Service]) -> dict[str, str]:
        """Wait for the services, and return the hostnames that they run with.

        A removed service keeps its entry, because it may return to its volume.
        """
        names = dict(self._recorded)
        for key, service in services.items():
            if await failures.list_succeeded([service]):
                names.pop(key, None)
                if key in self.by_service:
                    names[key] = await self.by_service[key].future() or ""
        return names

    async def _choose(self, name: str) -> str:
        """Return the hostname of a service's container, or a new name if it has no container."""
        has_run = bool(self._cluster.update.record.list_working(name))
        if not has_run:
            # The swarm may not exist yet.
            await failures.list_succeeded(self._cluster.managers)
        token = "swarm:index:findHostname"
        found = await swarm_queries.invoke(self._cluster, token, {"name": name})
        if error := found.get("error"):
            failures.explain(
                f"The update stops, because the hostname of '{name}' could not be read. {error}"
            )
        if hostname := found.get("ofSpec"):
            return str(hostname)

        if hostname := found.get("ofContainer"):
            pulumi.warn(
                f"Service '{name}' keeps its current hostname {hostname} from now on. This "
                "restarts it once, with downtime unless it starts its new task first."
            )
            return str(hostname)
        if has_run:
            pulumi.warn(
                f"Service '{name}' gets a fixed hostname, but its current one could not be read. "
                "With a new name, a program such as RabbitMQ no longer finds its files. To "
                "prevent that, set 'hostname' in its compose file to the name that they have."
            )
        return make_name(name)


def make_name(service: str) -> str:
    """Return a DNS label, such as notes-db-3fa9c1, for a service's full name.

    Docker's DNS resolves hostnames too. The hash keeps the label from shadowing another service.
    """
    prefix = re.sub("[^a-z0-9]", "-", service.lower())[:_LONGEST_PREFIX].strip("-")
    return f"{prefix}-{hashlib.sha256(service.encode()).hexdigest()[:_HASH_DIGITS]}"


def _needs_name(service: Service) -> bool:
    is_scheduled = automation.is_enabled(service.source)
    on_host_network = any(item["Target"] == "net:host" for item in service.networks)
    if "Hostname" in service.container or is_scheduled or on_host_network:
        return False
    return service.is_single and bool(homes.list_written_homes(service.source))
