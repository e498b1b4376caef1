"""The scenarios of README.md, the requests that each may lose, and the
table of the latest results.
"""

import dataclasses
from collections.abc import Mapping

from tests import load, measurement

_PAGE = measurement.RESULTS_ROOT / "tests/day_two/README.md"
_NOTICED = "what was sent there until the probe noticed, none after"
VOLUME = "what needs the volume"
ALLOWED: Mapping[str, str] = {
    "new image digest, start-first": "0",
    "configuration file of a service changes": "0",
    "secret of a service changes": "0",
    "a service gains a network, limits and ulimits": "0",
    "a service's placement constraints change": "0",
    "the edge's configuration changes, and two other services gain a network": "0",
    "the subnet of the application's network changes": "0",
    "the edge is renamed, and gets its old name back": "0",
    "workers 2 to 4, 4 to 2": "0",
    "workers 2 to 0, 0 to 1, 1 to 0": "0",
    "every worker and the single manager replaced (new host image)": VOLUME,
    "every host gets the newest engine, and the old one back": VOLUME,
    "managers 1 to 3": "0",
    "managers 3 to 5": "0",
    "managers 5 to 3": "0",
    "managers 3 to 1": "0",
    "all three managers and every worker replaced in one up, quorum polled": VOLUME,
    "managers 1 to 3, one dies while it joins, then refresh and up": "0",
    "the single manager's replacement killed once the new one is listed, and taken back": "0",
    "the single manager's replacement killed once the new one is a manager, and taken back": "0",
    "a service with one replica, start-first, its node drained": "0",
    "a worker's machine lost, then refresh and up": _NOTICED,
    "a worker leaves the swarm by hand, then what `doctor` says": _NOTICED,
    "the edge proxy itself gets a new image (global, stop-first), one node at a time": "0",
    "one of three managers killed, then refresh and up": "0",
    "two of three managers killed (tasks on workers), up refused, "
    "then the documented recovery": "0",
    "one of three managers locked for good, then made to join again": "0",
    "bad image: crash loop": "0",
    "bad image: no such digest": "0",
    "bad image: never healthy": "0",
    "up killed at 20 random moments, each time refresh and up": "0",
    "network between operator and hosts cut in mid-up, then up": "0",
    "the VPN lost for a minute while all three managers are replaced, then up": VOLUME,
    "sshd restarted on every host in mid-up": "0",
    "the engine of the only manager restarts during a refresh, then every host replaced": f"{VOLUME}, and {_NOTICED}",
    "all resources moved into a component, up refused, then taken back": "0",
    "disk of a node full, up fails, then up": "0",
    "every host restarted, one at a time, drained": VOLUME,
    "runbook: every host replaced, the volume moved": VOLUME,
    "the host with the volume lost, then refresh and up": f"{VOLUME}, and {_NOTICED}",
    "runbook: a state restored that is older than a host": "0",
    "runbook: jump host lost": "0",
    "runbook: an application and the program rolled back": "0",
    "runbook: join tokens and unlock key rotated": "0",
    "runbook: a generated secret replaced": "what needs the store, for half a minute",
    "runbook: what CI runs, after a killed up": "0",
    "destroy while hosts are gone": "no load: the last scenario",
}
SITES: Mapping[str, str] = {
    "both certificates renewed, twice": "0",
    "a site added while a WebSocket is open": "0",
    "new images for both sites, start-first": "0",
    "the service of a site renamed": "0",
    "every proxy restarted, one at a time": "0",
    "every host replaced, also that of the certificates": "0",
    "the certificates' volume lost, while the authority is away": "0",
    "every host restarted, also that of the certificates": "0",
    "the host of the certificates lost, then refresh and up": _NOTICED,
}


@dataclasses.dataclass(frozen=True)
class Row:
    """The result of a scenario."""

    scenario: str
    first: load.Tally
    second: load.Tally
    seconds: float


def write(rows: Mapping[str, Row]) -> None:
    """Replace the rows of these scenarios in the page."""
    for name, row in rows.items():
        cells = []
        for tally in (row.first, row.second):
            cells += [str(len(tally.failures)), str(tally.requests)]
        allowed = {**ALLOWED, **SITES}[name]
        measurement.write_row(_PAGE, name, [*cells, allowed, f"{row.seconds:.0f}"])
