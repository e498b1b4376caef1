"""Runs a project against mocks, with stand-ins for missing secrets and variables."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
from collections.abc import Iterator, Mapping
from typing import Any
from unittest import mock

from azure_swarm import compose, pulumi_files, testing
from azure_swarm.components.swarm import secret_values
from azure_swarm.compose import env_files, errors, secret_texts

# How refusals name what is missing.
_VARIABLE = re.compile(r"variables? '?(\w+)[\w, ']* (?:is|are) not set")
_SECRET = re.compile(r"encrypted setting secrets\.(\S+)\.$")
# What a variable may have to be: a port, a number or a tag; a path; a duration; a switch.
_STAND_INS = ("{}", "/stand-in-{}", "9s", "true")


@dataclasses.dataclass
class Application:
    """A compose file, and the stand-ins with which it was read."""

    project: compose.Project
    model: compose.StackSpec
    variables: dict[str, str]
    secrets: dict[str, str]
    passwords: list[str]
    """The variables with stand-ins that may be passwords."""


@contextlib.contextmanager
def excuse_env_files() -> Iterator[set[str]]:
    """Let each `env_file` be absent, as in a new clone; collect the paths of those that are.

    No setting can stand in for one.
    """
    absent = set()
    resolve = env_files.resolve

    def resolve_present(service: dict[str, Any], *arguments: Any) -> Any:
        for entry in service.get("env_file", []):
            if entry.get("required", True) and not os.path.exists(entry["path"]):
                entry["required"] = False
                absent.add(entry["path"])
        return resolve(service, *arguments)

    with mock.patch.object(env_files, "resolve", resolve_present):
        yield absent


def read(name: str, file: pathlib.Path, settings: Mapping[str, Any]) -> Application:
    """Read a compose file with a stack's settings. Raise a `ComposeError`."""
    variables: dict[str, str] = {}
    secrets: dict[str, str] = {}
    # For each key that lacked a variable, the variable and the stand-ins left to try.
    untried: dict[errors.Path, tuple[str, list[str]]] = {}
    while True:
        given = {**settings.get("variables", {}), **variables}
        try:
            project = compose.load(
                [file],
                name,
                environment=secret_values.make_environment(given),
                allow_outside=settings.get("composeAllowOutside") in (True, "true"),
                secrets={**settings.get("secrets", {}), **secrets},
            )
            compose.attach_local_files(project)
            model = compose.convert(project)
            break
        except compose.ComposeError as error:
            secret = _SECRET.search(error.text)
            if secret and secret[1] not in secrets:
                secrets[secret[1]] = "stand-in"
                continue
            unset = _VARIABLE.search(error.text)
            if unset and unset[1] not in given:
                # Each gets another number, since two services cannot share a port.
                forms = [form.format(len(variables) + 1) for form in _STAND_INS]
                # Too little memory is refused later, under another key.
                untried[error.path] = (
                    unset[1],
                    ["512m"] if "mem" in error.key else forms,
                )
            variable, forms = untried.get(error.path, ("", []))
            if not forms:
                raise
            variables[variable] = forms.pop(0)

    passwords = [
        variable
        for path, (variable, _) in untried.items()
        if secret_texts.holds_passwords(path) or path[0] == "secrets"
    ]
    return Application(project, model, variables, secrets, passwords)


def read_settings(folder: pathlib.Path, stack: str) -> dict[str, Any]:
    """Return what the files of a project set for a stack, if that has a file yet."""
    description = pulumi_files.read(folder / "Pulumi.yaml")
    settings = pulumi_files.list_declared(description)
    file = folder / f"Pulumi.{stack}.yaml"
    sections = pulumi_files.read(file) if file.exists() else None
    for key, value in ((sections or {}).get("config") or {}).items():
        settings[key.removeprefix(f"{description['name']}:")] = value
    for key in ("applications", "variables", "secrets"):
        # `pulumi config set` writes JSON as text.
        with contextlib.suppress(KeyError, TypeError, ValueError):
            settings[key] = json.loads(settings[key])
    return {
        key: pulumi_files.decrypt(value)
        for key, value in settings.items()
        if value is not None
    }


def make_stand_ins(folder: pathlib.Path, settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings `variables` and `secrets`, with stand-ins for what is missing."""
    variables = dict(settings.get("variables", {}))
    secrets = dict(settings.get("secrets", {}))
    for entry in settings["applications"]:
        name, _, file = entry.partition("=")
        application = read(name, folder / file, settings)
        variables |= application.variables
        secrets |= application.secrets
    return {"variables": variables, "secrets": secrets}


def deploy(folder: pathlib.Path, stack: str) -> testing.Deployment:
    """Run the program in a folder with the settings of a stack."""
    with excuse_env_files():
        stand_ins = make_stand_ins(folder, read_settings(folder, stack))
        return testing.deploy_stack(folder, stack, stand_ins)
