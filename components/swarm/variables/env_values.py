"""How a stack's variables and env files combine, and the advice about missing files."""

import contextlib
import pathlib

import pulumi

from azure_swarm import compose, defaults, user_files, wording
from azure_swarm.components import stack_hints
from azure_swarm.compose import env_files, env_sources


def apply_variables(project: compose.Project, rules: defaults.Defaults) -> None:
    """Let the stack's variables override each `env_file`; in older projects, warn."""
    variables = project.given.environment
    if rules.overrides_env_files:
        env_files.override(project, variables)
        return
    for use, name in env_files.list_conflicts(project, variables):
        # A secret variable is a placeholder here, and may have the entry's value.
        if project.outputs.get(name) != use.values[name]:
            reason = (
                f"takes {name} from {use.file.name}, and ignores variables.{name}; "
                f"set {wording.spell(defaults.SETTING)} to 2 to use the stack's value"
            )
            project.warn(("services", use.service, "env_file"), reason)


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
