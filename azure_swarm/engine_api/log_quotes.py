"""Quotes the output of a task for a message, without its secrets and without any I/O."""

import base64
import dataclasses
import itertools
import json
import re
import urllib.parse
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from azure_swarm.engine_api import ApiObject, Service, Task, names

SEARCHED_LINES = 300
"""How much of a log to read for a quote. Ruby, Java and Node print the error above its stack."""
LONGEST_LINE = 500
_KEPT_CALLS = 2
# A line of a stack trace of Ruby (in two forms), Java, Node, .NET or PHP.
_CALL = re.compile(r"\s+(from|at) \S|\S+:\d+:in [`'][^']*'$|#\d+ \S")
# The line that names the cause of a crash: an exception, or a panic of Go, Rust, Elixir or C.
_CRASH = re.compile(
    r"\b\w*(Error|Exception)(:| \[\w+\]:|\)$|$)|^(panic|fatal error): | panicked at "
    r"|^\*\* \(|Fatal error: |Assertion .* failed"
    # Any class in a Python module, except the exception with which gunicorn follows a crash.
    r"|^(?!gunicorn\.)([a-z_]\w*\.)+[A-Z]\w*: "
)
# Shorter values, such as 1 or true, appear in many log lines by coincidence.
_SHORTEST_SECRET = 5
_URL_PASSWORD = re.compile(r"://[^/:@\s]*:(\S{1,500})@")
# A client splits a URL at these characters, also within a password that is not encoded.
_URL_DELIMITER = re.compile("[@/:#?]")
_NAMED_PASSWORD = re.compile(
    # The name of a credential in an env file, YAML, JSON or a connection string.
    r"""(?:(?:pass|pwd|secret|token|key)\w{0,40}["']?[ \t]*[=:]"""
    # The options of database clients, and the directives of Redis.
    r"""| -[ap]|--password |requirepass |masterauth )[ \t]*"""
    r"""("[^"\n]*"|'[^'\n]*'|[^\s;,&]+)""",
    re.IGNORECASE,
)
_CONTROLS = re.compile(
    # Sequences that colour or clear a terminal.
    r"\x1b\[[0-?]*[ -/]*[@-~]"
    # Sequences that set the terminal's window title.
    r"|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)?"
    # All other control characters, except tabs and the ends of lines.
    r"|[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]"
)


@dataclasses.dataclass
class Secrets:
    """Decides which values of a task are secret.

    Every environment variable and argument is secret unless it is known to be plain. A task of a
    failed update is therefore covered, although the Pulumi state does not have its values.
    """

    plain: set[str] = dataclasses.field(default_factory=set)
    """The strings that Pulumi shows in the specs of services."""
    _files: set[tuple[str, str]] = dataclasses.field(default_factory=set, repr=False)

    def add_file(self, inputs: Mapping[str, Any]) -> None:
        """Record the content of a secret or config, from the inputs of its resource."""
        # An object that was adopted from `docker stack deploy` has no hash in its name.
        for name in (inputs["name"], names.name_content(inputs)):
            self._files.add((name, inputs["data"]))

    def hide(self, text: str, task: ApiObject) -> str:
        """Replace a task's secret values in its output with `[secret]`."""
        return hide(text, list(self._list_values(Service(Task(task).spec))))

    def _list_values(self, spec: Service) -> Iterator[str]:
        passed = [
            *spec.environment,
            *spec.container.get("Command", ()),
            *spec.container.get("Args", ()),
            *spec.health_check.get("Test", ()),
        ]
        yield from (text for text in passed if text not in self.plain)
        for secret in spec.secrets:
            yield from self._list_contents(secret["SecretName"])
        # A mounted file may be source code, which a stack trace must still show.
        for config in spec.configs:
            for content in self._list_contents(config["ConfigName"]):
                yield from _list_passwords(content)

    def _list_contents(self, object_name: str) -> Iterator[str]:
        for name, data in self._files:
            if name == object_name:
                yield base64.b64decode(data).decode(errors="replace")


def quote(log: str, task: ApiObject, secrets: Secrets, count: int) -> list[str]:
    """Return the last `count` lines of a task's log, ready for a message.

    If none of them names the cause of a crash, the last line that does comes before them.
    """
    # A secret that was cut off would no longer be recognized, so it is hidden first.
    text = secrets.hide(strip_controls(log), task).expandtabs()
    filled = [line for line in text.splitlines() if line.strip()]
    lines = [line[:LONGEST_LINE] for line in _shorten_stack_traces(filled)]
    causes = [index for index, line in enumerate(lines) if _CRASH.search(line)]
    start = max(len(lines) - count, 0)
    if not causes or causes[-1] >= start:
        return lines[start:]
    # Rust and Elixir print the message on the next line.
    end = min(causes[-1] + 2, start)
    gap = ["..."] if end < start else []
    return [*lines[causes[-1] : end], *gap, *lines[start:]]


def hide(text: str, secrets: Collection[str]) -> str:
    """Replace secrets, their lines and the values in those lines with `[secret]`.

    A line may have the form `NAME=value`, or be a comma-separated list of such pairs.
    """
    values = set(secrets)
    # The end of a log may contain only the last lines of a secret, such as a private key.
    for line in "\n".join(secrets).splitlines():
        values.add(line.strip())
        values.update(_list_passwords(line))
        for pair in (line, *line.split(",")):
            values.add(pair.partition("=")[2].strip().strip("\"'"))

    long_values = [value for value in values if len(value) >= _SHORTEST_SECRET]
    spellings = set().union(*map(_list_spellings, long_values))
    for spelling in sorted(spellings, key=len, reverse=True):
        if spelling.isalpha() and spelling.islower() and spelling in text:
            # Within a longer name, a word such as `postgres` or `error` reveals nothing.
            word = rf"((?<!\w)|(?<=-[ap])){spelling}(?!\w)"
            text = re.sub(word, "[secret]", text)
        else:
            text = text.replace(spelling, "[secret]")
    return text


def _list_passwords(text: str) -> list[str]:
    """List the passwords of URLs, and the values whose names mark them as credentials."""
    in_urls = _URL_PASSWORD.findall(text)
    in_urls += [part for value in in_urls for part in _URL_DELIMITER.split(value)]
    named = [value.strip("\"'") for value in _NAMED_PASSWORD.findall(text)]
    return [*in_urls, *map(urllib.parse.unquote, in_urls), *named]


def _list_spellings(value: str) -> list[str]:
    """List a value as it is, and as a URL and a JSON log line contain it."""
    return [value, urllib.parse.quote(value, safe=""), json.dumps(value)[1:-1]]


def _shorten_stack_traces(lines: Iterable[str]) -> list[str]:
    """Keep only the first calls of each stack trace, so that a log's tail shows the error."""
    shortened = []
    for is_trace, group in itertools.groupby(
        lines, lambda line: bool(_CALL.match(line))
    ):
        run = list(group)
        if is_trace and len(run) > _KEPT_CALLS + 1:
            run[_KEPT_CALLS:] = [f"    ... {len(run) - _KEPT_CALLS} more calls"]
        shortened += run
    return shortened


def strip_controls(text: str) -> str:
    """Remove terminal escape sequences and control characters from container output."""
    return _CONTROLS.sub("", text)
