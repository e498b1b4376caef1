"""Finds the files that affect a deployment to Azure although git does not track them.

Another clone does not have such a file, or has it with other values.
"""

import os
import pathlib
import shlex
from collections.abc import Iterator, Sequence

from azure_swarm import compose, hints, lookups, wording
from azure_swarm.components import inputs, stack_hints
from azure_swarm.compose import env_sources


def refuse(projects: Sequence[compose.Project]) -> None:
    """Raise a `ComponentError` for untracked files.

    The projects must be converted, so that mounted files are among their configs.
    """
    if problems := _explain(projects):
        raise inputs.ComponentError("\n".join(problems.values()))


def refuse_except_secrets(project: compose.Project) -> dict[str, str]:
    """Like `refuse`, but return the errors for secrets by key, because these may yet get values."""
    problems = _explain([project])
    env_files = {use.file for use in project.env_uses}
    files = {
        key: file
        for key, secret in project.secrets.items()
        if (file := pathlib.Path(secret.get("file", ""))) not in env_files
    }
    if others := [
        text for file, text in problems.items() if file not in files.values()
    ]:
        raise inputs.ComponentError("\n".join(others))
    return {key: problems[file] for key, file in files.items() if file in problems}


def _explain(projects: Sequence[compose.Project]) -> dict[pathlib.Path, str]:
    problems: dict[pathlib.Path, str] = {}
    for project in projects:
        for file, advice in _list_inputs(project):
            is_stored = file in project.options.stored or file in project.tree
            if file in problems or is_stored or lookups.is_tracked(file):
                continue
            problems[file] = (
                f"Application '{project.stack}' uses {env_sources.show(file)}, which git "
                f"does not track, so the deployment depends on this machine. {advice}"
            )
    return problems


def _list_inputs(project: compose.Project) -> Iterator[tuple[pathlib.Path, str]]:
    """List the files that affect a deployment, each with advice to show if it is untracked."""
    private = list_private(project, stack_hints.make(), env_sources.find_root())
    advice = "Store it in the stack, encrypted"
    if wording.find_own_runtime():
        advice += ", and pass that setting to your program's input (docs/programs.md)"
    for file, command in private.items():
        yield file, f"{advice}: {command}"

    # Outside git, or before the first commit, there is no commit to add files to.
    if lookups.is_tracked(project.named_files[0].file):
        for document in project.files:
            yield document.file, "Add it to git."
        for file in _list_configs(project):
            yield file, "Add it to git; if it is private, declare it under secrets."


def list_private(
    project: compose.Project,
    commands: hints.Hints,
    folder: pathlib.Path,
) -> dict[pathlib.Path, str]:
    """Return, for each env file and secret file, the command that stores it in a stack.

    The commands are for a user who works in `folder`.
    """
    files = {}
    for use in project.env_uses:
        is_active = not use.service or use.service in project.services
        if (is_active and use.list_supplied()) or use.file in _list_configs(project):
            files[use.file] = commands.env("import", os.path.relpath(use.file, folder))

    for key, secret in project.secrets.items():
        file = pathlib.Path(secret.get("file", ""))
        # A setting cannot hold a binary file, and the builder reads only files.
        is_settable = _is_text(file) and _is_mounted(project, key)
        if is_settable and file.suffix != ".example":
            setting = shlex.quote(f'secrets["{project.stack}_{key}"]')
            command = commands.pulumi(f"config set --secret --raw --path {setting}")
            path = shlex.quote(os.path.relpath(file, folder))
            files.setdefault(file, f"{command} < {path}")
    return files


def _list_configs(project: compose.Project) -> list[pathlib.Path]:
    configs = project.configs.values()
    return [pathlib.Path(config["file"]) for config in configs if "file" in config]


def _is_mounted(project: compose.Project, secret: str) -> bool:
    return any(
        entry["source"] == secret
        for service in project.services.values()
        for entry in service.get("secrets", [])
    )


def _is_text(file: pathlib.Path) -> bool:
    try:
        return "\0" not in file.read_bytes().decode()
    except OSError, UnicodeDecodeError:
        return False
