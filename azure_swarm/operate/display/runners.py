"""Runs a preview, an update or a destroy, and shows a summary or Pulumi's own output."""

import contextlib
import json
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.operate import messages, settings_files, terminal
from azure_swarm.operate.display import plans, screen, transcript
from azure_swarm.operate.stack import events, pulumi_cli
from azure_swarm.operate.stacks import Stack

_UP = ("up", f"--exec-agent={pulumi_cli.AGENT}", "--continue-on-error")


class Verbose:
    """Lets Pulumi print its own output, and ask for confirmation itself."""

    def __init__(self, stack: Stack) -> None:
        self.last_run = transcript.Transcript(screen.PlainScreen(), {}, {})
        self._stack = stack

    def preview(self, options: Sequence[str] = ()) -> int:
        """Show a preview, and return its exit code."""
        return self._stack.run("preview", *options)

    def update(self, options: Sequence[str]) -> pulumi_cli.Report:
        """Update the stack. Pulumi asks first, unless the options include `--yes`."""
        report = self._stack.run_with_report(*_UP, *options)
        self.last_run = transcript.Transcript(screen.PlainScreen(), {}, {})
        self.last_run.is_interrupted = report.is_interrupted
        for one in report.errors:
            self.last_run([events.Message(events.Severity.ERROR, one.message, one.urn)])
        return report


class Summary:
    """Shows builds, hosts and rollouts. The attributes describe the latest run."""

    def __init__(self, stack: Stack) -> None:
        self.plan: plans.Plan | None = None
        self.last_run = transcript.Transcript(screen.PlainScreen(), {}, {})
        self._stack = stack
        self._prices = settings_files.read_prices(stack.project.folder)
        self._shown: dict[str, events.Severity] = {}

    def preview(self, options: Sequence[str] = ()) -> int:
        """Show the plan or the errors of a preview, and return its exit code."""
        code = self._run("preview", *options).code
        if code:
            # A pull request comment quotes stdout.
            terminal.say(self.last_run.describe_failure("preview"))
        return code

    def update(self, options: Sequence[str]) -> pulumi_cli.Report:
        """Update the stack. Show the plan and ask first, unless the options include `--yes`.

        Raise a `ToolError` if the user declines, or if the state changes in the meantime.
        """
        return self._apply(["preview", *options], [*_UP, *options], "Change")

    def destroy(self, options: Sequence[str], prepare: Callable[[], None]) -> int:
        """Destroy the stack, and return the exit code.

        `prepare` runs first, but after a confirmation as in `update`.
        """
        preview = ["destroy", "--preview-only"]
        if code := self._apply(preview, ["destroy", *options], "Destroy", prepare).code:
            terminal.log(self.last_run.describe_failure("deletion"))
        return code

    def list_messages(self, severity: events.Severity) -> list[str]:
        """List the warnings or the notes of all runs."""
        return [text for text, found in self._shown.items() if found is severity]

    def _apply(
        self,
        preview: Sequence[str],
        command: Sequence[str],
        verb: str,
        prepare: Callable[[], None] = lambda: None,
    ) -> pulumi_cli.Report:
        if "--yes" in command or messages.skips_confirmations():
            prepare()
            return self._run(*command)
        reviewed = self._stack.public.whole_export
        if (report := self._run(*preview)).code:
            return report
        name = self._stack.name
        if not self._stack.cloud.confirm(f"{verb} stack {name}?"):
            raise operate.ToolError(f"The change to stack {name} was declined.")
        self._stack.public.require_unchanged(reviewed)
        prepare()
        return self._run(*command, "--yes", "--skip-preview")

    def _run(self, *arguments: str) -> pulumi_cli.Report:
        stack = self._stack
        is_destroy = arguments[0] == "destroy"
        with contextlib.closing(screen.open_screen()) as output:
            run = transcript.Transcript(output, self._prices, self._shown, is_destroy)
            if arguments[0] == "preview" or "--preview-only" in arguments:
                report = pulumi_cli.Report(stack.pulumi.follow(run, *arguments))
            else:
                report = stack.run_with_report(*arguments, listener=run)
        run.finish(report.code)
        self.last_run = run
        self.plan = run.plan or self.plan
        return report


Runner = Verbose | Summary


def choose(stack: Stack, *, verbose: bool, summary: bool, as_json: bool) -> Runner:
    """Return the runner that the options select."""
    if verbose and (summary or as_json):
        option = stack.hints.option
        other = option("JSON" if as_json else "SUMMARY", True)
        raise operate.ToolError(
            f"{option('VERBOSE', True)} cannot be combined with {other}. "
            "Use only one of them."
        )
    return Verbose(stack) if verbose else Summary(stack)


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
    runner.last_run.finish(code)
    failure = {"error": "\n".join(runner.last_run.errors)} if code else {}
    print(json.dumps({**report, **failure, **details}, indent=2))
