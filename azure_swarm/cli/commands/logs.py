"""Show the logs of all services, or of the named services."""

import asyncio
import contextlib
import dataclasses
import datetime
import json
import re
from collections.abc import Callable, Sequence

from azure_swarm import operate
from azure_swarm.operate.access import personal_logins
from azure_swarm.operate.logs import entries, prefixes, service_logs
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport.hosts import Hosts

_UNIT_SECONDS = {
    "ns": 1e-9,
    "us": 1e-6,
    "µs": 1e-6,
    "ms": 1e-3,
    "s": 1,
    "m": 60,
    "h": 3600,
    "d": 86_400,
    "w": 604_800,
}
_AMOUNT = re.compile(rf"([\d.]+)({'|'.join(_UNIT_SECONDS)})")
_DATE_WITH_ZONE = re.compile(r"^(\d{4}-\d\d-\d\d)(?=[Z+-])")
_EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)


def run(
    stack: Stack,
    names: Sequence[str] | None,
    since: str,
    follow: bool,
    as_json: bool,
    tail: str = "",
    until: str = "",
    timestamps: bool = False,
    no_log_prefix: bool = False,
) -> int:
    """Print the logs of the services' tasks in time order, and then `follow` them."""
    earliest = _read_time("SINCE", since)
    latest = _read_time("UNTIL", until)
    if latest and latest < earliest:
        raise operate.OptionError("UNTIL", f"a later time than {since}", until)
    count = _read_tail(tail)

    def choose_format(selected: Sequence[str]) -> Callable[[entries.Entry], str]:
        if as_json:
            return lambda entry: json.dumps(entry._asdict())
        if no_log_prefix:
            return lambda entry: entry.text
        if not timestamps:
            return prefixes.ShortLines(stack.public.swarm.services, selected).make
        return prefixes.make_full_line

    async def read(hosts: Hosts) -> int:
        logs = service_logs.ServiceLogs(stack.public, hosts)
        selection = dataclasses.replace(
            await logs.select(names or ()), since=earliest, until=latest, tail=count
        )
        make_line = choose_format(selection.services)

        def show(entry: entries.Entry) -> None:
            print(make_line(entry), flush=follow)

        await logs.read(selection, show)
        if follow:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_count_seconds_to(latest)):
                    await logs.follow(selection, show)
        return 0 if logs.is_complete else 1

    connected = personal_logins.open_stack(stack, stack.public)
    connected.require_hosts()
    if not follow:
        return connected.connect(read)
    with contextlib.suppress(KeyboardInterrupt):
        return connected.connect(read)
    return 0


def _count_seconds_to(time: str) -> float | None:
    """Return the time until an `Entry.time`, or None for an empty string."""
    if not time:
        return None
    now = datetime.datetime.now(datetime.UTC)
    return (datetime.datetime.fromisoformat(time) - now).total_seconds()


def _read_tail(tail: str) -> int | None:
    if tail in ("", "all"):
        return None
    if not re.fullmatch(r"[0-9]{1,9}", tail):
        raise operate.OptionError("TAIL", "a number of lines, such as 100", tail)
    return int(tail)


def _read_time(option: str, text: str) -> str:
    """Return the `Entry.time` that an option names, or an empty string."""
    if not text:
        return ""
    try:
        return entries.format_time(max(_parse_moment(text), _EPOCH))
    except (ValueError, OverflowError, OSError) as error:
        expected = "an age such as 10m or 2d, or a time such as 2026-12-23T10:00:00Z"
        raise operate.OptionError(option, expected, text) from error


def _parse_moment(text: str) -> datetime.datetime:
    """Parse Docker's notations: an age, a Unix time, or a date with an optional time and zone."""
    if not _AMOUNT.sub("", text):
        age = sum(
            float(number) * _UNIT_SECONDS[unit]
            for number, unit in _AMOUNT.findall(text)
        )
        return datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=age)
    if re.fullmatch(r"[\d.]+", text):
        return datetime.datetime.fromtimestamp(float(text), datetime.UTC)
    moment = datetime.datetime.fromisoformat(_DATE_WITH_ZONE.sub(r"\1T00", text))
    return moment if moment.tzinfo else moment.replace(tzinfo=datetime.UTC)
