"""Show a service's logs."""

import contextlib
import datetime
import json
import re

from azure_swarm import operate
from azure_swarm.operate.access import personal_logins
from azure_swarm.operate.logs import entries, host_logs, service_logs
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
}
_AMOUNT = re.compile(rf"([\d.]+)({'|'.join(_UNIT_SECONDS)})")
_DATE_WITH_ZONE = re.compile(r"^(\d{4}-\d\d-\d\d)(?=[Z+-])")
_EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)


def run(
    stack: Stack, service: str, since: str, follow: bool, as_json: bool, tail: str = ""
) -> int:
    """Print the logs of all of a service's tasks in time order, and then `follow` them."""
    earliest = _read_since(since)
    count = _read_tail(tail)

    def show(entry: entries.Entry) -> None:
        if as_json:
            print(json.dumps(entry._asdict()), flush=follow)
        else:
            print(
                f"{entry.time} {entry.task}@{entry.host}    | {entry.text}",
                flush=follow,
            )

    async def read(hosts: Hosts) -> int:
        logs = service_logs.ServiceLogs(stack.public, hosts)
        selection = host_logs.Selection(
            await logs.find_service(service), earliest, count
        )
        await logs.read(selection, show)
        if follow:
            await logs.follow(selection, show)
        return 0 if logs.is_complete else 1

    connected = personal_logins.open_stack(stack, stack.public)
    connected.require_hosts()
    if not follow:
        return connected.connect(read)
    with contextlib.suppress(KeyboardInterrupt):
        connected.connect(read)
    return 0


def _read_tail(tail: str) -> int | None:
    if tail in ("", "all"):
        return None
    if not re.fullmatch(r"[0-9]{1,9}", tail):
        raise operate.OptionError("TAIL", "a number of lines, such as 100", tail)
    return int(tail)


def _read_since(since: str) -> str:
    """Return the earliest `Entry.time` that the option allows, or an empty string."""
    if not since:
        return ""
    try:
        return entries.format_time(max(_parse_moment(since), _EPOCH))
    except (ValueError, OverflowError, OSError) as error:
        expected = "an age such as 10m or 48h, or a time such as 2026-12-23T10:00:00Z"
        raise operate.OptionError("SINCE", expected, since) from error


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
