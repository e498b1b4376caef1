"""Plans the readiness paths that hosts check when the load balancer probes a port.

The probe is always `/ready/<port>`, because Pulumi updates the load balancer before the services.
Each host finds the paths in a file, which azure_swarm/boot/files/readiness.py explains. The plan
depends on the previous state; see docs/adr/draining.md.
"""

import dataclasses
from collections.abc import Collection, Iterator, Mapping, Sequence

from azure_swarm import compose, sites
from azure_swarm.components import inputs, last_update, validators
from azure_swarm.components.swarm.ports import forwarding
from azure_swarm.engine_api import Service
from azure_swarm.migrations import format_4
from azure_swarm.releases import versions

LABEL = "azure-swarm.ready"
_REQUIRED = "required-paths"


@dataclasses.dataclass(frozen=True)
class Paths:
    """A service's readiness path, and the TCP ports at which hosts request it."""

    application: str
    service: str
    ports: Sequence[int]
    path: str

    @property
    def text(self) -> str:
        """The lines that make a host request the path."""
        return self.make_lines("deployed")

    @property
    def name(self) -> str:
        """The name of the text's resource, which shows in the state which text is deployed."""
        return f"ready-{self.application}_{self.service}-{versions.make_hash(self.text)[:8]}"

    def make_lines(self, kind: str) -> str:
        """Return a line of the hosts' file for each port."""
        return "".join(f"{kind} {port} {self.path}\n" for port in self.ports)


@dataclasses.dataclass(frozen=True)
class Plan:
    """The fragments of the hosts' file. Pulumi deletes outdated fragments last."""

    first: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The texts that hosts need before any service changes, by name."""
    new: Sequence[Paths] = ()
    """The paths that hosts must not request until their service has been updated."""


def make_plan(
    models: Mapping[str, compose.StackSpec],
    tcp_ports: Collection[int],
    balancer: str,
) -> Plan:
    """Plan the hosts' readiness paths for the ports that a load balancer forwards."""
    first = {}
    new = []
    required = ""
    for paths in _list_paths(models, tcp_ports):
        if last_update.has_text(paths.name) or _is_probed(paths, balancer):
            first[paths.name] = paths.text
        else:
            new.append(paths)
        # A proxy responds with 404 until it has loaded its routes.
        if paths.application == sites.APPLICATION:
            required += paths.make_lines("required")

    # A removed path must stop being required at once, so this fragment is never deleted.
    if required or last_update.has_text(_REQUIRED):
        first[_REQUIRED] = required or "\n"
    return Plan(first, new)


def _list_paths(
    models: Mapping[str, compose.StackSpec],
    tcp_ports: Collection[int],
) -> Iterator[Paths]:
    """List the labelled services that publish any of the ports, and validate their labels."""
    for application, model in sorted(models.items()):
        for key, spec in sorted(model.services.items()):
            service = Service(spec)
            ports = [port for port in tcp_ports if ("tcp", port) in service.published]
            if ports and LABEL in service.labels:
                path = service.labels[LABEL]
                with inputs.Checks(f"ComposeStack '{application}'") as checks:
                    field = f"the label {LABEL} of service '{key}'"
                    checks.require(field, path, validators.probe_path(path))
                yield Paths(application, key, ports, path)


def _is_probed(paths: Paths, balancer: str) -> bool:
    """True if the deployed service has the path, and the load balancer already requests it."""
    specs = last_update.list_specs(f"{paths.application}_{paths.service}")
    if not any(Service(spec).labels.get(LABEL) == paths.path for spec in specs):
        return False
    probed = last_update.index_probe_paths(balancer).values()
    return format_4.probes_path(probed, paths.ports, paths.path)


def postpone_udp_probes(
    planned: forwarding.Forwarding,
    balancer: str,
) -> forwarding.Forwarding:
    """Remove the probes of open UDP ports whose new TCP port is not deployed yet."""
    probed = last_update.index_probe_paths(balancer)
    probes = dict(planned.udp_probes)
    warnings = list(planned.warnings)
    for service, ports in planned.udp_ports.items():
        for port in sorted(probes.keys() & set(ports)):
            tcp_port = probes[port]
            path = probed.get(f"udp-{port}")
            is_switch = path is not None and f"/ready/{tcp_port}/" not in f"{path}/"
            if is_switch and not _has_tcp_port(service, tcp_port):
                del probes[port]
                warnings.append(
                    f"The load balancer sends UDP port {port} of {service} to all its hosts, "
                    f"because TCP port {tcp_port} is not deployed yet. "
                    "The next update after that makes this TCP port the health probe."
                )
    return dataclasses.replace(planned, udp_probes=probes, warnings=warnings)


def _has_tcp_port(service: str, port: int) -> bool:
    """True if a service publishes a TCP port in the previous state."""
    specs = last_update.list_specs(service)
    return any(("tcp", port) in Service(spec).published for spec in specs)
