"""Set up Azure and GitHub for the workflow, or run one of its steps."""

import functools
import os
import pathlib
import sys
from collections.abc import Iterator

from azure_swarm import operate, setup
from azure_swarm.compose import conversion, env_sources, file_trees, pulumi_files
from azure_swarm.operate import clouds, projects, settings_files
from azure_swarm.operate.ci import access, states, steps, submodules
from azure_swarm.operate.ci import setup as ci_setup
from azure_swarm.scaffold import trial


def run(project: projects.Project, action: str, yes: bool = False) -> int:
    """Run the setup or one step of the workflow."""
    match action:
        case "setup":
            if yes:
                os.environ["PULUMI_SKIP_CONFIRMATIONS"] = "true"
            return _prepare_pulumi(project) or ci_setup.run(project)
        case "fetch-submodules":
            read = functools.partial(_read_builds, project.folder)
            submodules.fetch_needed(project.folder, read)
        case "comment":
            steps.comment(sys.stdin.buffer.read().decode(errors="replace"))
        case "allow-previews":
            access.allow_previews(
                project.name, access.find_stack_group(project, "test")
            )
        case "summarize":
            steps.summarize(sys.stdin.read())
        case "check-approval":
            steps.check_approval()
        case _:
            expected = (
                "setup, fetch-submodules, comment, allow-previews, summarize "
                "or check-approval"
            )
            raise operate.OptionError("ACTION", expected, action)
    return 0


def _read_builds(
    folder: pathlib.Path, tree: file_trees.Tree
) -> Iterator[conversion.Build]:
    """Read the applications of test and prod without a passphrase, and yield their builds."""
    if not settings_files.runs_our_program(folder):
        raise operate.ToolError("The project has a program of its own.")
    for stack in states.STACKS:
        settings = trial.read_settings(folder, stack)
        stored = env_sources.StoredFiles(
            settings.get(env_sources.SETTING), folder, tree
        )
        applications = pulumi_files.group_applications(settings["applications"])
        for name, paths in applications.items():
            files = [folder / path for path in paths]
            yield from trial.read(name, files, settings, stored).model.builds.values()


def _prepare_pulumi(project: projects.Project) -> int:
    """Install Pulumi if it is missing, select Azure, and return an exit code."""
    azure = clouds.Azure(project)
    azure.require_backend()
    os.environ.update(azure.make_environment(os.environ))
    os.chdir(project.folder)
    return setup.provide(["toolchain"])
