"""Builds the dashboard's JSON data: status, findings, costs and the last `up`."""

import dataclasses
import functools
import pathlib
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import arm
from azure_swarm.arm import catalogue, costs
from azure_swarm.operate import settings_files
from azure_swarm.operate.health import causes, doctor, status, verdicts
from azure_swarm.operate.health.observations import Observation
from azure_swarm.operate.stack import pulumi_cli, state


@dataclasses.dataclass(frozen=True)
class Run:
    """The status of the most recent `up` that was run from this machine."""

    is_alive: bool = False
    written: int = 0
    """When `up` last wrote to its event log, in nanoseconds since the Unix epoch."""


class Maker:
    """Builds dashboard data from live observations and a stack's cached outputs and state."""

    def __init__(
        self,
        stack: str,
        outputs: Mapping[str, Any],
        export: Mapping[str, Any],
    ) -> None:
        self._deployed = status.make_status(stack, outputs)
        resources = state.list_resources(export)
        machines = [
            resource for resource in resources if resource.token == catalogue.MACHINE
        ]
        self._costs = _list_costs(resources, machines)
        self._zones = {}
        for machine in machines:
            for zone in machine.inputs.get("zones") or ():
                self._zones[machine.name] = zone

    def __call__(self, observation: Observation) -> dict[str, Any]:
        """Return the dashboard data for an observation."""
        verdict = verdicts.make(observation)
        findings = causes.group(doctor.run_checks(observation))
        # The readiness responses that the load balancer receives, by host and port.
        balancer = {name: host.ports for name, host in observation.targets.items()}
        return {
            "time": observation.now,
            "verdict": {
                "impact": verdict.impact.name,
                "headline": verdict.headline,
                "release": verdict.describe_release(),
            },
            "status": status.make_report(self._deployed, observation),
            "findings": [finding.to_json() for finding in findings],
            "running": sorted(
                {one.number for one in observation.releases.by_application.values()}
            ),
            "pending_reboots": doctor.list_recent_upgrades(observation),
            "checks": len(doctor.CHECKS),
            "balancer": balancer,
            "costs": self._costs,
            "zones": self._zones,
        }


def _list_costs(
    resources: Sequence[arm.Resource],
    machines: Sequence[arm.Resource],
) -> dict[str, Any] | None:
    """Return the total monthly cost of all resources, and the cost of each VM.

    Return None if any price is unknown.
    """
    prices = settings_files.read_prices(pathlib.Path.cwd())

    def list_prices(billed: Sequence[arm.Resource]) -> list[float | None]:
        return [cost.month for cost in costs.list_costs(billed, prices)]

    all_prices = list_prices(resources)
    if None in all_prices:
        return None

    source = {key: str(prices[key]) for key in ("currency", "date")}
    by_machine = {
        machine.name: costs.add_up(list_prices([machine])) for machine in machines
    }
    return {
        **source,
        "month": costs.add_up(all_prices),
        "machines": by_machine,
    }


def find_run(events: pathlib.Path) -> Run:
    """Return the status of the `up` that wrote an event log; an empty `Run` if there is no log."""
    if not events.exists():
        return Run()
    return Run(pulumi_cli.is_running(events), events.stat().st_mtime_ns)


def read_up(events: pathlib.Path, run: Run) -> dict[str, Any] | None:
    """Return the changes, pending steps and errors of the most recent `up`.

    Return None if `up` has not been run from this machine.
    """
    if not run.written:
        return None
    report = _read_report(events, run)
    return {
        "running": run.is_alive,
        "started": report.started,
        "ended": report.ended,
        "steps": [_describe(step) for step in report.steps],
        "changes": status.list_changes(report.changes),
        "errors": [_describe(error) for error in report.errors],
    }


@functools.lru_cache(maxsize=1)
def _read_report(events: pathlib.Path, _run: Run) -> pulumi_cli.Report:
    """Parse Pulumi's event log, caching the result until the log changes.

    The log is megabytes in size, and the dashboard requests it every second.
    """
    return pulumi_cli.read_report(events)


def _describe(event: pulumi_cli.Step | pulumi_cli.Error) -> dict[str, str]:
    """Return an event's message with its resource's name and type, such as worker-0, SwarmNode."""
    rest, _, name = event.urn.rpartition("::")
    return {
        "name": name,
        "type": rest.rpartition(":")[2],
        "message": event.message,
    }
