"""Shows the events of one Pulumi run, and keeps its plan and its errors for the result."""

import contextlib
import re
import signal
import textwrap
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import wording
from azure_swarm.operate.display import plans, progress, screen, service_changes, tokens
from azure_swarm.operate.stack import events, state

_LABELS = {events.Severity.NOTE: "Note", events.Severity.WARNING: "Warning"}
# These follow every failure, and do not name its cause.
_GENERIC_ERRORS = re.compile(
    rf"(update|preview) failed$|{re.escape(wording.NOTHING_DELETED)}"
)
_INTERRUPTED_CODES = (-signal.SIGINT, 128 + signal.SIGINT)
# The Docker provider logs each error with this text, and then reports the error again.
_PROVIDER_LOG = " sdk.helper_schema: "
_STOPPING = screen.Row(
    "Stopping",
    "Waiting for the running steps to end. Press Ctrl-C again to stop immediately.",
)


class Transcript:
    """A listener for Pulumi's events.

    `shown` has the notes and warnings of earlier runs, which are not printed again.
    """

    def __init__(
        self,
        output: screen.Screen,
        prices: Mapping[str, Any],
        shown: dict[str, events.Severity],
        is_destroy: bool = False,
    ) -> None:
        self.plan: plans.Plan | None = None
        self.errors: list[str] = []
        self.is_interrupted = False
        self._screen = output
        self._prices = prices
        self._shown = shown
        self._progress = progress.Progress(output, is_destroy)
        self._planned: list[events.Step] = []
        self._secret_notes: list[events.Message] = []
        self._has_fatal_error = False

    def __call__(self, received: Sequence[events.Event]) -> None:
        for event in received:
            match event:
                case events.Step(is_planned=True, phase=events.Phase.STARTED):
                    self._planned.append(event)
                case events.Step(is_planned=False):
                    self._progress.add_step(event)
                case events.Message():
                    self._add_message(event)
                case events.Milestone.PREVIEW_ENDED:
                    self._show_plan()
                case events.Milestone.INTERRUPTED if not self.is_interrupted:
                    self.is_interrupted = True
                    self._screen.add(_STOPPING)
        self._progress.refresh()

    def finish(self, code: int) -> None:
        """Record Pulumi's exit code, which may be the only sign of a failure."""
        self.is_interrupted |= code in _INTERRUPTED_CODES
        if code and not self.errors:
            self.errors.append(f"Pulumi exited with code {code}.")

    def describe_failure(self, noun: str) -> str:
        """Return a headline about an operation such as the `update`, and its errors."""
        outcome = "was interrupted" if self.is_interrupted else "failed"
        causes = [textwrap.indent(error, "  ") for error in self.errors]
        return "\n".join([f"The {noun} {outcome}.", *causes])

    def _show_plan(self) -> None:
        # The plan of a failed preview is incomplete.
        if not self.errors and not self.is_interrupted:
            self.plan = plans.Plan(self._planned, self._secret_notes, self._prices)
            for row in self.plan.list_rows():
                self._screen.add(row)

    def _add_message(self, message: events.Message) -> None:
        text = _name_resource(message)
        match message.severity:
            case events.Severity.PROGRESS:
                self._progress.add_detail(message)
            case events.Severity.OUTPUT:
                self._add_output(text)
            case events.Severity.ERROR:
                self._add_error(text)
            case events.Severity.NOTE if service_changes.SECRET_NOTE.search(text):
                self._secret_notes.append(message)
            case _:
                self._show_once(message.severity, text)

    def _add_output(self, line: str) -> None:
        """Handle a line of Pulumi's stderr. A fatal error continues until Pulumi exits."""
        self._has_fatal_error |= line.startswith("error: ")
        if self._has_fatal_error:
            self._add_error(line.removeprefix("error: "))
        elif line.startswith("warning: "):
            self._show_once(events.Severity.WARNING, line.removeprefix("warning: "))
        else:
            self._show_once(events.Severity.NOTE, line)

    def _add_error(self, text: str) -> None:
        is_redundant = self.errors and _GENERIC_ERRORS.match(text)
        if text not in self.errors and not is_redundant and _PROVIDER_LOG not in text:
            self.errors.append(text)

    def _show_once(self, severity: events.Severity, text: str) -> None:
        if text not in self._shown:
            self._shown[text] = severity
            self._screen.add(screen.Row(_LABELS[severity], text))


@contextlib.contextmanager
def show_progress() -> Iterator[Transcript]:
    """Yield a listener that shows the steps of an operation that has no preview."""
    with contextlib.closing(screen.open_screen()) as output:
        yield Transcript(output, {}, {})


def _name_resource(message: events.Message) -> str:
    """Return a message's text, preceded by its resource unless the text quotes that name."""
    name = state.get_name(message.urn)
    if not name or f"::{tokens.STACK}::" in message.urn or f"'{name}'" in message.text:
        return message.text
    return f"{name}: {message.text}"
