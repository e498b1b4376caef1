"""Turns the steps of an update into rows for builds, pushes, hosts and rollouts."""

import collections
import time

from azure_swarm.arm import catalogue
from azure_swarm.engine_api import Service, automation, one_off_jobs
from azure_swarm.operate.display import screen, tokens
from azure_swarm.operate.stack import events, pulumi_cli, state

_BUILD_LINES = 5
_RESULTS = {
    **pulumi_cli.VERBS,
    "delete-replaced": "previous version deleted",
    "import": "imported",
    "import-replacement": "imported",
}
# The label of each type, and the result of creating it.
_STAGES = {
    tokens.BUILD: ("Build", "built"),
    tokens.PUSH: ("Push", "pushed"),
    tokens.COPY: ("Push", "copied"),
    catalogue.MACHINE: ("Host", "VM created"),
    tokens.READY: ("Host", "booted"),
    tokens.NODE: ("Host", "joined the swarm"),
    tokens.DISK: ("Data disk", "attached"),
    tokens.SERVICE: ("Rollout", "deployed"),
}
_REMOVALS = {
    catalogue.MACHINE: "VM deleted",
    tokens.NODE: "left the swarm",
    tokens.SERVICE: "removed",
}


class Progress:
    """Tracks the running steps, and prints each result."""

    def __init__(self, output: screen.Screen, is_destroy: bool) -> None:
        self._is_destroy = is_destroy
        self._screen = output
        self._running: dict[str, screen.Activity] = {}
        self._idle = _start("Pulumi", "checking the stack's resources")

    def add_step(self, step: events.Step) -> None:
        """Show the start or the end of a step."""
        if step.operation not in _RESULTS or step.is_component:
            return
        if step.phase is events.Phase.STARTED:
            self._begin(step)
        elif activity := self._running.pop(step.urn, None):
            self._idle.reported = time.monotonic()
            if step.phase is events.Phase.FAILED:
                row = activity.describe("see the error below")
                self._screen.add(row._replace(label="Failed"))
            elif not _is_routine(step, self._is_destroy):
                self._screen.add(activity.describe(_describe_result(step)))

    def add_detail(self, message: events.Message) -> None:
        """Attach a progress message to its running step."""
        # Build output arrives from the image's component, which is the build's parent.
        types, _, name = message.urn.rpartition("::")
        for urn in (message.urn, f"{types}${tokens.BUILD}::{name}-build"):
            if activity := self._running.get(urn):
                activity.details.extend(message.text.splitlines())

    def refresh(self) -> None:
        """Show the running steps."""
        self._screen.refresh(list(self._running.values()) or [self._idle])

    def _begin(self, step: events.Step) -> None:
        if step.token in _STAGES:
            label, _ = _STAGES[step.token]
            if step.token == tokens.SERVICE and _is_job(step):
                label = "Job"
            lines = _BUILD_LINES if step.token == tokens.BUILD else 1
            activity = _start(label, tokens.get_subject(step), lines)
        else:
            kind = step.token.rpartition(":")[2]
            activity = _start("Resource", f"{kind} {step.name}")
        self._running[step.urn] = activity

        is_slow = step.token in (tokens.BUILD, tokens.DISK, tokens.SERVICE)
        if is_slow and not step.operation.startswith("delete"):
            row = screen.Row(activity.label, f"{activity.name}: started")
            self._screen.announce(row)


def _start(label: str, name: str, lines: int = 1) -> screen.Activity:
    now = time.monotonic()
    return screen.Activity(label, name, collections.deque(maxlen=lines), now, now)


def _is_job(step: events.Step) -> bool:
    """True for the step of a one-off job or a scheduled job, which has no rolling update."""
    spec = Service((step.new or step.old).get("spec"))
    return one_off_jobs.is_declared(spec) or automation.SCHEDULE in spec.labels


def _is_routine(step: events.Step, is_destroy: bool) -> bool:
    """True for a step that only supports a host, an image or a service.

    The result of the update counts these steps, and does not list them.
    """
    if step.token.startswith("pulumi:providers:") or tokens.ends_with_host(step):
        return True
    if step.token in _REMOVALS or not state.is_ours(step.urn):
        return False
    if step.token in _STAGES:
        return step.operation.startswith("delete")
    return is_destroy or step.operation in ("create", "delete-replaced")


def _describe_result(step: events.Step) -> str:
    result = _RESULTS[step.operation]
    if step.operation.startswith("create") and step.token in _STAGES:
        _, result = _STAGES[step.token]
    elif step.operation.startswith("delete") and step.is_retained:
        result = "removed from the state, but not deleted"
    elif step.operation == "delete":
        result = _REMOVALS.get(step.token, result)
    return result
