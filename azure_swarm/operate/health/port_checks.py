"""The checks for published ports and their URLs. They do no I/O."""

from azure_swarm.engine_api import Service, Task, views
from azure_swarm.operate.health import causes, site_probes, swarm_checks
from azure_swarm.operate.health.observations import Observation, Plain
from azure_swarm.operate.messages import Finding

_Cause = tuple[str, str]
"""The reason why no host serves a port, and a suggested command."""


def check_ports(observation: Observation) -> list[Finding]:
    """Find published ports that no host behind the load balancer serves, and why."""
    publishers: dict[views.Port, list[str]] = {}
    for name, spec in observation.desired.services.items():
        for port in Service(spec).published:
            publishers.setdefault(port, []).append(name)

    findings = []
    for port, names in sorted(publishers.items()):
        protocol, number = port
        # Several services may publish the same port on different hosts.
        found = [_find_cause(observation, name, port) for name in names]
        cause = found[0] if all(found) else None

        if protocol != "tcp":
            # Hosts can only probe TCP ports, so rely on the state of the tasks.
            is_forwarded = f"{names[0]}:{number}/{protocol}" in observation.urls
            if cause and is_forwarded:
                findings.append(_make_finding(f"{number}/{protocol}", names, cause))
            continue

        answers = {
            host: report.ports[str(number)]
            for host, report in observation.targets.items()
            if str(number) in report.ports
        }
        if answers and "ready" not in answers.values():
            cause = cause or _explain_answers(observation, names[0], answers)
            findings.append(_make_finding(str(number), names, cause))
    return findings


def _make_finding(port: str, services: list[str], cause: _Cause) -> Finding:
    why, command = cause
    return Finding(
        f"No host serves port {port}.",
        why,
        command,
        about=[causes.health(name) for name in services],
        explains=[causes.url(f"{name}:{port}") for name in services],
    )


def _find_cause(observation: Observation, name: str, port: views.Port) -> _Cause | None:
    """Return why requests to a port cannot reach a service's tasks; None if no cause is found."""
    swarm = observation.swarm
    commands = observation.commands
    if swarm is None:
        return None

    published = Service(swarm.specs.get(name)).published
    if port not in published:
        why = (
            f"The swarm does not publish it for service {name}, although the last "
            "deployment declared it."
        )
        return why, commands.recreate

    running = swarm.list_running(name)
    if not running:
        return f"No task of service {name} runs.", commands.make("status")

    is_host_port = published[port]
    hosts = sorted({swarm.name_node(task["NodeID"]) for task in running})
    if is_host_port and set(hosts).isdisjoint(observation.desired.targets):
        source, command = swarm_checks.find_source(observation, name)
        why = (
            f"Service {name} publishes it with 'mode: host' and runs only on "
            f"{', '.join(hosts)}, to which the load balancer sends nothing. "
            f"Give it the constraint 'node.role == worker', or remove that mode{source}."
        )
        return why, command

    if is_host_port:
        has_port = any(
            port in map(views.get_port, Task(task).host_ports) for task in running
        )
    else:
        has_port = any(map(_is_on_ingress, running))
    if not has_port:
        why = (
            f"The tasks of service {name} started before the port was added, so they "
            "do not publish it."
        )
        return why, commands.make("restart", SERVICE=name)
    return None


def _is_on_ingress(task: Plain) -> bool:
    attachments = task.get("NetworksAttachments") or []
    return any(item["Network"]["Spec"].get("Ingress") for item in attachments)


def _explain_answers(
    observation: Observation,
    name: str,
    answers: dict[str, str],
) -> _Cause:
    """Explain an unserved port from the hosts' readiness responses when its tasks look healthy."""
    quoted = "; ".join(f"{host}: {answer}" for host, answer in answers.items())
    why = f"The hosts' readiness probes report: {quoted}."
    if observation.swarm is None or "not ready" not in answers.values():
        return why, observation.commands.make("status")

    if observation.sites and name == site_probes.PROXY:
        why += f" A proxy is ready once it has routes from {site_probes.CERTIFICATES}."
        return why, observation.commands.make("logs", SERVICE=name)

    why += (
        f" Service {name} runs, but does not accept connections. "
        "It must listen on 0.0.0.0, at the target port."
    )
    return why, observation.commands.make("logs", SERVICE=name)


def check_answers(observation: Observation) -> list[Finding]:
    """Report the URLs of published ports whose probe failed."""
    return [
        Finding(
            f"{observation.urls[name]} ({name}) does not respond: {answer.detail}.",
            "The load balancer uses only hosts whose readiness probe reports 'ready'.",
            observation.commands.make("logs", SERVICE=name.partition(":")[0]),
            about=[causes.url(name), causes.health(name.partition(":")[0])],
        )
        for name, answer in observation.answers.items()
        if not answer.succeeded
    ]
