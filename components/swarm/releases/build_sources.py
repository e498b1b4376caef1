"""Hashes the source code in a build context. A service stays rolled back until it changes."""

import os
import pathlib
from collections.abc import Sequence

import pulumi

from azure_swarm.components import stack_hints
from azure_swarm.components.registry import build_context, container_image

_SHOWN_PATHS = 3


def declare(
    name: str,
    args: container_image.ContainerImageArgs,
    opts: pulumi.ResourceOptions,
    compose_files: Sequence[pathlib.Path],
) -> container_image.ContainerImage:
    """Declare a build whose `source` has the hashes of its context and of its source code alone.

    Untracked files, compose files and stack files are not source code: they change in
    deployments that do not fix a bad release. Without such files, there is only one hash. On
    Azure, warn about untracked files, which make the image depend on this machine.
    """
    context = pathlib.Path(args["context"]).resolve()
    untracked = build_context.list_untracked(context, context / args["dockerfile"])
    skipped = {*untracked, *list_settings(context, compose_files)}
    image = container_image.ContainerImage(name, args, opts, not_source=skipped)
    if untracked and stack_hints.is_deploying_to_azure():
        _warn(image, untracked)
    return image


def list_settings(context: pathlib.Path, files: Sequence[pathlib.Path]) -> set[str]:
    """List the paths that the stack files and the given files have inside a build context."""
    settings = [*files, *pathlib.Path.cwd().glob("Pulumi*.yaml")]
    paths = {os.path.relpath(file.resolve(), context) for file in settings}
    return {path for path in paths if not path.startswith("../")}


def _warn(image: pulumi.Resource, untracked: Sequence[str]) -> None:
    shown = ", ".join(untracked[:_SHOWN_PATHS])
    if others := untracked[_SHOWN_PATHS:]:
        shown += f" and {len(others)} more"
    pulumi.warn(
        f"The build context of '{image.pulumi_resource_name}' contains files that git does "
        f"not track: {shown}. Another machine builds a different image, which restarts the "
        "service. Add the files to git, or exclude them in .dockerignore.",
        image,
    )
