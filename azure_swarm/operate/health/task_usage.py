"""Reads the CPU and memory counters of a host's tasks, with or without `monitoring`."""

import dataclasses
import datetime
import shlex

from azure_swarm.boot import software
from azure_swarm.providers.swarm.transport.hosts import Hosts


@dataclasses.dataclass(frozen=True)
class Sample:
    """The counters of one task. Times are Unix timestamps, and memory is in bytes."""

    container: str
    service: str
    time: float
    created: float
    cpu_seconds: float
    memory: float
    peak_memory: float


async def read(hosts: Hosts, host: str) -> list[Sample]:
    """Sample each running task on a host. Raise `ResourceError` if the host fails."""
    script = shlex.quote(software.read_file("metrics.sh"))
    output = await hosts.run(host, f"sh -c {script} metrics.sh tasks")
    return [_parse(line) for line in output.splitlines()]


def _parse(line: str) -> Sample:
    container, service, time, cpu_seconds, memory, peak, *created, _ = line.split()
    start = datetime.datetime.strptime(" ".join(created), "%Y-%m-%d %H:%M:%S %z")
    return Sample(
        container=container,
        service=service,
        time=float(time),
        created=start.timestamp(),
        cpu_seconds=float(cpu_seconds),
        memory=float(memory),
        peak_memory=float(peak),
    )
