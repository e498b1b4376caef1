"""Places tasks as swarm does, and finds what goes wrong when hosts are lost. Pure.

Swarm does not pack. Of the hosts with room for its reservation, a task goes to the one
with the fewest tasks of its service, and then with the fewest tasks. A running task
never moves. See swarmkit, manager/scheduler.
"""

import collections
import dataclasses
import random
from collections.abc import Collection, Mapping, Sequence

from azure_swarm.engine_api import ApiObject, NodeFacts, judgement, views
from azure_swarm.operate.fit.needs import Amount, Need

# The order in which services start is chance, and so is swarm's choice among equal
# hosts. Small swarms depend on it most, and are quick to try.
_MOST_ROUNDS = 100
_FEWEST_ROUNDS = 3
_TASKS_IN_ALL_ROUNDS = 6000


@dataclasses.dataclass(frozen=True, eq=False)
class Host:
    """A host that exists, or could."""

    name: str
    size: str
    zone: str
    node: ApiObject
    offered: Amount
    """What swarm lets tasks reserve."""
    bearable: Amount
    """What tasks can really have, which swarm does not know."""

    @property
    def is_manager(self) -> bool:
        """True for a manager."""
        return bool(self.node["Spec"]["Role"] == "manager")


class Shortage(Exception):
    """Why hosts are not enough, as a clause. `host` is the one that gets too much."""

    def __init__(self, clause: str, host: Host | None = None) -> None:
        super().__init__(clause)
        self.host = host


class Placement:
    """The tasks on each host. `places` has the hosts that each service may use."""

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
        """Put a task on a host."""
        self.tasks[host].append(need)
        self._totals[host] += 1
        self._counts[need][host] += 1
        self._reserved[host] = self._add_up(need, host)
        self._ports[host] |= need.ports

    def remove_last(self, host: Host) -> None:
        """Take the newest task from a host."""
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
        """Return the host for one more task, or None if placement rules allow none.

        Raise a `Shortage` if processors or memory are lacking.
        """
        counts = self._counts[need]
        # Two stable sorts are several times faster than one with a key of our own.
        ranked = sorted(hosts, key=self._totals.__getitem__)
        ranked.sort(key=counts.__getitem__)
        # With preferences, swarm first evens out the tasks among the values of labels.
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
                raise Shortage(f"{host.name} needs more than its base speed", host)
            if memory > host.bearable.memory:
                raise Shortage(f"{host.name} has no memory left for its system", host)
            return host

        if is_allowed:
            raise Shortage(f"no host has room for a task of {need.name}")
        return None

    def start(self, need: Need) -> None:
        """Place all tasks of a service. Raise a `Shortage`."""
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
        """Raise a `Shortage` if a start-first update finds no room for its new task."""
        hosts = self.places[need]
        if need.tasks is None:
            for host in hosts:
                self.choose(need, [host])
        else:
            self.choose(need, hosts)

    def try_loss(self, lost: Collection[Host], tied: Collection[Need]) -> None:
        """Raise a `Shortage` if the tasks of some hosts cannot run on the others.

        Services in `tied` may be left without a host that their rules allow.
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
        """Return what is reserved on a host with one more task."""
        nano_cpus, memory = self._reserved.get(host, (0, 0))
        return Amount(nano_cpus + need.amount.nano_cpus, memory + need.amount.memory)


def _make_refusal(need: Need) -> Shortage:
    return Shortage(
        f"constraints, ports or max_replicas_per_node leave a task of {need.name} "
        "without a host"
    )


def _list_groups(need: Need, host: Host) -> list[tuple[str, ...]]:
    """List the groups that a service's preferences put a host in, the widest first."""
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
    """List the hosts that each service may use."""
    active = [host for host in hosts if host.node["Spec"]["Availability"] == "active"]
    # Most services have the same few rules.
    by_rules: dict[str, list[Host]] = {}
    places = {}
    for need in needs:
        rules = str(need.service.placement)
        if rules not in by_rules:
            by_rules[rules] = [
                host
                for host in active
                if judgement.suits(need.service.source, host.node)
            ]
        places[need] = by_rules[rules]
    return places


def find_shortage(
    places: Mapping[Need, Sequence[Host]],
    losses: Mapping[str, Collection[Host]],
    tied: Collection[Need],
) -> Shortage | None:
    """Return why hosts are not enough for all tasks, for updates, or after a loss.

    `losses` has the hosts that may be lost together, by the name of the host or zone.
    """
    tasks = sum(need.tasks or len(hosts) for need, hosts in places.items())
    rounds = _TASKS_IN_ALL_ROUNDS // max(tasks, 1)
    hosts = list(dict.fromkeys(host for own in places.values() for host in own))

    # The same swarm always gets the same answer.
    chance = random.Random(0)
    for _ in range(min(max(rounds, _FEWEST_ROUNDS), _MOST_ROUNDS)):
        chance.shuffle(hosts)
        ranks = {host: rank for rank, host in enumerate(hosts)}
        needs = chance.sample(list(places), len(places))
        # A global service is on a new host before any other.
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
