"""Reports the notices about compose files in a preview."""

import pathlib
import shlex

import pulumi

from azure_swarm import compose
from azure_swarm.components import notes, stack_hints
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.compose import env_sources


def report(model: compose.StackSpec, application: pulumi.Resource) -> None:
    """Log each warning, and one message for all harmless notices if they have changed."""
    listed = 0
    lines = []
    for notice in model.warnings:
        if not notice.is_harmless:
            pulumi.warn(str(notice), application)
        elif notice.is_preview_only or not model.check_command:
            lines.append(str(notice))
        else:
            listed += 1

    if listed:
        count = "1 harmless note" if listed == 1 else f"{listed} harmless notes"
        summary = (
            f"The compose files have {count}. For details, run: {model.check_command}"
        )
        lines.insert(0, summary)
    if lines:
        notes.report_once("\n".join(lines), application)


def make_check_command(project: compose.Project) -> str:
    """Return the `compose check` command that reads an application as this deployment does.

    Return an empty string if the application uses secrets of a sandbox. The command reads
    only the stack's file, and a sandbox stores its secrets elsewhere.
    """
    commands = stack_hints.make()
    given = project.given
    # Reading the values of the variables would mark all of them as used.
    secret_variables = secret_values.make_environment(given.environment).outputs
    has_secrets = secret_variables or given.secrets or given.stored.contents
    if has_secrets and commands.cloud == "sandbox":
        return ""

    files = dict.fromkeys(document.file for document in project.named_files)
    words = [*map(env_sources.show, files), "--as-deployed", "--stack", project.stack]

    settings = pathlib.Path(f"Pulumi.{commands.stack}.yaml")
    if (given.environment or has_secrets) and settings.is_file():
        words += ["--variables", env_sources.show(settings)]
    if given.allow_outside:
        words.append("--allow-outside")
    return f"{commands.program} compose check {shlex.join(words)}"
