"""Decides which ports a cluster's load balancer forwards. That depends on the previous state."""

from collections.abc import Sequence

import pulumi

from azure_swarm import wording
from azure_swarm.components import last_update, notes, options
from azure_swarm.components.swarm import applications
from azure_swarm.components.swarm.ports import (
    exposure,
    forwarding,
    port_lists,
    readiness,
)
from azure_swarm.components.swarm.releases import other_applications
from azure_swarm.components.swarm.services import schedules
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.components.swarm.volumes import disk_volumes
from azure_swarm.releases import updates


def make(
    balancer: str,
    parsed: applications.Applications,
    public_ports: Sequence[str | int],
    site_options: built_in.SiteOptions,
    network: options.NetworkOptions,
    update: updates.Update,
) -> tuple[forwarding.Forwarding, readiness.Plan]:
    """Return the forwarded ports and their readiness paths, and log notes and warnings."""
    before = last_update.list_forwarded_ports(balancer)
    entries = list(public_ports)
    if parsed.routes:
        entries += port_lists.OF_SITES
        names = [spec["Name"] for spec in schedules.list_specs(parsed.models)]
        exposure.refuse_closed_site_ports([*update.record.services, *names], before)
        exposure.refuse_public_authority(parsed.routes, site_options, network)
    is_restricted = bool(network.client_networks)
    exposed = exposure.Exposure(
        parsed.models, entries, before, is_restricted=is_restricted
    )
    for name in filter(update.skips, parsed.models):
        own = {port.key for port in parsed.models[name].published}
        exposed.public -= own.difference(before)
        if closing := own & exposed.closing:
            other_applications.refuse(
                f"{wording.spell('publicPorts')} would close the ports "
                f"{port_lists.format_list(closing)} of application '{name}'"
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
