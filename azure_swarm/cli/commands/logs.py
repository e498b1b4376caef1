"""Show a service's logs.

Examples:
    azure-swarm logs web --since 10m
    azure-swarm logs web --follow
"""

import contextlib
import json
import re
import shlex
from collections.abc import Callable

from azure_swarm import operate
from azure_swarm.cli.commands import JSON, SERVICE, Command, Option, Subject, Switch
from azure_swarm.operate import terminal
from azure_swarm.operate.access import openssh, tasks
from azure_swarm.operate.stacks import Stack

COMMAND = Command(
    Subject.LOOK,
    options=[
        SERVICE,
        Option("--since", "how old the output may be, such as 10m"),
        Switch("--follow", "continue with what is written next"),
        JSON,
    ],
)

# Docker's notation: 2026-12-23T10:00:00.123456789Z shop_web.1.0abc@worker-0    | text
_LOGGED = re.compile(r"(?P<time>\S+) (?P<task>\S+)@(?P<host>\S+) +\| ?(?P<text>.*)")
_SHOWN_ID = 12
# Docker accepts a duration, a Unix timestamp, or a date with an optional time.
_SINCE = re.compile(r"([\d.]+([nuµm]?s|m|h))+|[\d.]+|\d{4}-\d\d-\d\d.*")


def run(stack: Stack, service: str, since: str, follow: bool, as_json: bool) -> int:
    """Print the logs of all of a service's tasks in time order, or stream them with `follow`."""
    if since and not _SINCE.fullmatch(since):
        expected = "an age such as 10m or 48h, or a time such as 2026-12-23T10:00:00Z"
        raise operate.OptionError("SINCE", expected, since)
    environment = openssh.read(stack)
    location = tasks.locate(stack, service)

    words = ["docker", "service", "logs", "--timestamps"]
    if since:
        words += ["--since", since]
    if follow:
        words.append("--follow")

    def read(source: str, use: Callable[[str], object]) -> int:
        command = f"{shlex.join([*words, source])} 2>&1"
        return openssh.read_lines(environment, location.leader, command, use)

    def show(line: str) -> None:
        if match := _LOGGED.fullmatch(line):
            terminal.show(json.dumps(match.groupdict()) if as_json else line)
            return

        # This is a message from Docker itself, such as a list of unreachable nodes.
        for node_id, host in location.hosts.items():
            line = line.replace(node_id, host)
        if not as_json:
            terminal.show(line)
        elif line.strip():
            terminal.log(line)

    if follow:
        with contextlib.suppress(KeyboardInterrupt):
            return read(location.name, show)
        return 0

    lines: list[str] = []
    code = read(location.name, lines.append)
    # Docker omits tasks that are waiting for their health check, unless it follows the
    # logs or is given their IDs. Skip a task that has since become healthy and was
    # already read.
    for task_id in location.starting:
        if not any(f".{task_id[:_SHOWN_ID]}@" in line for line in lines):
            read(task_id, lines.append)

    # Docker prints one task after the other, so sort by the timestamps.
    for line in sorted(lines, key=lambda line: line.partition(" ")[0]):
        show(line)
    return code
