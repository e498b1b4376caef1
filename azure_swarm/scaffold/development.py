"""Finds the debug settings, development servers and seed commands that would reach production."""

import re
from collections.abc import Iterator

from azure_swarm import compose
from azure_swarm.components.swarm import untracked_files
from azure_swarm.compose import dockerfiles
from azure_swarm.scaffold import kinds, override, trial

_SWITCHED_OFF = {"1": "0", "true": "false", "True": "False", "on": "off", "yes": "no"}
_DEBUG_VARIABLE = re.compile(r"(\w+_)?DEBUG")
_MODE_VARIABLE = re.compile(r"\w*(ENV|ENVIRONMENT|PROFILES_ACTIVE|SETTINGS_MODULE)")
_DEVELOPMENT = re.compile(
    r"(?i)(?<![a-z])(development|develop|dev|local|debug)(?![a-z])"
)
COMMAND = re.compile(
    r"runserver|--reload|nodemon|ts-node-dev|(npm run|yarn|pnpm)( run)? (start:)?dev|ng serve"
    r"|(next|nuxt|fastapi) dev|\bvite\b(?! build)|webpack-dev-server|bin/dev|artisan serve"
    r"|flask run|dotnet watch|spring-boot:run|bootRun|--inspect|debugpy|rdbg|jdwp"
    r"|sleep infinity|tail -f /dev/null"
)
_RESETTING_COMMAND = re.compile(
    r"loaddata|db[: ]seed|--seed|run seed|migrate[: ](fresh|refresh|reset)|db:(reset|drop)"
    r"|manage.py flush|--force-reset"
)
_RAILS = re.compile(r"\b(rails s(erver)?|puma)\b")
_PRODUCTION_STAGE = re.compile(r"(?im)^\s*FROM\s.*\sAS\s+(prod(?:uction)?|release)\s*$")


def plan(application: trial.Application) -> override.Adaptation:
    """Return warnings about development settings, and suggestions that replace them."""
    project = application.project
    adaptation = override.Adaptation()
    in_development = []
    resetting = []
    for name, service in project.services.items():
        build = dockerfiles.find_build(project, name)
        stage = dockerfiles.read_stage(build) if build else dockerfiles.Stage()
        command = kinds.get_command(service) or stage.command
        variables = _choose_production_values(project, name, stage, command)
        reason = (
            "These values turn off development mode. The application may need more."
        )
        adaptation.entries += override.suggest(
            ("services", name, "environment"), variables, reason
        )

        signs = [*variables, *_find_first(COMMAND, command)]
        if build:
            signs += filter(_DEVELOPMENT.search, (build.target, build.dockerfile))
        if signs:
            in_development.append(f"{name} ({', '.join(signs)})")
        if signs and build and "build" in service:
            adaptation.entries += _suggest_stage(name, build)
        resetting += [
            f"{name} ({text})" for text in _find_first(_RESETTING_COMMAND, command)
        ]

    if in_development:
        adaptation.warnings.append(
            "Development settings can expose secrets, or keep a service from starting. Change "
            f"them in the override file before you deploy to Azure: {'; '.join(in_development)}."
        )
    if resetting:
        adaptation.warnings.append(
            "These commands seed or reset a database in each release, which can overwrite "
            f"data. Replace them in the override file: {'; '.join(resetting)}."
        )
    return adaptation


def _find_first(pattern: re.Pattern[str], text: str) -> list[str]:
    match = pattern.search(text)
    return [match[0]] if match else []


def _suggest_stage(name: str, build: compose.Build) -> Iterator[override.Entry]:
    stages = _PRODUCTION_STAGE.findall(dockerfiles.read_text(build))
    if stages and build.target not in stages and not build.dockerfile_inline:
        reason = "The Dockerfile has a stage for production. It may need another command or port."
        yield from override.suggest(
            ("services", name, "build"), {"target": stages[0]}, reason
        )


def _choose_production_values(
    project: compose.Project, name: str, stage: dockerfiles.Stage, command: str
) -> dict[str, str]:
    """Return a production value for each variable of a service that selects development."""
    values = {**stage.variables, **project.services[name].get("environment", {})}
    if _RAILS.search(command) and "RACK_ENV" not in values:
        values.setdefault("RAILS_ENV", "development")
    for use in project.env_uses:
        # Azure does not get the values of untracked files.
        if (
            use.service in ("", name)
            and use.exists
            and not untracked_files.is_tracked(use.file)
        ):
            values |= dict.fromkeys(use.list_supplied(), "")

    found = {}
    for variable, value in values.items():
        replacement = _replace(variable, value) if value else value
        if replacement != value:
            found[variable] = override.escape(replacement)
    return found


def _replace(variable: str, value: str) -> str:
    """Return the production value of a variable, which for most variables is their value."""
    if _DEBUG_VARIABLE.fullmatch(variable):
        return _SWITCHED_OFF.get(value, value)
    if _MODE_VARIABLE.fullmatch(variable):
        return _DEVELOPMENT.sub(
            "Production" if value[0].isupper() else "production", value
        )
    # ASP.NET Core does not start if it serves HTTPS without the developer's certificate.
    if variable == "ASPNETCORE_URLS":
        return re.sub("https://[^;]*;?", "", value).strip(";")
    return "" if variable == "ASPNETCORE_HTTPS_PORTS" else value
