"""Reads one host's logs: from Docker if a container exists, and from the journal otherwise."""

import asyncio
import contextlib
import dataclasses
import json
import shlex
from collections.abc import AsyncGenerator, Callable, Iterator, Sequence

from azure_swarm.boot import container_logs
from azure_swarm.engine_api import ApiObject
from azure_swarm.operate import terminal
from azure_swarm.operate.logs import entries
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import (
    GONE,
    EngineError,
    Hosts,
)

SILENCE_SECONDS = 15
"""How long a connected host may send nothing before it counts as unreadable."""
_POLL_SECONDS = 1
_SERVICE_LABEL = "com.docker.swarm.service.name"
# Docker returns 409 for a container that it is removing.
_REMOVED = (GONE, 409)
_JOURNAL = f"sudo journalctl --namespace {container_logs.NAMESPACE} --quiet"
# An entry's identifier is the name of its container: SERVICE.SLOT.TASK.
_LIST_JOURNAL = f"""\
[ -S {container_logs.SOCKET} ] || exit 0
names=$({_JOURNAL} --field SYSLOG_IDENTIFIER) || exit
echo "$names" | grep -F ."""
# journalctl slows down with the number of matches, and a crash loop leaves thousands of names.
# The empty line after each batch shows that the host still responds.
_READ_JOURNAL = """\
{listing} | grep {pattern} | grep -vxF {skipped} | sed s/^/SYSLOG_IDENTIFIER=/ |
xargs -r -n 200 sh -c '{journal} {options} "$@" && echo' sh"""

Use = Callable[[entries.Entry], None]


@dataclasses.dataclass(frozen=True)
class Selection:
    """The filter of a `logs` command: the service, the start time and the number of lines."""

    service: str
    since: str
    """The earliest `Entry.time`, or an empty string."""
    tail: int | None


class HostLogs:
    """The logs on one host. The first failure is printed and recorded, but not raised."""

    def __init__(self, hosts: Hosts, host: str) -> None:
        self._hosts = hosts
        self._host = host
        self.failure = ""
        self.has_connected = False
        self.has_containers = False
        # The time of the latest entry that was read, by task.
        self._latest: dict[str, str] = {}

    async def list_services(self) -> set[str]:
        """List the services that have logs on this host."""
        names: list[str] = []
        with self._recording_failure():
            await self._hosts.engine(self._host)
            with self._recording_failure():
                names += await self._list_containers(_SERVICE_LABEL)
            parts = self._hosts.stream(self._host, f"{_LIST_JOURNAL} || true")
            listing = b"".join([part async for part in _limit_silence(parts)])
            names += listing.decode(errors="replace").split()
        return {name.partition(".")[0] for name in names}

    async def read(self, selection: Selection, use: Use) -> None:
        """Call `use` for each of a service's existing log entries on this host.

        The entries are unsorted, and may exceed the `--tail` limit.
        """
        with self._recording_failure():
            await self._hosts.engine(self._host)
            self.has_connected = True
            names: list[str] = []
            # The journal is still readable when Docker is down.
            with self._recording_failure():
                names += await self._list_containers(_make_label(selection))
            self.has_containers = bool(names)

            readings = (self._read_container(name, selection, use) for name in names)
            skipped = [
                name
                for name, has_ended in zip(
                    names, await asyncio.gather(*readings), strict=True
                )
                if has_ended or entries.name_task(name) in self._latest
            ]
            await self._read_journal(selection, skipped, use)

    async def follow(
        self, selection: Selection, use: Use, group: asyncio.TaskGroup
    ) -> None:
        """Stream a service's new log entries on this host to the callback `use`, until cancelled.

        The stream continues where `read` stopped, includes tasks that start later, and resumes
        after a lost connection.
        """
        handled: set[str] = set()

        async def follow_container(name: str, state: str, wanted: Selection) -> None:
            has_ended = await self._read_container(name, wanted, use, follow=True)
            # A stream also ends if its container has not started yet.
            if not has_ended or state not in ("exited", "dead"):
                handled.discard(name)

        # Only a host that `read` could not reach has old entries for the tail to exclude.
        whole = dataclasses.replace(selection, tail=None)
        wanted = whole if self.has_connected else selection
        responds = self.has_connected
        while True:
            responded = responds
            responds = False
            with self._recording_failure():
                containers = await self._list_containers(_make_label(selection))
                responds = True
                for name in containers.keys() - handled:
                    group.create_task(
                        follow_container(name, containers[name]["State"], wanted)
                    )
                handled.clear()
                handled.update(containers)
                wanted = whole
            if responds and not responded:
                terminal.log(f"Host '{self._host}' responds again.")
                self.failure = ""
            await asyncio.sleep(_POLL_SECONDS)

    async def _list_containers(self, label: str) -> dict[str, ApiObject]:
        """List the running and stopped containers that have a label, by name."""
        engine = await self._hosts.engine(self._host)
        query = {"all": "true", "filters": json.dumps({"label": [label]})}
        async with asyncio.timeout(SILENCE_SECONDS):
            listed = await engine.request("GET", "/containers/json", query=query)
        # A container that Docker is removing has no name.
        named = [container for container in listed if container["Names"]]
        return {container["Names"][0].lstrip("/"): container for container in named}

    async def _read_container(
        self, name: str, selection: Selection, use: Use, *, follow: bool = False
    ) -> bool:
        """Read a container's entries that were not read before. Return whether that succeeded."""
        task = entries.name_task(name)
        query = {"stdout": "true", "stderr": "true", "timestamps": "true"}
        latest = self._latest.get(task, "")
        if latest and latest >= selection.since:
            query["since"] = entries.make_unix_time(latest, plus_nanoseconds=1)
        elif selection.since:
            query["since"] = entries.make_unix_time(selection.since)
        if selection.tail is not None:
            # Following continues after the latest entry, so even a tail of 0 must read it.
            query["tail"] = str(max(selection.tail, 1))
        if follow:
            query["follow"] = "true"

        with self._recording_failure():
            engine = await self._hosts.engine(self._host)
            parts = engine.stream(f"/containers/{name}/logs", query=query)
            if not follow:
                parts = _limit_silence(parts)
            try:
                async with contextlib.aclosing(parts):
                    async for entry in entries.decode_docker(parts, task, self._host):
                        self._accept(entry, selection, use)
                return True
            except EngineError as error:
                if error.status not in _REMOVED:
                    raise
        return False

    async def _read_journal(
        self, selection: Selection, skipped: Sequence[str], use: Use
    ) -> None:
        """Read a service's log entries from the journal, except those of `skipped` containers."""
        options = "--all --output json --output-fields MESSAGE,SYSLOG_IDENTIFIER"
        # Given both options, older versions of journalctl print the first lines, not the last.
        if selection.tail is not None:
            options += f" --lines {selection.tail}"
        elif selection.since:
            options += (
                f" --since @{entries.make_unix_time(selection.since).partition('.')[0]}"
            )
        command = _READ_JOURNAL.format(
            listing=_LIST_JOURNAL,
            pattern=shlex.quote(f"^{selection.service}[.]"),
            skipped=shlex.quote("\n".join(skipped)),
            journal=_JOURNAL,
            options=options,
        )
        parts = _limit_silence(self._hosts.stream(self._host, command))
        async for entry in entries.decode_journal(parts, self._host):
            self._accept(entry, selection, use)

    def _accept(self, entry: entries.Entry, selection: Selection, use: Use) -> None:
        self._latest[entry.task] = max(entry.time, self._latest.get(entry.task, ""))
        if entry.time >= selection.since:
            use(entry)

    @contextlib.contextmanager
    def _recording_failure(self) -> Iterator[None]:
        try:
            yield
        except (kit.ResourceError, TimeoutError) as error:
            if not self.failure:
                self.failure = str(error) or f"It sent nothing for {SILENCE_SECONDS} s."
                terminal.log(
                    f"Logs from host '{self._host}' are missing: {self.failure}"
                )


def _make_label(selection: Selection) -> str:
    return f"{_SERVICE_LABEL}={selection.service}"


async def _limit_silence(
    parts: AsyncGenerator[bytes, None],
) -> AsyncGenerator[bytes, None]:
    """Yield the chunks of a byte stream, and raise `TimeoutError` if the stream stalls."""
    async with contextlib.aclosing(parts):
        while True:
            async with asyncio.timeout(SILENCE_SECONDS):
                part = await anext(parts, None)
            if part is None:
                return
            yield part
