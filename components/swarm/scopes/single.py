"""Deploys one application, and takes all else from the previous state (docs/adr/releases.md)."""

from collections.abc import Mapping, Sequence
from typing import Any, NoReturn

import pulumi

from azure_swarm import sites, wording
from azure_swarm.components import inputs, last_update, stack_hints
from azure_swarm.components.swarm import applications, swarm_cluster
from azure_swarm.components.swarm.ports import forwarding, port_lists, readiness
from azure_swarm.components.swarm.releases import running_applications
from azure_swarm.components.swarm.scopes import full, requirements
from azure_swarm.releases import baselines, record, updates


class ApplicationUpdate(full.FullUpdate):
    """An `up APPLICATION`, which raises a `ComponentError` if a shared resource must change."""

    changes_routes = False

    def __init__(
        self, prefix: str, args: Mapping[str, Any], update: updates.Update
    ) -> None:
        super().__init__(prefix, args, update)
        self._swarm = f"{prefix}swarm"
        self.paths = {
            name: paths
            for name, paths in self.paths.items()
            if not update.request.skips(self._swarm, name)
        }
        if update.record.baseline is None:
            self._refuse(
                f"no full update has completed with the current settings of '{self._swarm}'"
            )
        self._baseline = update.record.baseline
        self._deployed = set(map(record.get_application, self._baseline.services))
        if changed := requirements.list_changed_settings(self._baseline, args):
            self._refuse(
                f"these settings differ from the last full update: {', '.join(changed)}"
            )

    def plan_ports(
        self, parsed: applications.Applications
    ) -> tuple[forwarding.Forwarding, readiness.Plan]:
        """Describe the deployed load balancer."""
        request = self._update.request
        obstacle = requirements.find_obstacle(
            self._baseline, parsed, request.application
        )
        obstacle = obstacle or self._find_unlisted_ports()
        if obstacle and request.covers(self._swarm):
            self._refuse(obstacle)
        deployed = forwarding.Forwarding(
            pool=[host.name for host in parsed.plan],
            tcp_ports=self._baseline.tcp_ports,
            udp_ports=self._baseline.udp_ports,
            udp_probes={},
            notes=(),
            warnings=(),
        )
        return deployed, readiness.Plan()

    def _find_unlisted_ports(self) -> str:
        """Return the obstacle if ports are open that the settings no longer open."""
        opened = port_lists.read_list(self._baseline.tcp_ports)
        for numbers in self._baseline.udp_ports.values():
            opened |= {("udp", number) for number in numbers}
        if unlisted := opened - port_lists.read_list(
            [*self._public_ports, *port_lists.OF_SITES]
        ):
            setting = wording.spell("publicPorts")
            return f"{setting} does not list the open ports {port_lists.format_list(unlisted)}"
        return ""

    def check_hosts(self, names: Sequence[str]) -> None:
        """Refuse a new host. Pulumi updates providers despite `--target`, so they would use it."""
        if missing := [name for name in names if not last_update.has_machine(name)]:
            self._refuse(
                f"only a full update can create the hosts {', '.join(missing)}"
            )

    def list_before_services(
        self, disk: pulumi.Resource | None
    ) -> list[pulumi.Resource]:
        """List the data disk, which Pulumi must see before it keeps the skipped services on it."""
        return [disk] if disk else []

    def list_skipped(self) -> list[str]:
        """List the other applications, including the proxies."""
        proxies = {sites.APPLICATION} if self._sites.sites else set()
        return sorted((self._deployed | proxies) - self.paths.keys())

    def make_baseline(self, *_: object) -> baselines.Baseline:
        """Return the baseline of the last full update."""
        return self._baseline

    def list_before_lock(
        self,
        swarm: swarm_cluster.SwarmCluster,
        declared: Sequence[pulumi.Resource],
        dependents: Sequence[pulumi.Resource],
    ) -> pulumi.Input[Sequence[pulumi.Resource]]:
        """List all resources once they have succeeded. After a failure, end the program."""
        return pulumi.Output.from_input(swarm.record.stop_after_failure(declared))

    def finish(self, cluster_lock: pulumi.Resource) -> None:
        """Register the resources that the program declares after the cluster one at a time."""
        running_applications.register_serially_after(cluster_lock)

    def complete_outputs(self, outputs: Mapping[str, Any]) -> Mapping[str, Any]:
        """Take the other applications' part from the outputs of the last successful update.

        After a failed release, the services' state differs from those outputs.
        """
        previous = running_applications.read_stack_outputs()
        released = {name: outputs["stacks"][name] for name in self.paths}
        images = dict(outputs["images"])
        for service, image in previous.get("images", {}).items():
            application = record.get_application(service.removeprefix(self._prefix))
            if application not in released:
                images[service] = image
        return {
            "ingress": previous.get("ingress", outputs["ingress"]),
            "sites": previous.get("sites", []),
            "stacks": previous.get("stacks", outputs["stacks"]) | released,
            "images": images,
        }

    def _refuse(self, reason: str) -> NoReturn:
        raise inputs.ComponentError(
            f"Application '{self._update.request.application}' cannot be released alone, because "
            f"{reason}. Nothing was changed. Undo the cause, or deploy all applications "
            f"from an up-to-date checkout with '{stack_hints.make().make('up')}'."
        )
