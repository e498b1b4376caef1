"""Records the release of a successful update, and ends a command with the verdict."""

import collections
import contextlib
import dataclasses
import functools
import time
from collections.abc import Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.deployment import failing_services
from azure_swarm.operate.display import runners
from azure_swarm.operate.health import deployed, status
from azure_swarm.operate.health.observations import Observation
from azure_swarm.operate.hosts import data_guard
from azure_swarm.operate.releases import records, surveys, swarm_list
from azure_swarm.operate.stack import clusters, pulumi_cli, release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.releases import record, requests

_RESPONSE_SECONDS = 60.0
_URL_FAILS = "The {} was applied, but a URL does not respond correctly."


@dataclasses.dataclass(frozen=True)
class Outcome:
    """The result of a deployment."""

    code: int
    changes: Sequence[pulumi_cli.Change] = ()
    releases: Sequence[record.Release] = ()
    """The running release of each cluster, if a successful update changed a service."""
    urls: Sequence[str] = ()
    error: str = ""
    """The reason for a failure after Pulumi has succeeded."""

    def to_json(self) -> dict[str, Any]:
        """Return the outcome as JSON data."""
        changes = [{"change": one.verb, "resource": one.urn} for one in self.changes]
        released = [
            {
                "number": one.number,
                "commit": one.origin.commit,
                "dirty": one.origin.dirty,
            }
            for one in self.releases
        ]
        report = {"changes": changes, "releases": released, "urls": self.urls}
        return {**report, "error": self.error} if self.error else report


def show_success(
    stack: Stack,
    request: requests.Request,
    runner: runners.Runner,
    report: pulumi_cli.Report,
    before: Any,
    started: float,
) -> Outcome:
    """Show the changes of an update, wait until the URLs respond, and show the verdict.

    `before` is the state at the start of the update, and `started` is its monotonic time.
    """
    released = _record_releases(stack) if _has_released(stack, before, report) else []
    _show_allowed_losses(stack)
    _show_spreading_hint(stack, before, report)
    if isinstance(runner, runners.Verbose):
        deployed.show_outputs(stack)
    print(_count_changes(report))
    terminal.show(f"Took {time.monotonic() - started:.0f} s.")

    error = "\n".join(_conclude_update(stack, report, request.application))
    _show_waiting_edits(stack, request)
    code = 1 if error else 0
    return Outcome(code, report.changes, released, _list_urls(stack), error)


def _conclude_update(
    stack: Stack, report: pulumi_cli.Report, application: str
) -> list[str]:
    """End an applied update with the verdict and advice, and list the reasons to exit with 1."""
    failures = []
    is_serving = True
    for cluster in stack.list_chosen():
        seen = deployed.show_cluster(cluster, _RESPONSE_SECONDS)
        is_serving &= deployed.is_serving(_select_urls(seen, application))
        failures += failing_services.examine(cluster, seen, report, application)

    errors = [failure.error for failure in failures]
    if not is_serving:
        errors.insert(0, _URL_FAILS.format("update"))
        terminal.say(errors[0])
    for failure in failures:
        terminal.say(f"{failure.error}\n{failure.advice}".rstrip())
    if not is_serving and not failures and _has_updated_services(report):
        rollback = stack.hints.make("rollback")
        terminal.say(f"'{rollback}' returns to the previous release.")
    return errors


def _select_urls(seen: Observation, application: str) -> Observation:
    """Return an observation without the ports and sites that do not decide the exit code."""
    counts = functools.partial(failing_services.counts, application=application)
    answers = {name: seen.answers[name] for name in filter(counts, seen.answers)}
    if survey := seen.sites:
        own = [site for site in survey.plan.sites if counts(site.service)]
        survey = dataclasses.replace(
            survey, plan=dataclasses.replace(survey.plan, sites=own)
        )
    return dataclasses.replace(seen, answers=answers, sites=survey)


def _show_waiting_edits(stack: Stack, request: requests.Request) -> None:
    """Complete the verdict with the checkout's edits that the update has not deployed."""
    way = request.advise_using_checkout(stack.hints)
    for cluster in stack.list_chosen():
        # The verdict has reported a record that cannot be read.
        with contextlib.suppress(operate.ToolError):
            for name, files in release_state.read_record(cluster.export).files.items():
                if files.waiting:
                    terminal.say(files.describe_waiting(name, way))


def conclude(stack: Stack, noun: str) -> int:
    """End an applied operation with the verdict, and return 1 if a URL or a site is down."""
    if code := deployed.wait_and_show(stack, _RESPONSE_SECONDS):
        terminal.say(_URL_FAILS.format(noun))
    return code


def _show_spreading_hint(stack: Stack, before: Any, report: pulumi_cli.Report) -> None:
    """Explain that added hosts stay idle, if the state `before` the update had services."""
    verbs = [change.verb for change in report.changes if ":SwarmNode::" in change.urn]
    has_added_hosts = verbs.count("created") > verbs.count("deleted")
    if has_added_hosts and state.read_swarm(before).services:
        terminal.say(
            "Swarm does not move running tasks to a new host. "
            f"'{stack.hints.make('status')}' shows whether a restart would spread them."
        )


def _count_changes(report: pulumi_cli.Report) -> str:
    if not report.is_complete:
        return "The changes are unknown, because Pulumi's log is incomplete. The disk may be full."
    counts = collections.Counter(change.verb for change in report.changes)
    parts = [f"{number} {verb}" for verb, number in sorted(counts.items())]
    return f"Resources: {', '.join(parts)}." if parts else "Nothing changed."


def _list_urls(stack: Stack) -> list[str]:
    urls: list[str] = []
    for cluster in stack.public.list_chosen():
        outputs = status.make_status(stack.name, cluster.outputs)
        urls += [site.url for site in outputs.sites.sites] if outputs.sites else []
        urls += outputs.urls.values()
    return urls


def _show_allowed_losses(stack: Stack) -> None:
    """Remind the user of `allowDataLoss` entries, which later updates do not guard either."""
    if allowed := data_guard.list_configured(stack):
        command = stack.hints.pulumi("config rm allowDataLoss")
        terminal.log(
            f"allowDataLoss still lists {', '.join(allowed)}, so later updates may lose that "
            f"data too. Unless it is disposable, run '{command}'."
        )


def _has_updated_services(report: pulumi_cli.Report) -> bool:
    """True if an update has changed a service that existed before."""
    return any(one.verb == "updated" and _is_service(one.urn) for one in report.changes)


def _has_released(stack: Stack, before: Any, report: pulumi_cli.Report) -> bool:
    """True if an update changed a service, or completed an interrupted release of images."""
    if any(_is_service(change.urn) for change in report.changes):
        return True
    return _list_images(before) != _list_images(stack.public.whole_export)


def _list_images(export: Any) -> list[Any]:
    """List the images in the outputs, which only a successful update sets."""
    parts = [clusters.select(export, name) for name in clusters.list_names(export)]
    return [clusters.read_outputs(part).get("stacks") for part in parts]


def _record_releases(stack: Stack) -> list[record.Release]:
    """Complete the record after a successful update, and copy it to the swarm."""
    released = []
    for cluster in stack.list_clusters():
        try:
            if cluster.outputs.get("stacks") and (release := _record_release(cluster)):
                released.append(release)
        except (operate.ToolError, kit.ResourceError) as error:
            terminal.log(
                f"The update succeeded, but its release could not be read: {error}"
            )
    return released


def _record_release(stack: Stack) -> record.Release | None:
    survey = surveys.take(stack)
    stored = records.read(stack, survey)
    records.store(stack, stored)
    if stored.releases:
        swarm_list.write(stack, stored, survey.list_idle())
    return None if stored.list_unreleased() else stored.find_running()


def _is_service(urn: str) -> bool:
    """True for the URN of a swarm service."""
    return f"{release_state.SERVICE}::" in urn
