"""Checks every node against the rules of docker-bench-security, for `audit`.

Start with docker_bench.py, which defines the rules. This module collects the hosts' reports,
applies the rules and formats the result. accepted.yaml lists the rules that are expected to fail,
with the reasons. Every other failure is reported as a finding.
"""

import asyncio
import dataclasses
import json
import pathlib
from collections.abc import Iterable, Mapping, Sequence

import yaml

from azure_swarm.operate import messages
from azure_swarm.operate.audit import docker_bench
from azure_swarm.operate.audit.docker_bench import Host, Verdict
from azure_swarm.operate.health import inspection
from azure_swarm.providers.swarm.transport.hosts import Hosts, HostUnreachable

_ACCEPTED = pathlib.Path(__file__).with_name("accepted.yaml")
_SECONDS = 120.0


@dataclasses.dataclass(frozen=True)
class Accepted:
    """An entry of accepted.yaml: audit rules that are expected to fail, and the reason.

    An entry with a `cause` applies only if every failing host reports that cause.
    """

    rules: tuple[str, ...]
    why: str
    cause: str = ""


@dataclasses.dataclass(frozen=True)
class Row:
    """The combined result of one audit rule across all nodes.

    `failures` and `notes` map host names to messages. `why` is the reason for accepting the
    failure, if it is accepted.
    """

    rule: str
    title: str
    verdict: Verdict
    failures: Mapping[str, str]
    notes: Mapping[str, str]
    why: str = ""

    @property
    def result(self) -> str:
        """Return the value of the RESULT column: pass, fail, info or accepted."""
        return "accepted" if self.why else self.verdict.value


def read_accepted(cloud: str, file: pathlib.Path = _ACCEPTED) -> list[Accepted]:
    """Read the accepted rule failures that apply to a cloud (`sandbox` or `azure`)."""
    entries = yaml.safe_load(file.read_text(encoding="utf-8"))
    return [
        Accepted(
            rules=tuple(entry["rules"]),
            why=entry["why"],
            cause=entry.get("cause", ""),
        )
        for entry in entries
        if entry["where"] in (cloud, "anywhere")
    ]


async def collect(hosts: Hosts, names: Iterable[str]) -> list[Host]:
    """Run the audit script on the named hosts and return their reports.

    Raise `HostUnreachable` if any report is missing, because a partial audit could mislead.
    """
    command = inspection.make_script_command("audit")

    async def collect_one(name: str) -> Host:
        output = await hosts.run(name, command, seconds=_SECONDS)
        try:
            return Host(name, json.loads(output))
        except ValueError as error:
            raise HostUnreachable(
                f"Host '{name}' must report JSON; got {output[:80]!r}."
            ) from error

    return list(await asyncio.gather(*map(collect_one, names)))


def examine(hosts: Sequence[Host], accepted: Sequence[Accepted]) -> list[Row]:
    """Apply every rule to every host."""
    titles: dict[str, str] = {}
    outcomes: dict[str, dict[str, docker_bench.Outcome]] = {}
    for host in hosts:
        for number, title, outcome in docker_bench.check(host):
            titles[number] = title
            outcomes.setdefault(number, {})[host.name] = outcome

    # Compare the parts as numbers: 2.10 comes after 2.9.
    numbers = sorted(
        titles,
        key=lambda number: [int(part) for part in number.split(".")],
    )

    rows = []
    for number in numbers:
        texts: dict[Verdict, dict[str, str]] = {verdict: {} for verdict in Verdict}
        for name, outcome in outcomes[number].items():
            texts[outcome.verdict][name] = outcome.text
        failures = texts[Verdict.FAIL]

        why = ""
        if failures:
            verdict = Verdict.FAIL
            causes = {outcomes[number][name].cause for name in failures}
            for entry in accepted:
                expected = not entry.cause or causes == {entry.cause}
                if number in entry.rules and expected:
                    why = entry.why
                    break
        elif texts[Verdict.PASS]:
            verdict = Verdict.PASS
        else:
            verdict = Verdict.INFO

        row = Row(
            rule=number,
            title=titles[number],
            verdict=verdict,
            failures=failures,
            notes=texts[Verdict.INFO],
            why=why,
        )
        rows.append(row)
    return rows


def list_outdated(
    rows: Sequence[Row],
    accepted: Sequence[Accepted],
) -> list[str]:
    """List the rules that are marked as accepted failures but no longer fail."""
    failing = {row.rule for row in rows if row.failures}
    return sorted({rule for entry in accepted for rule in entry.rules} - failing)


def list_findings(rows: Sequence[Row]) -> list[Row]:
    """List the rules that fail and are not accepted."""
    return [row for row in rows if row.failures and not row.why]


def make_text(
    hosts: Sequence[Host],
    rows: Sequence[Row],
    outdated: Sequence[str],
) -> str:
    """Format the audit: all rules, failure details, and accepted rules that no longer fail."""
    table = [[row.rule, row.result, row.title] for row in rows]
    parts = [messages.make_table(["RULE", "RESULT", "TITLE"], table)]

    for row in rows:
        if row.failures:
            lines = [f"{row.rule} {row.result}: {row.title}"]
            for name, text in row.failures.items():
                lines.append(f"   {name}: {text}")
            if row.why:
                lines.append(f"   > {row.why}")
            parts.append("\n".join(lines))

    if outdated:
        parts.append(
            "These rules are listed as accepted failures, but no longer fail: "
            f"{', '.join(outdated)}."
        )

    results = [row.result for row in rows]
    counts = ", ".join(
        f"{results.count(result)} {result}"
        for result in ("pass", "fail", "accepted", "info")
    )
    rule_count = messages.count(len(rows), "rule")
    host_count = messages.count(len(hosts), "host")
    parts.append(f"{rule_count} on {host_count}: {counts}.")
    return "\n\n".join(parts)


def make_json(
    hosts: Sequence[Host],
    rows: Sequence[Row],
    outdated: Sequence[str],
) -> str:
    """Return the JSON that `audit --json` prints."""
    rules = []
    for row in rows:
        rule = {
            "rule": row.rule,
            "title": row.title,
            "result": row.result,
            "failures": row.failures,
            "notes": row.notes,
        }
        if row.why:
            rule["why"] = row.why
        rules.append(rule)

    report = {
        "hosts": [host.name for host in hosts],
        "rules": rules,
        "outdated": outdated,
    }
    return json.dumps(report, indent=2)
