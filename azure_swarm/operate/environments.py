"""Runs a project's program against mocks, with the settings that Pulumi would pass."""

import contextlib
from collections.abc import Mapping
from typing import Any

from azure_swarm import hints, operate, testing
from azure_swarm.operate import projects, settings_files
from azure_swarm.stacks import settings


def dry_run(
    project: projects.Project,
    stack: str,
    changes: Mapping[str, Any] | None = None,
) -> testing.Deployment:
    """Run the program of a stack. Raise a `ToolError`, or the program's own error."""
    stacks = project.list_stacks()
    if stacks and stack not in stacks:
        raise operate.ToolError(
            f"{hints.current().option('STACK')} must be one of {', '.join(stacks)}, "
            f"which have a Pulumi.<stack>.yaml; got '{stack}'."
        )

    if (project.folder / "__main__.py").exists():
        config = testing.make_config(
            settings_files.read(stack, project.folder), changes
        )
        deployed = testing.deploy(project.folder, stack=stack, settings=config)
        # Only Pulumi can look into the components of the package for other languages.
        tokens = {resource.token for resource in deployed.resources}
        if not any(token.startswith("azure-swarm:index:") for token in tokens):
            return deployed
    raise operate.ToolError(
        "Only a __main__.py that imports azure_swarm runs without Pulumi, and project "
        f"{project.name} has none: see its resources with "
        f"'{hints.current().make('preview')}'."
    )


def load_settings(
    project: projects.Project,
    stack: str,
    changes: Mapping[str, Any] | None = None,
) -> settings.Settings:
    """Read the settings of a stack. Raise a `ToolError` or a `SettingError`."""
    loaded: list[settings.Settings] = []
    config = testing.make_config(
        settings_files.read_all(stack, project.folder), changes
    )
    with contextlib.chdir(project.folder):
        testing.deploy(
            lambda: loaded.append(settings.load()),
            project=project.name,
            stack=stack,
            settings=config,
        )
    return loaded[0]
