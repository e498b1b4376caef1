"""Finds the risks that only the team can remove, and suggests lines for the override file."""

import re
from collections.abc import Iterator, Mapping, Sequence

from azure_swarm import compose
from azure_swarm.components.swarm import untracked_files, update_order
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import Service, homes, roles
from azure_swarm.scaffold import kinds, override, ports, trial
from azure_swarm.scaffold.override import Entry

_SWITCHED_OFF = {"1": "0", "true": "false", "True": "False", "on": "off", "yes": "no"}
_DEBUG_VARIABLE = re.compile(r"(\w+_)?DEBUG")
_MODE_VARIABLE = re.compile(r"\w*(ENV|ENVIRONMENT|PROFILES_ACTIVE|SETTINGS_MODULE)")
_DEVELOPMENT = re.compile(
    r"(?i)(?<![a-z])(development|develop|dev|local|debug)(?![a-z])"
)
_DEVELOPMENT_COMMAND = re.compile(
    r"runserver|--reload|nodemon|ts-node-dev|(npm run|yarn|pnpm)( run)? (start:)?dev|ng serve"
    r"|(next|nuxt|fastapi) dev|\bvite\b(?! build)|webpack-dev-server|bin/dev|artisan serve"
    r"|flask run|dotnet watch|spring-boot:run|bootRun|--inspect|debugpy|rdbg|jdwp"
    r"|sleep infinity|tail -f /dev/null"
)
_RESETTING_COMMAND = re.compile(
    r"loaddata|db[: ]seed|--seed|run seed|migrate[: ](fresh|refresh|reset)|db:(reset|drop)"
    r"|manage.py flush|--force-reset"
)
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
    adaptation = override.Adaptation()
    _check_development_mode(application, adaptation)
    _check_releases(application.model, adaptation)
    _check_one_off_services(application, adaptation)
    return adaptation


def _check_releases(model: compose.StackSpec, adaptation: override.Adaptation) -> None:
    """Suggest a health check, and replicas for a web service that writes to a volume."""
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
            adaptation.entries += _suggest_replicas(key, service)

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
            f"A release causes downtime of {' and of '.join(causes)}. The override file "
            "has lines to enable."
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
    yield from _suggest(("services", key, "healthcheck"), values, _HEALTH_CHECK)


def _suggest_replicas(key: str, service: Service) -> Iterator[Entry]:
    values = {
        "replicas": 2,
        "placement": {"constraints": [f"node.labels.{homes.STORAGE_LABEL} == true"]},
        "update_config": {"order": "start-first"},
    }
    yield from _suggest(("services", key, "deploy"), values, _OVERLAP)


def _suggest(
    path: Sequence[str], values: Mapping[str, object], reason: str
) -> Iterator[Entry]:
    for key, value in values.items():
        yield Entry((*path, key), value, reason, is_active=False)
        reason = ""


def _check_development_mode(
    application: trial.Application, adaptation: override.Adaptation
) -> None:
    """Warn of debug settings and development servers, and of commands that reset data."""
    in_development = []
    resetting = []
    for key, spec in application.model.services.items():
        variables = _list_development_variables(application.project, key)
        signs = [*variables]
        command = roles.get_command(spec)
        if build := application.model.builds.get(key):
            command = command or re.sub(
                r'"\s*,\s*"', " ", dockerfiles.read_stage(build).command
            )
            signs += [
                text
                for text in (build.target, build.dockerfile)
                if _DEVELOPMENT.search(text)
            ]
        if match := _DEVELOPMENT_COMMAND.search(command):
            signs.append(match[0])
        if signs:
            in_development.append(f"{key} ({', '.join(signs)})")
        if match := _RESETTING_COMMAND.search(command):
            resetting.append(f"{key} ({match[0]})")
        reason = (
            "These values turn off development mode. The application may need more."
        )
        adaptation.entries += _suggest(
            ("services", key, "environment"), variables, reason
        )

    if in_development:
        adaptation.warnings.append(
            "Development settings can expose source code and secrets. Change them in the "
            f"override file before you deploy to Azure: {'; '.join(in_development)}."
        )
    if resetting:
        adaptation.warnings.append(
            "These commands seed or reset a database in each release, which can overwrite "
            f"data. Replace them in the override file: {'; '.join(resetting)}."
        )


def _list_development_variables(project: compose.Project, name: str) -> dict[str, str]:
    """Return a production value for each variable of a service that selects development."""
    # Azure does not get the values of untracked files.
    local = {
        variable
        for use in project.env_uses
        if use.service in ("", name)
        and use.exists
        and not untracked_files.is_tracked(use.file)
        for variable in use.values
    }
    found = {}
    for variable, value in project.services[name].get("environment", {}).items():
        if variable in local or not value:
            continue
        if _DEBUG_VARIABLE.fullmatch(variable) and value in _SWITCHED_OFF:
            found[variable] = _SWITCHED_OFF[value]
        elif _MODE_VARIABLE.fullmatch(variable) and _DEVELOPMENT.search(value):
            mode = "Production" if value[0].isupper() else "production"
            found[variable] = override.escape(_DEVELOPMENT.sub(mode, value))
    return found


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
        if not _DEVELOPMENT_COMMAND.search(kinds.get_command(service))
    ]
    for name in unexplained:
        values = {
            "mode": "replicated-job",
            "restart_policy": {"condition": "none"},
        }
        adaptation.entries += _suggest(("services", name, "deploy"), values, _ONE_OFF)
    if unexplained:
        adaptation.warnings.append(
            f"Swarm restarts {', '.join(unexplained)} after every exit, and the deployment "
            "then fails. If a service is meant to exit, enable its lines in the override file."
        )
