"""How many processors each container uses, from what `use.sh` prints on its host."""

import concurrent.futures
import dataclasses
import re
import socket
from collections.abc import Iterable

from azure_swarm.boot.automation.engine import Object

PORT = 9181
"""Where each host tells the leader how much processor time its containers have used."""

_SECONDS = 4
_THREADS = 32
_ANSWER = re.compile(r"(\d+\.\d+)\n(.*)end\n", re.DOTALL)
_COUNTER = re.compile(r"([0-9a-f]{64})(?:\.scope)?/[a-z.]+:(usage_usec )?(\d+)\n")


@dataclasses.dataclass(frozen=True)
class Reading:
    """The seconds that a container has used until a time, by its host's own clock."""

    time: float
    used: float


def parse(text: str) -> dict[str, Reading]:
    """Return the readings by container; none from an answer that is incomplete."""
    answer = _ANSWER.fullmatch(text)
    if not answer:
        return {}
    readings = {}
    for container, microseconds, count in _COUNTER.findall(answer[2]):
        per_second = 1e6 if microseconds else 1e9
        readings[container] = Reading(float(answer[1]), int(count) / per_second)
    return readings


class Meter:
    """Compares each container's reading with the one before."""

    def __init__(self) -> None:
        self._readings: dict[str, Reading] = {}

    def measure(self, nodes: Iterable[Object]) -> dict[str, float]:
        """Return the processors in use since the last call, by container.

        A container is missing if it is new, or if its host has not answered twice.
        """
        earlier = self._readings
        self._readings = {}
        with concurrent.futures.ThreadPoolExecutor(_THREADS) as pool:
            for answer in pool.map(_ask, nodes):
                self._readings.update(parse(answer))

        processors = {}
        for container, reading in self._readings.items():
            before = earlier.get(container)
            if before and reading.time > before.time:
                used = reading.used - before.used
                processors[container] = used / (reading.time - before.time)
        return processors


def _ask(node: Object) -> str:
    # The status of a node that has led may have 0.0.0.0 for its address.
    if manager := node.get("ManagerStatus"):
        address = manager["Addr"].rpartition(":")[0]
    else:
        address = node["Status"].get("Addr")

    try:
        with socket.create_connection((address, PORT), _SECONDS) as connection:
            with connection.makefile(errors="replace") as stream:
                return stream.read()
    except OSError as error:
        print(f"{address} does not report its containers: {error}")
        return ""
