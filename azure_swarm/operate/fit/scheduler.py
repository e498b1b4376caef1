"""Simulates swarm's task placement and finds capacity shortages after host failures, without I/O.

Swarm spreads tasks instead of bin-packing them. Among the hosts with capacity for a task's
reservation, it picks the host with the fewest tasks of that service, and breaks ties by the total
task count. It never moves a running task. See manager/scheduler in swarmkit.
"""

import collections
import dataclasses
import random
from collections.abc import Collection, Mapping, Sequence

from azure_swarm.engine_api import ApiObject, NodeFacts, rollout_status, views
from azure_swarm.operate.fit.needs import Amount, Need

# The simulation is repeated because the start order of services is random, as is swarm's choice
# among equal hosts. Small swarms are the most sensitive to this, and are quick to simulate.
_MOST_ROUNDS = 100
_FEWEST_ROUNDS = 3
_TASKS_IN_ALL_ROUNDS = 6000


@dataclasses.dataclass(frozen=True, eq=False)
class Host:
    """An existing or hypothetical host in the placement simulation."""

    name: str
    size: str
    zone: str
    node: ApiObject
    offered: Amount
    """The CPU and memory that swarm allows tasks to reserve on this host."""
    bearable: Amount
    """The CPU and memory that the host can actually sustain for tasks. Swarm is unaware of it."""

    @property
    def is_manager(self) -> bool:
        """True if the host is a swarm manager."""
        return bool(self.node["Spec"]["Role"] == "manager")


class Shortage(Exception):
    """Raised when the simulated hosts cannot run all tasks.

    The message is a clause for use in a longer sentence. `host` is the overloaded host, if any.
    """

    def __init__(self, clause: str, host: Host | None = None) -> None:
        super().__init__(clause)
        self.host = host


class Placement:
    """A simulated assignment of tasks to hosts. `places` maps services to their eligible hosts."""

    def __init__(self, places: Mapping[Need, Sequence[Host]]) -> None:
        self.places = places
        self.tasks: dict[Host, list[Need]] = collections.defaultdict(list)
        self._totals: dict[Host, int] = collections.defaultdict(int)
        self._counts: dict[Need, dict[Host, int]] = {
            need: collections.defaultdict(int) for need in places
        }
        self._reserved: dict[Host, Amount] = {}
        self._ports: dict[Host, set[views.Port]] = collections.defaultdict(set)

    def add(self, need: Need, host: Host) -> None:
        """Assign one task of a service to a host and reserve its resources."""
        self.tasks[host].append(need)
        self._totals[host] += 1
        self._counts[need][host] += 1
        self._reserved[host] = self._add_up(need, host)
        self._ports[host] |= need.ports

    def remove_last(self, host: Host) -> None:
        """Remove the most recently added task from a host and release its resources."""
        need = self.tasks[host].pop()
        self._totals[host] -= 1
        self._counts[need][host] -= 1
        nano_cpus, memory = self._reserved[host]
        self._reserved[host] = Amount(
            nano_cpus - need.amount.nano_cpus,
            memory - need.amount.memory,
        )
        self._ports[host] -= need.ports

    def choose(self, need: Need, hosts: Sequence[Host]) -> Host | None:
        """Pick the host for a service's next task, or return None if placement rules allow no host.

        Raise `Shortage` if there is not enough CPU or memory.
        """
        counts = self._counts[need]
        # Two stable sorts are several times faster than one sort with a custom key function.
        ranked = sorted(hosts, key=self._totals.__getitem__)
        ranked.sort(key=counts.__getitem__)
        # With placement preferences, swarm first spreads tasks evenly across label values.
        if need.service.preferences:
            groups = {host: _list_groups(need, host) for host in hosts}
            in_group: collections.Counter[tuple[str, ...]] = collections.Counter()
            for host in hosts:
                in_group.update(groups[host] * counts[host])
            ranked.sort(key=lambda host: [in_group[group] for group in groups[host]])

        is_allowed = False
        for host in ranked:
            if counts[host] >= need.most_a_host or need.ports & self._ports[host]:
                continue
            is_allowed = True
            nano_cpus, memory = self._add_up(need, host)
            if nano_cpus > host.offered.nano_cpus or memory > host.offered.memory:
                continue
            if nano_cpus > host.bearable.nano_cpus:
                raise Shortage(
                    f"{host.name} needs more than the baseline CPU performance of its "
                    "burstable size",
                    host,
                )
            if memory > host.bearable.memory:
                raise Shortage(
                    f"{host.name} has no memory left for its operating system", host
                )
            return host

        if is_allowed:
            raise Shortage(f"no host has capacity for a task of {need.name}")
        return None

    def start(self, need: Need) -> None:
        """Place all tasks of a service, or raise `Shortage` if a task cannot be placed."""
        hosts = self.places[need]
        if need.tasks is None and hosts:
            choices: list[Sequence[Host]] = [[host] for host in hosts]
        else:
            choices = [hosts] * (1 if need.tasks is None else need.tasks)
        for choice in choices:
            host = self.choose(need, choice)
            if host is None:
                raise _make_refusal(need)
            self.add(need, host)

    def try_update(self, need: Need) -> None:
        """Raise `Shortage` if there is no capacity for the extra task of a start-first update."""
        hosts = self.places[need]
        if need.tasks is None:
            for host in hosts:
                self.choose(need, [host])
        else:
            self.choose(need, hosts)

    def try_loss(self, lost: Collection[Host], tied: Collection[Need]) -> None:
        """Raise `Shortage` if the tasks of the `lost` hosts cannot move to the remaining hosts.

        For services in `tied`, it is acceptable that placement rules allow no remaining host.
        """
        added = []
        for need in [need for host in lost for need in self.tasks[host]]:
            others = [host for host in self.places[need] if host not in lost]
            if need.tasks is None:
                goes_on = bool(others)
            elif host := self.choose(need, others):
                self.add(need, host)
                added.append(host)
                goes_on = True
            else:
                goes_on = False
            if not goes_on and need not in tied:
                raise _make_refusal(need)

        for host in reversed(added):
            self.remove_last(host)

    def _add_up(self, need: Need, host: Host) -> Amount:
        """Return a host's total reserved CPU and memory if one task of the service were added."""
        nano_cpus, memory = self._reserved.get(host, (0, 0))
        return Amount(nano_cpus + need.amount.nano_cpus, memory + need.amount.memory)


def _make_refusal(need: Need) -> Shortage:
    return Shortage(
        f"constraints, ports or max_replicas_per_node leave a task of {need.name} "
        "without a host"
    )


def _list_groups(need: Need, host: Host) -> list[tuple[str, ...]]:
    """List a host's group for each of a service's spread preferences, outermost group first.

    A group is identified by the host's values for the labels that the preferences name.
    """
    node = NodeFacts(host.node)
    labels = {"node": node.labels, "engine": node.engine_labels}
    groups = []
    values: tuple[str, ...] = ()
    for preference in need.service.preferences:
        owner, _, label = preference["Spread"]["SpreadDescriptor"].partition(".labels.")
        values += (labels.get(owner.lower(), {}).get(label, ""),)
        groups.append(values)
    return groups


def list_places(needs: Sequence[Need], hosts: Sequence[Host]) -> dict[Need, list[Host]]:
    """Map each service to the active hosts that satisfy its placement rules."""
    active = [host for host in hosts if host.node["Spec"]["Availability"] == "active"]
    # Cache the result, because most services share the same few placement rules.
    by_rules: dict[str, list[Host]] = {}
    places = {}
    for need in needs:
        rules = str(need.service.placement)
        if rules not in by_rules:
            by_rules[rules] = [
                host
                for host in active
                if rollout_status.suits(need.service.source, host.node)
            ]
        places[need] = by_rules[rules]
    return places


def find_shortage(
    places: Mapping[Need, Sequence[Host]],
    losses: Mapping[str, Collection[Host]],
    tied: Collection[Need],
) -> Shortage | None:
    """Simulate startup, host failures and updates, and return the first capacity shortage or None.

    `losses` maps the name of a host or zone to the hosts that would fail together.
    """
    tasks = sum(need.tasks or len(hosts) for need, hosts in places.items())
    rounds = _TASKS_IN_ALL_ROUNDS // max(tasks, 1)
    hosts = list(dict.fromkeys(host for own in places.values() for host in own))

    # A fixed seed makes the result reproducible.
    chance = random.Random(0)
    for _ in range(min(max(rounds, _FEWEST_ROUNDS), _MOST_ROUNDS)):
        chance.shuffle(hosts)
        ranks = {host: rank for rank, host in enumerate(hosts)}
        needs = chance.sample(list(places), len(places))
        # On a new host, global services start before all other services.
        needs.sort(key=lambda need: need.tasks is not None)
        placement = Placement(
            {need: sorted(places[need], key=ranks.__getitem__) for need in needs}
        )

        when = ""
        try:
            for need in needs:
                placement.start(need)
            for name, lost in losses.items():
                when = f" once {name} is lost"
                placement.try_loss(lost, tied)
            for need in needs:
                when = f" during a start-first update of {need.name}"
                if need.service.starts_first:
                    placement.try_update(need)
        except Shortage as shortage:
            return Shortage(f"{shortage}{when}", shortage.host)
    return None
