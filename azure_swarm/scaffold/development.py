"""Finds the debug settings, development servers and seed commands that would reach production."""

import re
from collections.abc import Iterator

from azure_swarm import compose, lookups
from azure_swarm.compose import debug_settings, dockerfiles
from azure_swarm.scaffold import images, kinds

_COMMAND = re.compile(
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


def list_warnings(project: compose.Project) -> Iterator[str]:
    """Warn of development settings, and of commands that reset a database."""
    in_development = []
    resetting = []
    for name, service in project.services.items():
        build = dockerfiles.find_build(project, name)
        stage = images.read_stage(project, name)
        command = kinds.get_command(service) or stage.command
        variables = _list_variables(project, name, stage, command)
        signs = [*variables, *_find_first(_COMMAND, command)]
        if build:
            signs += filter(
                debug_settings.DEVELOPMENT.search, (build.target, build.dockerfile)
            )
        if signs:
            in_development.append(f"{name} ({', '.join(signs)})")
        resetting += [
            f"{name} ({text})" for text in _find_first(_RESETTING_COMMAND, command)
        ]

    if in_development:
        yield (
            "Development settings can expose secrets, or keep a service from starting. Change "
            f"them in the override file before you deploy to Azure: {'; '.join(in_development)}."
        )
    if resetting:
        yield (
            "These commands seed or reset a database in each release, which can overwrite "
            f"data. Replace them in the override file: {'; '.join(resetting)}."
        )


def _find_first(pattern: re.Pattern[str], text: str) -> list[str]:
    match = pattern.search(text)
    return [match[0]] if match else []


def _list_variables(
    project: compose.Project, name: str, stage: dockerfiles.Stage, command: str
) -> Iterator[str]:
    """List the environment variables of a service that select development."""
    values = {**stage.variables, **project.services[name].get("environment", {})}
    if _RAILS.search(command) and "RACK_ENV" not in values:
        values.setdefault("RAILS_ENV", "development")
    for use in project.env_uses:
        # The remedy for an untracked file is another value in the stack, so `review` warns.
        if use.service in ("", name) and not lookups.is_tracked(use.file):
            values |= dict.fromkeys(use.list_supplied(), "")

    yield from debug_settings.choose_replacements(values)
    # ASP.NET Core does not start if it serves HTTPS without the developer's certificate.
    if "https://" in (values.get("ASPNETCORE_URLS") or ""):
        yield "HTTPS in ASPNETCORE_URLS"
    if values.get("ASPNETCORE_HTTPS_PORTS"):
        yield "ASPNETCORE_HTTPS_PORTS"
