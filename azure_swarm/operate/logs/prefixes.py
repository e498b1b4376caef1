"""Formats log entries as lines that say when and where they were written."""

import collections
from collections.abc import Collection

from azure_swarm.boot import host_names
from azure_swarm.operate.logs import entries
from azure_swarm.releases import record


def make_full_line(entry: entries.Entry) -> str:
    """Return a line with the exact time, the task and the host, as in `docker service logs`."""
    return f"{entry.time} {entry.task}@{entry.host}    | {entry.text}"


class ShortLines:
    """Makes lines with the second and the replica, such as `web.1`, padded to one width."""

    def __init__(self, deployed: Collection[str], selected: Collection[str]) -> None:
        short_names = {name: name.partition("_")[2] for name in deployed}
        uses = collections.Counter(short_names.values())
        self._names = {
            name: short
            for name, short in short_names.items()
            if short
            and uses[short] == 1
            and record.get_application(name) not in record.BUILT_IN
        }
        labels = [f"{self._names.get(name, name)}.1" for name in selected]
        self._width = max(map(len, labels), default=0)

    def make(self, entry: entries.Entry) -> str:
        """Return the line of an entry. A longer name widens all later lines."""
        service, _, rest = entry.task.partition(".")
        slot = rest.partition(".")[0]
        # The task of a global service has its node's ID instead of a number.
        place = slot if slot.isdecimal() else host_names.strip_generation(entry.host)
        label = f"{self._names.get(service, service)}.{place}"
        self._width = max(self._width, len(label))
        return f"{entry.time.partition('.')[0]}Z {label:{self._width}} | {entry.text}"
