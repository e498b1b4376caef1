"""What the page shows, as JSON: the data of `make status`, `make doctor` and `make cost`, and the last `up`."""

import dataclasses
import functools
import pathlib
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import arm
from azure_swarm.arm import catalogue, costs
from tools import settings_files
from tools.operate.health import doctor, status
from tools.operate.health.observations import Observation
from tools.operate.stack import pulumi_cli, state

__all__ = ["Maker", "Run", "find_run", "read_up"]


@dataclasses.dataclass(frozen=True)
class Run:
    """The last `up` from here: whether it still runs, and when it wrote its last event, in nanoseconds since 1970."""

    is_alive: bool = False
    written: int = 0


class Maker:
    """Makes views from snapshots of an environment whose outputs and state are known."""

    def __init__(
        self, stack: str, outputs: Mapping[str, Any], export: Mapping[str, Any]
    ) -> None:
        self._deployed = status.make_status(stack, outputs)
        resources = state.list_resources(export)
        machines = [
            resource for resource in resources if resource.token == catalogue.MACHINE
        ]
        self._costs = _list_costs(resources, machines)
        self._zones = {
            machine.name: zone
            for machine in machines
            for zone in machine.inputs.get("zones") or ()
        }

    def __call__(self, observation: Observation) -> dict[str, Any]:
        """Return the view.

        `balancer` has the readiness answers that the load balancer gets, by host and
        port.
        """
        answers = observation.answers
        trouble = observation.swarm_error
        return {
            "time": observation.now,
            "status": status.make_report(
                self._deployed, answers, observation.desired, observation.swarm, trouble
            ),
            "findings": [
                dataclasses.asdict(finding) for finding in doctor.examine(observation)
            ],
            "checks": len(doctor.CHECKS),
            "balancer": {
                name: report.ports for name, report in observation.targets.items()
            },
            "costs": self._costs,
            "zones": self._zones,
        }


def _list_costs(
    resources: Sequence[arm.Resource], machines: Sequence[arm.Resource]
) -> dict[str, Any] | None:
    """Return the monthly costs of all resources, and of each machine.

    None if something has no price.
    """
    prices = settings_files.read_prices()

    def list_prices(billed: Sequence[arm.Resource]) -> list[float | None]:
        return [cost.month for cost in costs.list_costs(billed, prices)]

    all_prices = list_prices(resources)
    if None in all_prices:
        return None
    source = {key: str(prices[key]) for key in ("currency", "date")}
    by_machine = {
        machine.name: costs.add_up(list_prices([machine])) for machine in machines
    }
    return {**source, "month": costs.add_up(all_prices), "machines": by_machine}


def find_run(events: pathlib.Path) -> Run:
    """Return the run that has written this event log."""
    return (
        Run(pulumi_cli.is_running(events), events.stat().st_mtime_ns)
        if events.exists()
        else Run()
    )


def read_up(events: pathlib.Path, run: Run) -> dict[str, Any] | None:
    """Return what the last `up` from here has changed, what it waits for, and its errors; None if there was none."""
    if not run.written:
        return None
    report = _read_report(events, run)
    return {
        "running": run.is_alive,
        "started": report.started,
        "ended": report.ended,
        "steps": [
            {**_name(step.urn), "message": step.message} for step in report.steps
        ],
        "changes": status.list_changes(report.changes),
        "errors": [
            {**_name(error.urn), "message": error.message} for error in report.errors
        ],
    }


@functools.lru_cache(maxsize=1)
def _read_report(events: pathlib.Path, _run: Run) -> pulumi_cli.Report:
    """Read an event log once for each change: it has megabytes, and browsers ask every second."""
    return pulumi_cli.read_report(events)


def _name(urn: str) -> dict[str, str]:
    """Return name and type of a resource, such as worker-0 and SwarmNode."""
    rest, _, name = urn.rpartition("::")
    return {"name": name, "type": rest.rpartition(":")[2]}
