"""Finds the risks that only the team can remove, and suggests lines for the override file."""

import re
from collections.abc import Iterator

from azure_swarm import compose
from azure_swarm.components.swarm import update_order
from azure_swarm.engine_api import Service, homes, roles
from azure_swarm.scaffold import development, kinds, override, ports, trial
from azure_swarm.scaffold.override import Entry

_HEALTH_CHECK = (
    "With a health check, a release waits until the new task is ready, and loses no request. "
    "This check only connects to the port. A request to a status page is more reliable."
)
_OVERLAP = (
    "Two replicas avoid downtime in a release, but both write to the same volume on one "
    "host. That suits uploads, and corrupts a database such as SQLite."
)
_ONE_OFF = (
    "If the service exits when it is done, it must be a job, or swarm restarts it."
)


def plan(application: trial.Application) -> override.Adaptation:
    """Return suggestions and warnings for an application that has been adapted."""
    adaptation = development.plan(application)
    _check_releases(application, adaptation)
    _check_one_off_services(application, adaptation)
    return adaptation


def _check_releases(
    application: trial.Application, adaptation: override.Adaptation
) -> None:
    """Suggest a health check, and replicas for a web service that writes to a volume."""
    model = application.model
    unchecked = []
    writers = []
    for key in update_order.list_web_services(model):
        if not ports.may_be_website(model, key):
            continue
        service = Service(model.services[key])
        if not update_order.has_health_check(model, key):
            unchecked.append(key)
            adaptation.entries += _suggest_health_check(key, service)
        if service.is_single and update_order.list_written(service):
            writers.append(key)
            adaptation.entries += _suggest_replicas(application.project, key)

    causes = [
        f"{', '.join(services)} ({cause})"
        for services, cause in (
            (unchecked, "no health check"),
            (writers, "one task writes to a volume"),
        )
        if services
    ]
    if causes:
        adaptation.warnings.append(
            f"A release causes downtime of {' and of '.join(causes)}. "
            "To avoid it, review and uncomment the suggestions in the override file."
        )


def _suggest_health_check(key: str, service: Service) -> Iterator[Entry]:
    targets = [port.get("TargetPort", 0) for port in service.ports]
    in_command = re.findall(
        r"(?:0\.0\.0\.0:|--port[= ]|-p )(\d+)", roles.get_command(service.source)
    )
    web_ports = [target for target in targets if not roles.find_other_use(target)]
    port = next(iter([*web_ports, *in_command]), 80)
    # Alpine's images have nc, and Debian's have bash.
    test = f"nc -z 127.0.0.1 {port} || bash -c ':>/dev/tcp/127.0.0.1/{port}'"
    values = {"test": test, "interval": "5s", "start_period": "2m"}
    yield from override.suggest(("services", key, "healthcheck"), values, _HEALTH_CHECK)


def _suggest_replicas(project: compose.Project, key: str) -> Iterator[Entry]:
    values = {
        "replicas": 2,
        "placement": {"constraints": [f"node.labels.{homes.STORAGE_LABEL} == true"]},
        "update_config": {"order": "start-first"},
    }
    yield from override.suggest(("services", key, "deploy"), values, _OVERLAP)
    if project.list_ignored(("services", key, "container_name")):
        # Docker Compose refuses replicas with one name.
        path = ("services", key, "container_name")
        yield Entry(path, None, tag=override.RESET, is_active=False)


def _check_one_off_services(
    application: trial.Application, adaptation: override.Adaptation
) -> None:
    """Warn of services with a command of their own that may exit when they are done."""
    project = application.project
    web = update_order.list_web_services(application.model)
    unexplained = [
        name
        for name, service in project.services.items()
        if kinds.get_command(service) and kinds.is_unexplained(project, name)
        if name not in web and roles.may_serve_web(application.model.services[name])
        if not development.COMMAND.search(kinds.get_command(service))
    ]
    for name in unexplained:
        values = {
            "mode": "replicated-job",
            "restart_policy": {"condition": "none"},
        }
        adaptation.entries += override.suggest(
            ("services", name, "deploy"), values, _ONE_OFF
        )
    if unexplained:
        adaptation.warnings.append(
            f"Swarm restarts {', '.join(unexplained)} after every exit, and the "
            "deployment then fails. If a service is meant to exit, uncomment its lines "
            "in the override file."
        )
