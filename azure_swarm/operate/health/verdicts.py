"""Derives the verdict on a stack from the checks, without I/O. Every command prints it."""

import collections
import dataclasses
from collections.abc import Sequence
from typing import Any

from azure_swarm.operate import messages
from azure_swarm.operate.health import causes, doctor, swarm_checks
from azure_swarm.operate.health.observations import Observation
from azure_swarm.operate.messages import Finding, Impact
from azure_swarm.operate.releases.live_releases import LiveReleases
from azure_swarm.releases import record

_OPENINGS = {
    Impact.UPDATE: "Serving, but",
    Impact.DEGRADED: "Not healthy:",
    Impact.DOWN: "Down:",
}


@dataclasses.dataclass(frozen=True)
class Verdict:
    """The health of a stack, and the release that it runs."""

    problems: Sequence[Finding]
    """The findings that have an impact, the main problem first, each with its symptoms."""
    advice: Sequence[Finding]
    """The findings that say how to fix the main problem, and an unsuccessful update."""
    live: LiveReleases
    url: str

    @property
    def impact(self) -> Impact:
        """The worst impact of all problems."""
        return max(map(causes.get_impact, self.problems), default=Impact.NONE)

    @property
    def headline(self) -> str:
        """The health in words, such as "Down: machine manager-0 is stopped"."""
        if not self.problems:
            return "Healthy"
        main, *others = self.problems
        text = f"{_OPENINGS[self.impact]} {_make_clause(main)}"
        if others:
            text += f" (and {messages.count(len(others), 'more problem')})"
        return text

    def make_line(self) -> str:
        """Return a line such as "Healthy. Release 3, commit 1a2b3c4d5e. https://acme.com"."""
        return f"{self.headline}. {self.describe_release()}. {self.url}".rstrip()

    def make_text(self) -> str:
        """Return the verdict's line, followed by the next step if there is a problem."""
        lines = [self.make_line()]
        for cause in self.advice:
            is_main = cause.what == self.problems[0].what
            lines.append(cause.why if is_main else f"{cause.what} {cause.why}")
            if cause.command:
                lines.append(f"> {cause.command}")
        return "\n".join(lines)

    def make_report(self) -> dict[str, Any]:
        """Return the same facts as JSON keys."""
        releases = self.live.by_application
        problems: list[str] = []
        for problem in self.problems:
            problems += map(_make_clause, (problem, *problem.symptoms))
        return {
            "healthy": not self.problems,
            "problems": problems,
            **_report_release(self.live.common),
            "applications": {
                name: _report_release(releases[name], name) for name in releases
            },
            "modified": self.live.modified,
            "remainders": self.live.remainders,
            "deployed_with": self.live.deployed_with or None,
            "url": self.url or None,
        }

    def describe_release(self) -> str:
        """Name the running releases, and the services that differ from them."""
        if release := self.live.common:
            # An application with a rolled-back service may run the code of two commits.
            mixed = record.list_applications(self.live.remainders)
            known = {
                one: release.applications[one]
                for one in release.applications
                if one not in mixed
            }
            title = dataclasses.replace(release, applications=known).title
            text = f"Release {release.number}, commit {title}"
        elif self.live.by_application:
            text = "Releases " + " and ".join(
                f"{release.number} ({name}, commit {release.get_origin(name).title})"
                for name, release in self.live.by_application.items()
            )
        else:
            return "Release unknown"
        by_difference = collections.defaultdict(list)
        for name, difference in self.live.remainders.items():
            by_difference[difference].append(name)
        exceptions = [
            f"{messages.join_names(names)} ({difference})"
            for difference, names in by_difference.items()
        ]
        if self.live.modified:
            exceptions.append(messages.join_names(self.live.modified))
        return f"{text}, except for {' and '.join(exceptions)}" if exceptions else text


def make(observation: Observation) -> Verdict:
    """Run the checks on an observation of either depth, and summarize their findings."""
    findings = doctor.run_checks(observation)
    if not observation.desired.nodes:
        why = f"{observation.swarm_error}."
        findings.append(
            Finding("The stack has no swarm.", why, "", impact=Impact.DEGRADED)
        )

    problems = causes.group(one for one in findings if one.impact > Impact.NONE)
    urgent = {*problems[:1], *(one for one in problems if one.impact is Impact.UPDATE)}
    roots = causes.group(findings)
    advice = [root for root in roots if urgent & {root, *root.symptoms}]
    return Verdict(problems, advice, observation.releases, _choose_url(observation))


def describe_trouble(observation: Observation) -> str:
    """Say why the swarm cannot be read, or which hosts are stopped or locked; else nothing."""
    if observation.swarm is None and observation.expired:
        wake = observation.commands.make("wake")
        return (
            f"The managers were stopped until their certificates expired: run '{wake}'"
        )
    findings = doctor.check_stopped(observation) + swarm_checks.check_locked(
        observation
    )
    advice = [f"{finding.what} Run '{finding.command}'" for finding in findings]
    return ". ".join(advice) or observation.swarm_error


def _make_clause(finding: Finding) -> str:
    """Turn a finding's sentence into the rest of another sentence."""
    return finding.what[0].lower() + finding.what[1:].removesuffix(".")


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


def _choose_url(observation: Observation) -> str:
    """Return the first site's URL, or else a published port's, preferring ports 443 and 80."""
    if observation.sites:
        return observation.sites.plan.sites[0].url
    for port in (":443", ":80", ""):
        for name, url in sorted(observation.urls.items()):
            if name.endswith(port):
                return url
    return ""
