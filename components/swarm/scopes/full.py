"""The steps of an `up` of the whole stack that `up APPLICATION` replaces."""

from collections.abc import Mapping, Sequence
from typing import Any

import pulumi

from azure_swarm.components import last_update, notes, options
from azure_swarm.components.swarm import applications, swarm_cluster
from azure_swarm.components.swarm.ports import (
    exposure,
    forwarding,
    port_lists,
    readiness,
)
from azure_swarm.components.swarm.scopes import requirements
from azure_swarm.components.swarm.services import schedules
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.components.swarm.volumes import disk_volumes
from azure_swarm.releases import baselines, updates


class FullUpdate:
    """An update of all resources of a `Cluster`, whose arguments are `args`."""

    changes_routes = True

    def __init__(
        self, prefix: str, args: Mapping[str, Any], update: updates.Update
    ) -> None:
        self._prefix = prefix
        self._args = args
        self._update = update
        self._network = args.get("network_options", options.NetworkOptions())
        self._sites = args.get("site_options", built_in.SiteOptions())
        self._public_ports = args.get("public_ports", [port_lists.AUTO])
        self.paths: Mapping[str, str | Sequence[str]] = args.get("applications", {})
        """The compose files of the applications that this update deploys."""

    def plan_ports(
        self, parsed: applications.Applications
    ) -> tuple[forwarding.Forwarding, readiness.Plan]:
        """Decide which ports the load balancer forwards, and log notes and warnings about them."""
        digests = self._args.get("image_digests", {})
        applications.refuse_unknown_digests(parsed.models, digests, self._prefix)
        balancer = f"{self._prefix}edge-lb"
        specs = schedules.list_specs(parsed.models)
        before = last_update.list_forwarded_ports(balancer)
        entries = list(self._public_ports)
        if self._sites.sites:
            entries += port_lists.OF_SITES
            names = [*self._update.record.services, *(spec["Name"] for spec in specs)]
            exposure.refuse_closed_site_ports(names, before)
        if parsed.routes:
            exposure.refuse_public_authority(parsed.routes, self._sites, self._network)
        is_restricted = bool(self._network.client_networks)
        exposed = exposure.Exposure(
            parsed.models, entries, before, is_restricted=is_restricted
        )
        exposed.refuse_undecided()
        for guard in parsed.guards:
            guard.refuse_closed_ports(exposed.closing)

        hosts = disk_volumes.label_host(parsed.plan)
        planned = forwarding.make_forwarding(parsed.models, hosts, exposed.public)
        planned = readiness.postpone_udp_probes(planned, balancer)
        for note in (*planned.notes, *exposed.list_notes()):
            notes.report_once(note)
        for warning in (*planned.warnings, *exposed.list_warnings()):
            pulumi.warn(warning)
        return planned, readiness.make_plan(parsed.models, planned.tcp_ports, balancer)

    def check_hosts(self, names: Sequence[str]) -> None:
        """Accept any hosts, because this update creates the missing ones."""

    def list_before_services(
        self, disk: pulumi.Resource | None
    ) -> list[pulumi.Resource]:
        """List the resources that every service must wait for."""
        return []

    def list_skipped(self) -> list[str]:
        """List the deployed applications whose files this update does not read."""
        return []

    def make_baseline(
        self, parsed: applications.Applications, ports: forwarding.Forwarding
    ) -> baselines.Baseline:
        """Return the inputs of shared resources, for a later `up APPLICATION`."""
        return requirements.make_baseline(self._args, parsed, ports)

    def list_before_lock(
        self,
        swarm: swarm_cluster.SwarmCluster,
        declared: Sequence[pulumi.Resource],
        dependents: Sequence[pulumi.Resource],
    ) -> pulumi.Input[Sequence[pulumi.Resource]]:
        """List the resources that the cluster's lock depends on."""
        return dependents

    def finish(self, cluster_lock: pulumi.Resource) -> None:
        """Prepare for the resources that the program declares after the cluster."""

    def complete_outputs(self, outputs: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the stack outputs `ingress`, `sites`, `stacks` and `images`."""
        return outputs
