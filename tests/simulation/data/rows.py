"""The rows that tasks have written, and the laws about them.

1. Each confirmed row is read by every task that mounts its volume.
2. Two tasks write to the same files only if the compose file asks for that.

A row is no longer confirmed once an `up` has run whose `allowDataLoss` names its volume,
or once its host is lost while the row is not on the disk. What an `up` may lose, those
that continue it may lose, too.

These are the limits that the manual states:
- A volume off the disk is *spread* if its service has several replicas that are not tied
  to the storage host, or if several services have it. Each host then has files of its
  own. They must stay there, but no other task has to see them.
- A volume without a name belongs to the name of its service. With several replicas, it
  goes with its task.
- A volume off the disk that no service mounts may go with its host.
- A folder of the hosts that services only read is not guarded.
- A task is pinned to its host only by an `up` whose `allowDataLoss` lacks its volume. Until
  then, it may start elsewhere while that host is silent.

The laws ask the plans and the files, and never the code that they are about.
"""

import dataclasses
import itertools
from collections.abc import Callable, Iterator
from typing import Any

from tests.doubles import memory_swarm, memory_volumes
from tests.doubles.memory_volumes import Container, Mount
from tests.simulation.data import program


@dataclasses.dataclass(frozen=True)
class Row:
    """Where a row was written."""

    volume: str
    """The path of its mount; for a volume without a name, after the service's name."""
    names: frozenset[str]
    """What `allowDataLoss` may call the volume."""
    host: str
    """The host on whose own disk it is; empty for the disk for volumes."""
    is_spread: bool

    def __deepcopy__(self, _known: Any) -> "Row":
        return self


class Ledger(memory_volumes.Volumes):
    """Files that know which rows are confirmed, and watch each task that starts."""

    def __init__(self, machines: memory_swarm.Machines) -> None:
        super().__init__(machines)
        self.confirmed: dict[int, Row] = {}
        self.plans: list[program.Plan] = []
        """The last plan that was deployed, and those that `up` has tried since."""
        self.problems: list[str] = []
        self.failing_tasks = 0
        """How many of the next tasks fail at their start."""
        self._seen: set[str] = set()

    def begin(self, plan: program.Plan) -> None:
        """Note that an `up` begins, and let every task write."""
        self.plans.append(plan)
        self._forget(self._is_given_up)
        self.write_rows()

    def forget_host(self, host: str) -> None:
        """Note that a host is lost, with its own disk."""
        self._forget(lambda row: row.host == host)

    def forget_unpinned(self, host: str) -> None:
        """Note that a host falls silent, perhaps before the next `up` has pinned a task."""
        allowed = self.plans[0].allowed if self.plans else ()
        self._forget(lambda row: row.host == host and not row.names.isdisjoint(allowed))

    def forget_unmounted(self, host: str) -> None:
        """Note that a command deletes a host."""
        mounted = _list_volumes(self.plans[-1])
        self._forget(lambda row: row.host == host and row.volume not in mounted)

    def _forget(self, is_gone: Callable[[Row], bool]) -> None:
        self.confirmed = {
            number: row for number, row in self.confirmed.items() if not is_gone(row)
        }

    def _is_given_up(self, row: Row) -> bool:
        tried = self.plans[1:] or self.plans
        if any(row.names.intersection(plan.allowed) for plan in tried):
            return True
        if row.host and any(_is_only_read(plan, row.volume) for plan in self.plans):
            return True
        return any(
            service.replicas > 1
            and row.volume == _identify(service.full_name, program.UNNAMED)
            for plan in self.plans
            for service in plan.services
        )

    def _is_spread(self, volume: str) -> bool:
        for plan in self.plans:
            users = _list_users(plan, volume)
            if len(users) > 1 or any(
                user.replicas > 1 and user.constraint != program.TIE for user in users
            ):
                return True
        return False

    def note(self, row: int, host: str, container: Container, mount: Mount) -> None:
        """Confirm a row."""
        volume = _identify(container.name, mount.target)
        written = Row(
            volume,
            frozenset({mount.source, mount.volume.device if mount.volume else ""}),
            "" if mount.is_on_disk else host,
            not mount.is_on_disk and self._is_spread(volume),
        )
        if not self._is_given_up(written):
            self.confirmed[row] = written

    def prepare(self, swarm: memory_swarm.Swarm) -> None:
        """Create the containers of new tasks, unless they are to fail."""
        for task in swarm.objects.tasks.values() if self.failing_tasks else ():
            is_new = task["Status"]["State"] == "preparing"
            if is_new and task["DesiredState"] == "running" and self.failing_tasks:
                self.failing_tasks -= 1
                memory_volumes.fail(swarm, task, "task: non-zero exit (1)")
        super().prepare(swarm)

    def follow(self, swarm: memory_swarm.Swarm) -> None:
        """Start and stop containers, and hold those that start to the laws."""
        before = self.last_row
        super().follow(swarm)
        for host, container in self.list_running():
            if container.name not in self._seen:
                self._seen.add(container.name)
                self.problems += self._check_reader(host, container, before)
                self.problems += self._check_writers()

    def check_readers(self) -> Iterator[str]:
        """Check what all running tasks see."""
        for host, container in self.list_running():
            yield from self._check_reader(host, container, self.last_row)

    def _check_reader(
        self, host: str, container: Container, last: int
    ) -> Iterator[str]:
        """Check that a task sees the rows up to the `last`."""
        for mount in container.mounts:
            volume = _identify(container.name, mount.target)
            rows = {
                number: row
                for number, row in self.confirmed.items()
                if row.volume == volume and number <= last
            }
            seen = rows.keys() & mount.folder.rows
            missing = [row for number, row in rows.items() if number not in seen]
            if mount.is_on_disk:
                for number in seen:
                    self.confirmed[number] = Row(volume, rows[number].names, "", False)
            elif self._is_spread(volume):
                missing = [row for row in missing if row.host in ("", host)]
            # The disk gets the files of one of the hosts.
            if seen or not mount.is_on_disk:
                missing = [row for row in missing if not row.is_spread]
            if missing:
                place = "the disk" if mount.is_on_disk else host
                yield (
                    f"a task on {place} lacks rows that were written on "
                    f"{missing[-1].host or 'the disk'}: {container.name} sees "
                    f"{len(seen)} of {len(rows)} in {mount.target}"
                )

    def _check_writers(self) -> Iterator[str]:
        writers = [
            (container.name, mount)
            for _, container in self.list_running()
            for mount in container.mounts
            if mount.writes
        ]
        for (one, mount), (other, second) in itertools.combinations(writers, 2):
            if mount.folder is second.folder and not self._may_share(one, other, mount):
                yield (
                    f"two tasks write to the same files: {one} and {other} "
                    f"in {mount.target}"
                )

    def _may_share(self, one: str, other: str, mount: Mount) -> bool:
        """True if a plan has two such tasks on a volume. A renamed service is the same."""
        roles = {_read_role(one), _read_role(other)}
        for plan in self.plans:
            tasks = {
                _read_role(service.full_name): service.replicas
                for service in plan.services
                if mount.target in service.targets
            }
            if roles <= tasks.keys() and sum(tasks[role] for role in roles) > 1:
                return True
        return False

    def check_files(self) -> Iterator[str]:
        """Check that each confirmed row is somewhere, even if no task runs."""
        folders = list(self.disk.values())
        for machine in self._machines.all.values():
            files = machine.files
            folders += files.folders.values()
            folders += [volume.own for volume in files.volumes.values()]
            for container in files.containers.values():
                folders += [mount.folder for mount in container.mounts]
        kept = set().union(*(folder.rows for folder in folders))
        mounted = _list_volumes(self.plans[-1])
        for number, row in self.confirmed.items():
            if number not in kept and (row.volume in mounted or not row.host):
                kind = "rows of a spread volume" if row.is_spread else "rows"
                yield f"{kind} are destroyed: {row.volume} of {row.host or 'the disk'}"
                return


def _identify(name: str, target: str) -> str:
    """Return the volume at a path of a service or of its container."""
    return f"{name.partition('.')[0]}:{target}" if target == program.UNNAMED else target


def _read_role(name: str) -> str:
    return name.partition(".")[0].rstrip("0123456789")


def _list_volumes(plan: program.Plan) -> set[str]:
    return {
        _identify(service.full_name, target)
        for service in plan.services
        for target in service.targets
    }


def _is_only_read(plan: program.Plan, volume: str) -> bool:
    """True if a volume is bound to a folder that services read, and none writes to."""
    mounts = [mount for service in plan.services for mount in service.mounts]
    writable = f"{volume[1:]}:{volume}"
    is_bound = volume[1:] in plan.bound
    return is_bound and f"{writable}:ro" in mounts and writable not in mounts


def _list_users(plan: program.Plan, volume: str) -> list[program.Service]:
    return [
        service
        for service in plan.services
        for target in service.targets
        if _identify(service.full_name, target) == volume
    ]
