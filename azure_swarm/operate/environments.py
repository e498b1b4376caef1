"""Runs an environment's program against mocks, with the settings that Pulumi would pass."""

import json
from collections.abc import Mapping
from typing import Any

from azure_swarm import testing
from azure_swarm.components import inputs
from azure_swarm.operate import settings_files
from azure_swarm.stacks import platform, settings

ROOT = settings_files.ROOT
PROJECT = settings_files.PROJECT
# This repository's own environments, which have golden files. A team may add others.
STACKS = ("dev", "test", "prod")
# Only Pulumi can read the images of another stack, so a dry run builds its own. Nothing
# else in the record depends on that.
_BUILDS = {"imagesFrom": "", "imageDigests": {}}


class StackError(inputs.ComponentError):
    """There is no environment of that name."""

    def __init__(self, stack: str) -> None:
        known = ", ".join(list_stacks())
        super().__init__(
            f"STACK must be one of {known}, which have a Pulumi.<stack>.yaml; "
            f"got '{stack}'."
        )


def list_stacks() -> list[str]:
    """List the environments. Each has a file Pulumi.<stack>.yaml."""
    return sorted(
        file.name.removeprefix("Pulumi.").removesuffix(".yaml")
        for file in ROOT.glob("Pulumi.*.yaml")
    )


def make_config(
    stack: str,
    changes: Mapping[str, Any] | None = None,
) -> dict[str, str]:
    """Return a stack's config: Pulumi.yaml, then Pulumi.<stack>.yaml, then the changes.

    Raise a `StackError`, or a `ToolError` for a file that Pulumi would refuse or ignore
    in part.
    """
    if stack not in list_stacks():
        raise StackError(stack)

    in_files = settings_files.decrypt(settings_files.read_all(stack, ROOT))
    config = {**in_files, **_BUILDS, **(changes or {})}
    return {
        key: value if isinstance(value, str) else json.dumps(value)
        for key, value in config.items()
    }


def dry_run(stack: str, changes: Mapping[str, Any] | None = None) -> testing.Deployment:
    """Run the program of a stack.

    The working directory must be the project's, as compose files are relative to it.
    """
    config = make_config(stack, changes)
    return testing.deploy(
        lambda: platform.deploy(settings.load()),
        project=PROJECT,
        stack=stack,
        settings=config,
    )


def load_settings(
    stack: str,
    changes: Mapping[str, Any] | None = None,
) -> settings.Settings:
    """Read the settings of a stack. Raise a `SettingError`."""
    loaded: list[settings.Settings] = []
    config = make_config(stack, changes)
    testing.deploy(
        lambda: loaded.append(settings.load()),
        project=PROJECT,
        stack=stack,
        settings=config,
    )
    return loaded[0]
