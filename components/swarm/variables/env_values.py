"""The messages about env files that are ignored or missing."""

import contextlib
import pathlib

import pulumi

from azure_swarm import compose, user_files
from azure_swarm.components import stack_hints
from azure_swarm.compose import env_sources


def report_unread(project: compose.Project) -> None:
    """Report local env files that are ignored because the stack stores a different copy."""
    stored = project.options.stored
    for file in sorted(project.env_files):
        if file not in stored or stored.is_encrypted:
            continue
        with contextlib.suppress(OSError):
            if user_files.read(file) != stored.read(file):
                pulumi.info(
                    f"The local {env_sources.show(file)} is not read, because the stack "
                    f"stores its own. '{stack_hints.make().env('set', 'NAME')}' changes an entry."
                )


def advise_on_missing(file: pathlib.Path) -> str:
    """Return the sentence that says how to supply a missing env file."""
    commands = stack_hints.make()
    path = env_sources.show(file)
    if commands.cloud == "sandbox":
        return f"Create {path}, or copy it from a machine that has it."
    # A missing .env is no error in a first deployment, so it would go unnoticed.
    reminder = (
        ""
        if file.name == ".env"
        else " If you use a .env file, the stack needs that too."
    )
    return (
        f"On a machine that has {path}, run '{commands.env('import', path)}', and "
        f"commit Pulumi.{commands.stack}.yaml.{reminder}"
    )
