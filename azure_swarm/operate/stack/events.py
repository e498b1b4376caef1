"""Reads the engine events that Pulumi prints with `--json`, while Pulumi is running.

Pulumi masks secrets in these events, except in debug messages, which are skipped.
"""

import concurrent.futures
import contextlib
import dataclasses
import enum
import json
import os
import re
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import arm
from azure_swarm.operate.stack import state

UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9"
"""Pulumi's placeholder for an input that a preview does not know yet."""
SECRET = "[secret]"
"""The placeholder for a secret input."""

_POLL_SECONDS = 0.1
_CHUNK_BYTES = 2**20
# Pulumi's color tags, ANSI sequences, and control characters other than tab and newline.
_FORMATTING = re.compile(r"<\{%.*?%\}>|\x1b\[[0-?]*[@-~]|[\x00-\x08\x0b-\x1f\x7f-\x9f]")
_ERROR_COUNT = re.compile(r"\d+ errors? occurred:\s*")
_SIGNAL = re.compile(r"(\^C|SIGTERM) received")


class Phase(enum.Enum):
    """The progress of a step. The values are the names of Pulumi's events."""

    STARTED = "resourcePreEvent"
    SUCCEEDED = "resOutputsEvent"
    FAILED = "resOpFailedEvent"


class Severity(enum.Enum):
    """The kind of a message. `OUTPUT` is a line that Pulumi printed outside its events."""

    PROGRESS = enum.auto()
    NOTE = enum.auto()
    WARNING = enum.auto()
    ERROR = enum.auto()
    OUTPUT = enum.auto()


@dataclasses.dataclass(frozen=True)
class Step:
    """An operation on one resource, such as `update`, `create-replacement` or `same`."""

    operation: str
    urn: str
    phase: Phase = Phase.STARTED
    is_planned: bool = True
    old: Mapping[str, Any] = dataclasses.field(default_factory=dict)
    """The inputs before the step."""
    new: Mapping[str, Any] = dataclasses.field(default_factory=dict)
    """The inputs after the step."""
    paths: Sequence[str] = ()
    """The changed properties, such as `spec.Mode.Replicated.Replicas`."""
    is_component: bool = False
    is_retained: bool = False
    """Whether a deletion only removes the resource from the state."""
    kinds: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """How each path changes, such as `add` or `update-replace`, if the provider says so."""
    old_entry: Mapping[str, Any] = dataclasses.field(default_factory=dict)
    """The resource's whole state entry before the step. A masked secret is an object here."""
    new_entry: Mapping[str, Any] = dataclasses.field(default_factory=dict)

    @property
    def name(self) -> str:
        """The resource's name in Pulumi."""
        return state.get_name(self.urn)

    @property
    def token(self) -> str:
        """The resource's type, such as `swarm:index:Service`."""
        return self.urn.split("::")[2].rpartition("$")[2]

    @property
    def is_on_azure(self) -> bool:
        """True for a resource of the azure-native provider."""
        return self.token.startswith(arm.AZURE)


@dataclasses.dataclass(frozen=True)
class Message:
    """A message from Pulumi, a provider or the program, and the resource that it concerns."""

    severity: Severity
    text: str
    urn: str = ""


class Milestone(enum.Enum):
    """An event that concerns the whole run."""

    PREVIEW_ENDED = enum.auto()
    ENDED = enum.auto()
    INTERRUPTED = enum.auto()


Event = Step | Message | Milestone
Listener = Callable[[Sequence[Event]], None]
"""Receives the new events several times a second, even if there are no new events."""


@contextlib.contextmanager
def follow(descriptor: int, listener: Listener) -> Iterator[None]:
    """Pass the events in a growing file to a listener, in a background thread.

    Unlike a pipe, a file cannot block or kill Pulumi if its reader fails.
    """
    finished = threading.Event()

    def read() -> None:
        offset = 0
        partial = b""
        is_last = False
        while not is_last:
            is_last = finished.wait(_POLL_SECONDS)
            while chunk := os.pread(descriptor, _CHUNK_BYTES, offset):
                offset += len(chunk)
                *lines, partial = (partial + chunk).split(b"\n")
                listener([event for event in map(parse, lines) if event])
            listener([])

    with concurrent.futures.ThreadPoolExecutor(max_workers=1) as pool:
        reading = pool.submit(read)
        try:
            yield
        finally:
            finished.set()
        reading.result()


def parse(line: bytes) -> Event | None:
    """Return the event in a line of Pulumi's output, or None if it is irrelevant."""
    if not line.startswith(b"{"):
        return _make_message(Severity.OUTPUT, line.decode(errors="replace"))

    event = _decode(line)
    for phase in Phase:
        if phase.value in event:
            return _read_step(phase, event[phase.value])
    match event:
        case {"diagnosticEvent": diagnostic}:
            return _read_diagnostic(diagnostic)
        case {"policyEvent": violation}:
            return _read_violation(violation)
        case {"summaryEvent": {"isPreview": True}}:
            return Milestone.PREVIEW_ENDED
        case {"summaryEvent": _}:
            return Milestone.ENDED
        case {"stdoutEvent": {"message": message}} if _SIGNAL.search(message):
            return Milestone.INTERRUPTED
        case {"stdoutEvent": {"message": message}}:
            return _make_message(Severity.NOTE, message)
    return None


def find_time(lines: Iterable[bytes]) -> int:
    """Return the Unix time of the first event in lines of Pulumi's output, or 0."""
    times = (_decode(line).get("timestamp") for line in lines if line.startswith(b"{"))
    return next(filter(None, times), 0)


def _decode(line: bytes) -> Any:
    try:
        return json.loads(line.decode(errors="replace"))
    except json.JSONDecodeError:
        # A killed Pulumi leaves half a line, which may be part of a debug message.
        return {}


def _read_step(phase: Phase, event: Mapping[str, Any]) -> Step:
    step = event["metadata"]
    old = step.get("old") or {}
    new = step.get("new") or {}
    details = step.get("detailedDiff") or {}
    return Step(
        operation=step["op"],
        urn=step["urn"],
        phase=phase,
        is_planned=bool(event.get("planning")),
        old=state.conceal(old.get("inputs") or {}),
        new=state.conceal(new.get("inputs") or {}),
        paths=sorted(details or step.get("diffs") or ()),
        is_component=not (new or old).get("custom"),
        is_retained=bool(old.get("retainOnDelete")),
        kinds={path: item.get("diffKind", "update") for path, item in details.items()},
        old_entry=old,
        new_entry=new,
    )


def _read_diagnostic(diagnostic: Mapping[str, Any]) -> Message | None:
    text = diagnostic["message"]
    match diagnostic["severity"]:
        case "debug":
            return None
        case "error":
            severity = Severity.ERROR
            text = _ERROR_COUNT.sub("", text.replace("\n\t* ", "\n"))
        case "warning":
            severity = Severity.WARNING
        case _ if diagnostic.get("ephemeral"):
            severity = Severity.PROGRESS
        case _:
            severity = Severity.NOTE
    return _make_message(severity, text, diagnostic.get("urn", ""))


def _read_violation(violation: Mapping[str, Any]) -> Message | None:
    is_advisory = violation["enforcementLevel"] in ("advisory", "warning")
    return _make_message(
        Severity.WARNING if is_advisory else Severity.ERROR,
        f"Policy {violation['policyName']}: {violation['message']}",
        violation.get("resourceUrn", ""),
    )


def _make_message(severity: Severity, text: str, urn: str = "") -> Message | None:
    plain = _FORMATTING.sub("", text).strip()
    return Message(severity, plain, urn) if plain else None
