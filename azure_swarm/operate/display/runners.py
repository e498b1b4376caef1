"""Runs `pulumi preview` and `pulumi up`, and shows either a summary or Pulumi's own output."""

import contextlib
import json
import signal
import sys
import textwrap
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.operate import messages, settings_files, terminal
from azure_swarm.operate.display import plans, screen, transcript
from azure_swarm.operate.stack import events, pulumi_cli
from azure_swarm.operate.stacks import Stack

_INTERRUPTED_CODES = (-signal.SIGINT, 128 + signal.SIGINT)


class Verbose:
    """Lets Pulumi print its own output, and ask for confirmation itself."""

    def __init__(self, stack: Stack) -> None:
        self._stack = stack

    def preview(self, options: Sequence[str] = ()) -> int:
        """Show a preview, and return its exit code."""
        return self._stack.run("preview", *options)

    def update(self, options: Sequence[str]) -> pulumi_cli.Report:
        """Update the stack. Pulumi asks first, unless the options include `--yes`."""
        return self._stack.run_with_report("up", "--continue-on-error", *options)


class Summary:
    """Shows builds, hosts and rollouts. The attributes describe the latest run."""

    def __init__(self, stack: Stack) -> None:
        self.plan: plans.Plan | None = None
        self.errors: list[str] = []
        self.is_interrupted = False
        self._stack = stack
        self._prices = settings_files.read_prices(stack.project.folder)
        self._shown: dict[str, events.Severity] = {}

    def preview(self, options: Sequence[str] = ()) -> int:
        """Show the plan or the errors of a preview, and return its exit code."""
        code = self._run("preview", *options).code
        if code:
            # A pull request comment quotes stdout.
            terminal.say(self.describe_failure("preview"))
        return code

    def update(self, options: Sequence[str]) -> pulumi_cli.Report:
        """Update the stack. Show the plan and ask first, unless the options include `--yes`.

        Raise a `ToolError` if the user declines, or if the state changes in the meantime.
        """
        if "--yes" not in options and not messages.skips_confirmations():
            reviewed = self._stack.public.whole_export
            preview = self._run("preview", *options)
            if preview.code:
                return preview
            name = self._stack.name
            if not self._stack.cloud.confirm(f"Change stack {name}?"):
                raise operate.ToolError(f"The update of stack {name} was declined.")
            self._stack.public.require_unchanged(reviewed)
            options = [*options, "--yes", "--skip-preview"]
        return self._run("up", "--continue-on-error", *options)

    def describe_failure(self, noun: str) -> str:
        """Return a headline about the `preview` or the `update`, and its errors."""
        outcome = "was interrupted" if self.is_interrupted else "failed"
        causes = [textwrap.indent(error, "  ") for error in self.errors]
        return "\n".join([f"The {noun} {outcome}.", *causes])

    def list_messages(self, severity: events.Severity) -> list[str]:
        """List the warnings or the notes of all runs."""
        return [text for text, found in self._shown.items() if found is severity]

    def _run(self, *arguments: str) -> pulumi_cli.Report:
        with contextlib.closing(screen.open_screen()) as output:
            listener = transcript.Transcript(output, self._prices, self._shown)
            if arguments[0] == "preview":
                report = self._stack.pulumi.follow_preview(listener, *arguments[1:])
            else:
                report = self._stack.run_with_report(*arguments, listener=listener)
        self.plan = listener.plan or self.plan
        self.is_interrupted = (
            listener.is_interrupted or report.code in _INTERRUPTED_CODES
        )
        self.errors = listener.errors
        if report.code and not self.errors:
            self.errors = [_describe_code(report.code)]
        return report


Runner = Verbose | Summary


def choose(stack: Stack, *, verbose: bool, summary: bool, as_json: bool) -> Runner:
    """Return the runner that the options or the project's defaults select."""
    if verbose and (summary or as_json):
        option = stack.hints.option
        other = option("JSON" if as_json else "SUMMARY", True)
        raise operate.ToolError(
            f"{option('VERBOSE', True)} cannot be combined with {other}. "
            "Use only one of them."
        )
    if summary or as_json or (stack.defaults.shows_summary and not verbose):
        return Summary(stack)
    return Verbose(stack)


def redirect_text(*, as_json: bool) -> contextlib.AbstractContextManager[object]:
    """Return a context in which all text goes to stderr, if stdout is reserved for JSON."""
    return contextlib.redirect_stdout(sys.stderr if as_json else sys.stdout)


def print_json(runner: Runner, code: int, details: Mapping[str, Any]) -> None:
    """Print the result of a command. It has the key `error` if the command failed."""
    assert isinstance(runner, Summary)
    report = {
        "plan": runner.plan.to_json() if runner.plan else None,
        "warnings": runner.list_messages(events.Severity.WARNING),
        "notes": runner.list_messages(events.Severity.NOTE),
    }
    failure = {"error": "\n".join(runner.errors) or _describe_code(code)}
    print(json.dumps({**report, **(failure if code else {}), **details}, indent=2))


def _describe_code(code: int) -> str:
    return f"Pulumi exited with code {code}."
