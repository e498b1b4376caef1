"""The settings that determine each host's name, role, VM size, zone and labels."""

import dataclasses
from collections.abc import Iterator
from typing import Annotated

from azure_swarm.components import inputs, validators
from azure_swarm.components.host import plans
from azure_swarm.compose import scalars

_STORAGE = {"storage": "true"}
# Far more workers than a swarm handles well. Without a limit, a mistyped number could make
# planning run out of memory.
_MOST_WORKERS = 1000
_OWN_LABEL = validators.matches(
    r"(?!storage\Z|azure-swarm\.).*",
    "a label other than 'storage' and 'azure-swarm.…', which storageHost controls",
)
_Labels = dict[
    Annotated[str, validators.label, _OWN_LABEL],
    Annotated[str | int, validators.variable_value],
]
_Sizes = dict[str, Annotated[str, validators.size]]
Zones = Annotated[
    tuple[Annotated[str, validators.one_of("1", "2", "3")], ...],
    validators.distinct,
]


@dataclasses.dataclass(frozen=True, kw_only=True)
class PlanOptions(inputs.Options):
    """The number, sizes and zones of the hosts."""

    managers: Annotated[int, validators.manager_count] = 1
    """The number of managers; 1, 3, 5 or 7."""
    workers: Annotated[int, validators.between(0, _MOST_WORKERS)] = 2
    """The number of workers, at most 1000. With 0, managers run the services."""
    manager_size: Annotated[str, validators.size] = plans.SIZE
    """The VM size of managers."""
    worker_size: Annotated[str, validators.size] = plans.SIZE
    """The VM size of workers."""
    host_sizes: _Sizes = dataclasses.field(default_factory=dict)
    """VM size overrides by host name, such as worker-2. A change replaces that host."""
    host_labels: dict[str, _Labels] = dataclasses.field(default_factory=dict)
    """Node labels by host name, such as {worker-1: {db: "true"}}.

    Use them in placement constraints such as node.labels.db == true. A change does not replace
    any host.
    """
    zones: Zones = ()
    """The availability zones that hosts are spread over."""
    availability_sets: bool = False
    """Whether to spread hosts over fault domains with availability sets if `zones` is empty.

    A change replaces every host.
    """
    fault_domains: Annotated[int, validators.between(1, 3)] = 2
    """The number of fault domains in each availability set.

    Some regions support 3. A change replaces every host.
    """
    drained_hosts: Annotated[tuple[str, ...], validators.distinct] = ()
    """The hosts to drain, such as worker-1.

    A drained host does not run tasks. Its tasks move to other hosts first, so no request is
    lost.
    """
    storage_host: str = "manager-0"
    """The host that the data disk is attached to. It has the node label storage=true.

    A change moves the disk, with downtime for the services that use it. If there are several
    managers, choose a worker.
    """

    @property
    def hosts(self) -> list[plans.HostPlan]:
        """The hosts, managers first."""
        sizes = {"manager": self.manager_size, "worker": self.worker_size}
        return [
            dataclasses.replace(
                host,
                size=self.host_sizes.get(host.name, sizes[host.role]),
                labels=self._make_labels(host.name),
                drained=host.name in self.drained_hosts,
            )
            for host in plans.make_plan(self.managers, self.workers, zones=self.zones)
        ]

    def _make_labels(self, host: str) -> dict[str, str]:
        """Return a host's node labels as strings, adding storage=true for the storage host.

        Pulumi parses some label values as numbers or booleans.
        """
        given = self.host_labels.get(host, {})
        labels = {key: scalars.format_scalar(value) for key, value in given.items()}
        return labels | _STORAGE if host == self.storage_host else labels

    @property
    def in_sets(self) -> bool:
        """True if hosts use availability sets, which applies only when no zones are configured."""
        return self.availability_sets and not self.zones

    def list_warnings(self) -> Iterator[str]:
        """List a warning if the failure of one of two zones or fault domains could break quorum."""
        if self.in_sets:
            count = self.fault_domains
            places = "fault domains"
            fix = "set faultDomains to 3"
        else:
            count = len(self.zones)
            places = "zones"
            fix = "add the third zone to the 'zones' setting"
        if self.managers > 1 and count == 2:
            yield (
                f"Most of the {self.managers} managers are in one of two {places}. "
                "If it fails, the swarm loses its quorum and cannot be changed. "
                f"If the region has three {places}, {fix}."
            )

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """Report unknown host names, and an attempt to drain every host that receives traffic."""
        hosts = self.hosts
        names = [host.name for host in hosts]
        known = f"one of {', '.join(names)}"
        if self.storage_host not in names:
            yield inputs.Conflict("storage_host", known, self.storage_host)
        for name in self.host_sizes:
            if name not in names:
                expected = f"a map from hosts to sizes, each host {known}"
                yield inputs.Conflict("host_sizes", expected, name)
        for name in self.host_labels:
            if name not in names:
                expected = f"a map from hosts to labels, each host {known}"
                yield inputs.Conflict("host_labels", expected, name)
        for index, name in enumerate(self.drained_hosts):
            if name not in names:
                yield inputs.Conflict(f"drained_hosts[{index}]", known, name)
        if idle := plans.list_idle_entries(hosts):
            expected = (
                f"a list that omits at least one of {', '.join(idle)}, "
                "since they receive traffic"
            )
            yield inputs.Conflict("drained_hosts", expected, list(self.drained_hosts))
