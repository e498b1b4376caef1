"""Reads one host's logs: from Docker if a container exists, and from the journal otherwise."""

import asyncio
import contextlib
import dataclasses
import json
import re
import shlex
from collections.abc import AsyncGenerator, Callable, Iterator, Sequence

from azure_swarm.boot import container_logs
from azure_swarm.engine_api import ApiObject, journal, routing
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
# Docker returns 501 for a log driver such as `none`.
_UNREADABLE = 501
_JOURNAL = "sudo journalctl --namespace {namespace} --quiet"
# An entry's identifier is the name of its container: SERVICE.SLOT.TASK.
_LIST_JOURNAL = """\
[ -S {socket} ] || exit 0
names=$({journal} --field SYSLOG_IDENTIFIER) || exit
echo "$names" | grep -F ."""
# journalctl slows down with the number of matches, and a crash loop leaves thousands of names.
# The empty line after each batch shows that the host still responds.
_READ_JOURNAL = """\
{listing} | grep -E {pattern} | grep -vxF {skipped} | sed s/^/SYSLOG_IDENTIFIER=/ |
xargs -r -n 200 sh -c '{journal} {options} "$@" && echo' sh"""

Use = Callable[[entries.Entry], None]


@dataclasses.dataclass(frozen=True)
class Selection:
    """The filter of a `logs` command: the services, the time window and the number of lines."""

    services: Sequence[str]
    applications: Sequence[str] = ()
    """The applications whose other services count too, such as new and removed services."""
    since: str = ""
    """The earliest `Entry.time`, or an empty string."""
    until: str = ""
    """The latest `Entry.time`, or an empty string."""
    tail: int | None = None

    @property
    def pattern(self) -> str:
        """The regular expression for the beginning of the containers' names."""
        prefixes = [f"{service}[.]" for service in self.services]
        prefixes += [f"{application}_" for application in self.applications]
        return f"({'|'.join(prefixes)})"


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
        self._unreadable: set[str] = set()

    async def list_services(self) -> set[str]:
        """List the services that have logs on this host."""
        names: list[str] = []
        with self._recording_failure():
            await self._hosts.engine(self._host)
            with self._recording_failure():
                names += await self._list_containers("")
            for namespace in container_logs.NAMESPACES:
                command = f"{_make_listing(namespace)} || true"
                parts = _limit_silence(self._hosts.stream(self._host, command))
                listing = b"".join([part async for part in parts])
                names += listing.decode(errors="replace").split()
        return {name.partition(".")[0] for name in names}

    async def read(self, selection: Selection, use: Use) -> None:
        """Call `use` for each existing log entry of the selected services on this host.

        The entries are unsorted, and may exceed the `--tail` limit.
        """
        with self._recording_failure():
            await self._hosts.engine(self._host)
            self.has_connected = True
            names: list[str] = []
            # The journal is still readable when Docker is down.
            with self._recording_failure():
                names += await self._list_containers(selection.pattern)
            self.has_containers = bool(names)

            # Docker has only the latest lines of a request log, and continues after the journal.
            if re.match(selection.pattern, f"{routing.PROXY}."):
                await self._read_journal(journal.REQUESTS, selection, [], use)

            readings = (self._read_container(name, selection, use) for name in names)
            skipped = [
                name
                for name, has_ended in zip(
                    names, await asyncio.gather(*readings), strict=True
                )
                if has_ended or entries.name_task(name) in self._latest
            ]
            await self._read_journal(journal.CONTAINERS, selection, skipped, use)

    async def follow(
        self, selection: Selection, use: Use, group: asyncio.TaskGroup
    ) -> None:
        """Stream the selected new log entries on this host to `use`, until cancelled.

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
                containers = await self._list_containers(selection.pattern)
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

    async def _list_containers(self, pattern: str) -> dict[str, ApiObject]:
        """Return the tasks' running and stopped containers whose names begin with a pattern."""
        engine = await self._hosts.engine(self._host)
        filters = {"label": [_SERVICE_LABEL], "name": [f"^/?{pattern}"]}
        query = {"all": "true", "filters": json.dumps(filters)}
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
        if selection.until:
            query["until"] = entries.make_unix_time(selection.until)
        # Docker takes the tail of the whole log, even if that is after `until`.
        elif selection.tail is not None:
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
                if error.status == _UNREADABLE and selection.applications:
                    self._note_unreadable(name)
                elif error.status not in _REMOVED:
                    raise
        return False

    def _note_unreadable(self, container: str) -> None:
        """Mention once that a service which the user did not name has no logs to read."""
        service = container.partition(".")[0]
        if service not in self._unreadable:
            self._unreadable.add(service)
            terminal.log(
                f"The log driver of {service} keeps no logs on host '{self._host}'."
            )

    async def _read_journal(
        self, namespace: str, selection: Selection, skipped: Sequence[str], use: Use
    ) -> None:
        """Read the selected entries from a journal, except those of `skipped` containers."""
        options = "--all --output json --output-fields MESSAGE,SYSLOG_IDENTIFIER"
        if selection.until:
            options += f" --until {_make_journal_time(selection.until)}"
        # With a time too, older versions of journalctl print the first lines, not the last.
        if selection.tail is not None:
            options += f" --lines {selection.tail}"
            options += " --reverse" if selection.until else ""
        elif selection.since:
            options += f" --since {_make_journal_time(selection.since)}"
        command = _READ_JOURNAL.format(
            listing=_make_listing(namespace),
            pattern=shlex.quote(f"^{selection.pattern}"),
            skipped=shlex.quote("\n".join(skipped)),
            journal=_JOURNAL.format(namespace=namespace),
            options=options,
        )
        parts = _limit_silence(self._hosts.stream(self._host, command))
        async for entry in entries.decode_journal(parts, self._host):
            self._accept(entry, selection, use)

    def _accept(self, entry: entries.Entry, selection: Selection, use: Use) -> None:
        self._latest[entry.task] = max(entry.time, self._latest.get(entry.task, ""))
        if selection.since <= entry.time <= (selection.until or entry.time):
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


def _make_listing(namespace: str) -> str:
    """Return the commands that list the containers with entries in a journal namespace."""
    return _LIST_JOURNAL.format(
        socket=journal.get_socket(namespace),
        journal=_JOURNAL.format(namespace=namespace),
    )


def _make_journal_time(time: str) -> str:
    """Return an `Entry.time` as journalctl reads it, which is in whole microseconds."""
    return f"@{entries.make_unix_time(time)[:-3]}"


async def _limit_silence(
    parts: AsyncGenerator[bytes],
) -> AsyncGenerator[bytes]:
    """Yield the chunks of a byte stream, and raise `TimeoutError` if the stream stalls."""
    async with contextlib.aclosing(parts):
        while True:
            async with asyncio.timeout(SILENCE_SECONDS):
                part = await anext(parts, None)
            if part is None:
                return
            yield part
