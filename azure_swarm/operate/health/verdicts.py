"""Builds the first line of `status`: the health, the release, its commit and the URL."""

import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import NodeFacts, Service, automation, rollout_status
from azure_swarm.operate import messages
from azure_swarm.operate.health import failed_releases, site_checks, status
from azure_swarm.operate.health.live_releases import LiveReleases
from azure_swarm.operate.health.observations import (
    NOTHING,
    Observation,
    Swarm,
    list_drift,
)
from azure_swarm.releases import record


@dataclasses.dataclass(frozen=True)
class Verdict:
    """The summary of an environment."""

    problems: Sequence[str]
    """The reasons why the environment is not healthy, with causes before their effects."""
    live: LiveReleases
    url: str

    def make_line(self) -> str:
        """Return a line such as "Healthy. Release 3, commit 1a2b3c4d5e. https://acme.com"."""
        health = "Healthy"
        if self.problems:
            main, *others = self.problems
            health = f"Not healthy: {main}"
            if others:
                health += f" (and {messages.count(len(others), 'more problem')})"
        return f"{health}. {self._describe_release()}. {self.url}".rstrip()

    def make_report(self) -> dict[str, Any]:
        """Return the same facts as keys of `status --json`."""
        releases = self.live.by_application
        return {
            "healthy": not self.problems,
            "problems": self.problems,
            **_report_release(self.live.common),
            "applications": {
                name: _report_release(releases[name], name) for name in releases
            },
            "modified": self.live.modified,
            "deployed_with": self.live.deployed_with or None,
            "url": self.url or None,
        }

    def _describe_release(self) -> str:
        if release := self.live.common:
            text = f"Release {release.number}, commit {release.title}"
        elif self.live.by_application:
            text = "Releases " + " and ".join(
                f"{release.number} ({name}, commit {release.get_origin(name).title})"
                for name, release in self.live.by_application.items()
            )
        else:
            return "Release unknown"
        if self.live.modified:
            text += f", except for {status.join_names(self.live.modified)}"
        return text


def make(outputs: status.Status, seen: Observation, live: LiveReleases) -> Verdict:
    """Summarize the observed state of an environment."""
    problems = [*_check_swarm(seen, live), *_check_endpoints(outputs.urls, seen)]
    return Verdict(problems, live, _choose_url(outputs))


def _report_release(
    release: record.Release | None, application: str = ""
) -> dict[str, Any]:
    if release is None:
        return {"release": None, "commit": None, "dirty": None}
    origin = release.get_origin(application)
    return {
        "release": release.number,
        "commit": origin.commit or None,
        "dirty": origin.dirty,
    }


def _choose_url(outputs: status.Status) -> str:
    """Return the first site's URL, or else a published port's, preferring ports 443 and 80."""
    if outputs.sites:
        return outputs.sites.sites[0].url
    for port in (":443", ":80", ""):
        for name, url in outputs.urls.items():
            if name.endswith(port):
                return url
    return ""


def _check_swarm(seen: Observation, live: LiveReleases) -> Iterator[str]:
    if seen.swarm is None:
        yield "no manager responds"
        return
    if seen.swarm_error:
        yield seen.swarm_error
    yield from _check_nodes(seen.swarm)
    if failed := sorted({*failed_releases.list_names(seen), *live.failed}):
        yield f"the last update failed to deploy {status.join_names(failed)}"
    if live.unreleased:
        yield f"an unfinished release has changed {status.join_names(live.unreleased)}"
    yield from _check_presence(seen, seen.swarm)
    yield from _check_services(seen, seen.swarm)
    if not live.is_readable:
        yield "the release record cannot be read"


def _check_nodes(swarm: Swarm) -> Iterator[str]:
    for node in swarm.nodes:
        name = swarm.name_node(node["ID"])
        facts = NodeFacts(node)
        if facts.state != "ready":
            yield f"node {name} is {facts.state}"
        elif facts.reachability == "unreachable" or name in swarm.unchecked_hosts:
            yield f"node {name} is unreachable"


def _check_presence(seen: Observation, swarm: Swarm) -> Iterator[str]:
    expected = {f"node {name}" for name in seen.desired.nodes}
    expected |= {f"service {name}" for name in seen.desired.services}
    for drift in list_drift(seen.desired, swarm):
        if drift.what in expected and drift.found == NOTHING:
            yield f"{drift.what} is missing"


def _check_services(seen: Observation, swarm: Swarm) -> Iterator[str]:
    paused = seen.paused
    for service in swarm.services:
        spec = Service(service)
        verdict = swarm.judge(service).verdict
        running = len(swarm.list_running(spec.name))
        wanted = _count_wanted(seen, service)
        if spec.name in paused:
            yield f"service {spec.name} is waiting for the data disk"
        elif running < wanted:
            yield f"service {spec.name} runs {running} of {messages.count(wanted, 'task')}"
        elif verdict is rollout_status.Verdict.FAILED:
            yield f"service {spec.name} has failed"
        elif verdict is rollout_status.Verdict.PENDING:
            yield f"service {spec.name} has not converged"
    for slot in swarm.list_restart_loops(swarm.read_at):
        yield f"task {slot} keeps restarting"


def _count_wanted(seen: Observation, service: Mapping[str, Any]) -> int:
    """Return how many replicas must run, even if the service was scaled down by hand."""
    spec = Service(service)
    if spec.is_job or spec.is_daemon or automation.find_schedule(service["Spec"]):
        return 0
    if seen.swarm and rollout_status.runs_once(
        service, seen.swarm.list_tasks(spec.name)
    ):
        return 0
    recorded = seen.desired.services.get(spec.name)
    if recorded is None or automation.find_range(recorded):
        return spec.replicas
    return int(max(spec.replicas, Service(recorded).replicas))


def _check_endpoints(urls: Mapping[str, str], seen: Observation) -> Iterator[str]:
    for name, answer in seen.answers.items():
        if not answer.succeeded:
            yield f"requests to {urls[name]} fail"
    if seen.sites:
        for missing in site_checks.list_missing(seen.sites):
            yield f"waiting for {missing}"
