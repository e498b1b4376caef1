"""Finds the files that a service's image is built from, and those that this machine is missing.

A service stays rolled back until the source code among these files changes.
"""

import functools
import os
import pathlib
from collections.abc import Sequence

import pulumi

from azure_swarm import compose
from azure_swarm.components import inputs, stack_hints
from azure_swarm.components.registry import (
    build_context,
    build_secrets,
    container_image,
)
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.compose import (
    build_outputs,
    build_reads,
    dockerignore,
    local_folders,
    secret_texts,
)
from azure_swarm.releases import record

_SHOWN_PATHS = 3


class BuildSources:
    """The files of one service's build on this machine."""

    def __init__(self, model: compose.StackSpec, service: str) -> None:
        self._model = model
        self._build = model.builds[service]
        self._context = self._build.context.resolve()
        self._dockerfile = self._context / self._build.dockerfile
        self._reads = build_reads.find(self._build)
        has_triggers = model.image_volumes.has_triggers
        self._has_triggers = any(map(has_triggers.get, self._reads.bases))
        # A mere doubt does not justify a refusal.
        self._copied = {"."} if self._has_triggers else self._reads.paths
        self.hashed_paths: set[str] | None = None
        """The paths that decide whether the image is built again; None for all of them."""
        # The release record does not have our own images, so a new hash would restart them.
        if model.name not in record.BUILT_IN:
            self.hashed_paths = self._reads.list_relevant(has_triggers)

    @functools.cached_property
    def _untracked(self) -> list[str]:
        return build_context.list_untracked(self._context, self._dockerfile)

    def make_args(
        self, registry: container_image.Registry, repository: str
    ) -> container_image.ContainerImageArgs:
        """Return the arguments of a `ContainerImage` that builds these files."""
        build = self._build
        return {
            "registry": registry,
            "repository": repository,
            "context": str(build.context),
            "dockerfile": build.dockerfile,
            "dockerfile_inline": build.dockerfile_inline,
            "build_args": build.args,
            "target": build.target,
            "options": build.options,
        }

    def declare(
        self,
        name: str,
        args: container_image.ContainerImageArgs,
        opts: pulumi.ResourceOptions,
    ) -> container_image.ContainerImage:
        """Declare a build whose `source` has the hashes of its files and of its source code alone.

        Untracked files, compose files and stack files are not source code: they change in
        deployments that do not fix a bad release. Without such files, there is only one hash. On
        Azure, warn about untracked files, which make the image depend on this machine.
        """
        skipped = {*self._untracked, *list_settings(self._context, self._model.files)}
        secrets = {
            key: build_secrets.Secret(secret.variable, self._reveal(secret.value))
            for key, secret in self._build.secrets.items()
        }
        image = container_image.ContainerImage(
            name,
            args,
            opts,
            not_source=skipped,
            reads=self.hashed_paths,
            reads_build_output=self._reads_build_output(),
            secrets=secrets,
        )
        if stack_hints.is_deploying_to_azure():
            self._warn_of_untracked(image)
        return image

    def _reveal(self, value: str) -> pulumi.Input[str]:
        """Return a secret's value, or the output that its placeholder stands for."""
        if secret_texts.list_placeholders(value):
            filled: pulumi.Output[str] = secret_values.hide(value, self._model.outputs)
            return filled
        return value

    def list_folders(self) -> list[str]:
        """List the untracked folders that the image may need, from the project's folder."""
        return [os.path.relpath(self._context / name) for name in self._needed]

    @functools.cached_property
    def _needed(self) -> list[str]:
        """The folders whose files the build reads and a clone does not have."""
        read = list(filter(self._is_read, self._untracked))
        kept = build_context.list_placeholder_folders(self._context) if read else set()
        parents = kept & set(map(os.path.dirname, read))
        others = {name for name in read if os.path.dirname(name) not in parents}
        return sorted(filter(self._has_content, parents | others))

    def _has_content(self, name: str) -> bool:
        """True if the builder gets files from a folder, other than caches and the like."""
        folder = self._context / name
        if not folder.is_dir() or build_outputs.is_disposable(folder):
            return False
        files = build_context.list_files(self._context, self._dockerfile, (), [name])
        return folder.is_symlink() or any(
            build_outputs.is_content(file.removeprefix(f"{name}/")) for file in files
        )

    def _reads_build_output(self) -> bool:
        """True if the build reads untracked files that seem to be compiled, such as a JAR."""
        paths = [
            path for path in self._reads.paths if not build_outputs.has_packages(path)
        ]
        is_named = any(build_context.is_within(path, self._untracked) for path in paths)
        return is_named or any(
            not (build_outputs.has_packages(name) or self._may_create(name))
            for name in self._needed
        )

    def _is_read(self, name: str) -> bool:
        return build_context.overlaps(name, self._copied)

    def _may_create(self, name: str) -> bool:
        return self._has_triggers or build_outputs.may_create(self._reads, name)

    def _warn_of_untracked(self, image: pulumi.Resource) -> None:
        title = image.pulumi_resource_name
        essential = [name for name in self._needed if not self._may_create(name)]
        if essential:
            pulumi.warn(
                f"The image of '{title}' contains {_join(essential)}, which git does not track "
                "and no RUN step creates. Another machine, such as a CI runner, cannot release "
                "this image without it. If the application needs it, create it in a RUN step, "
                "or add it to git. Otherwise, exclude it in .dockerignore.",
                image,
            )
        hashed = {"."} if self.hashed_paths is None else self.hashed_paths
        others = [
            name
            for name in self._untracked
            if not build_context.is_within(name, essential)
            and build_context.overlaps(name, hashed)
        ]
        if others:
            pulumi.warn(
                f"The build context of '{title}' contains files that git does not track: "
                f"{_join(others)}. Another machine builds a different image, which restarts the "
                "service. Add the files to git, or exclude them in .dockerignore.",
                image,
            )

    def require_complete(self, service: str, former: Sequence[str]) -> None:
        """Raise a `ComponentError` if the image would be incomplete, and warn if it may be.

        `former` is the result of `list_folders` for the image that the service runs now.
        """
        for folder in build_reads.list_submodules(self._build, self._copied):
            if local_folders.is_unfetched(folder):
                raise inputs.ComponentError(self._explain_submodule(service, folder))

        names = [os.path.relpath(folder, self._context) for folder in former]
        missing = list(filter(self._is_missing, names))
        if not missing:
            return
        essential = [name for name in missing if not self._may_create(name)]
        start = (
            f"The running image of service '{service}' was built with "
            f"{_join(essential or missing)}, which git does not track and this machine does not "
            "have."
        )
        exclusion = self._advise_exclusion(essential or missing)
        if essential:
            raise inputs.ComponentError(
                f"{start} No RUN step creates it, so the new image would be incomplete. Create "
                f"it before 'up' or in a RUN step, or add it to git. If the application no "
                f"longer needs it, {exclusion}."
            )
        pulumi.warn(
            f"{start} Check that a RUN step creates it, or that the application does not need "
            f"it. Then {exclusion}, so that all machines build the same image."
        )

    def _is_missing(self, name: str) -> bool:
        """True if the build would read a folder, but it has no files here."""
        folder = self._context / name
        # If its tracked parent is gone too, a commit has removed that part of the application.
        is_expected = not name.startswith("../") and folder.parent.is_dir()
        return (
            is_expected
            and self._is_read(name)
            and not build_context.is_ignored(self._context, self._dockerfile, name)
            and not self._has_content(name)
        )

    def _explain_submodule(self, service: str, folder: pathlib.Path) -> str:
        submodule = local_folders.describe_unfetched(folder)
        text = f"The build of service '{service}' copies {submodule}"
        name = os.path.relpath(folder, self._context)
        if not name.startswith(("../", ".")):
            text += (
                f"\nIf the image does not need it, {self._advise_exclusion([name])}."
            )
        return text

    def _advise_exclusion(self, names: Sequence[str]) -> str:
        file = dockerignore.find_file(self._context, self._dockerfile)
        lines = ", ".join(f"'{self._make_pattern(name)}'" for name in names)
        return f"add the {'line' if len(names) == 1 else 'lines'} {lines} to {file}"

    def _make_pattern(self, name: str) -> str:
        """Return the line that excludes a folder, or only its content if it has a placeholder."""
        is_kept = name in build_context.list_placeholder_folders(self._context)
        return dockerignore.escape(name) + ("/*" if is_kept else "")


def list_settings(context: pathlib.Path, files: Sequence[pathlib.Path]) -> set[str]:
    """List the paths that the stack files and the given files have inside a build context."""
    settings = [*files, *pathlib.Path.cwd().glob("Pulumi*.yaml")]
    paths = {os.path.relpath(file.resolve(), context) for file in settings}
    return {path for path in paths if not path.startswith("../")}


def _join(paths: Sequence[str]) -> str:
    shown = ", ".join(paths[:_SHOWN_PATHS])
    if others := paths[_SHOWN_PATHS:]:
        shown += f" and {len(others)} more"
    return shown
