"""Finds the files that a Dockerfile puts at a volume's path, and whether they are code."""

import contextlib
import functools
import glob
import pathlib
from collections.abc import Iterable

from azure_swarm import compose
from azure_swarm.components.registry import build_context
from azure_swarm.components.swarm.releases import build_sources
from azure_swarm.compose import dockerfiles, local_folders
from azure_swarm.engine_api import Service

_Path = pathlib.PurePosixPath
_EXECUTABLE_HEADERS = (b"#!", b"\x7fELF")


class VolumeFiles:
    """The files of a service's built image at a container path, without deeper mounts."""

    def __init__(
        self, model: compose.StackSpec, service: str, path: str, mounted: Iterable[str]
    ) -> None:
        self._path = _Path(path)
        self._inner = [one for one in map(_Path, mounted) if self._path in one.parents]
        self._build = model.builds[model.built_by.get(service, service)]
        self._is_job = Service(model.services[service]).is_job
        self._context = self._build.context.resolve()
        self._dockerfile = self._context / self._build.dockerfile
        self._stage = dockerfiles.read_stage(self._build)
        root = _Path(model.image_volumes.workdirs.get(self._stage.base, "/"))
        workdir = Service(model.services[service]).container.get("Dir")
        self._has_workdir = self._contains(root / (workdir or self._stage.workdir))
        self._copies = tuple(
            dockerfiles.Copy(source, root / target)
            for source, target in self._stage.copies
        )
        self._artifacts = [
            one for one in self._stage.artifacts if self._contains(root / one.target)
        ]
        # The root folder usually receives a single program.
        folders = {root / one.target for one in self._stage.artifacts} - {_Path("/")}
        self._is_in_artifact = any(map(self._path.is_relative_to, folders))

        copies = dockerfiles.follow(self._copies, self._path, self._path)
        self._sources = self._expand(
            one.source for one in copies if self._contains(one.target)
        )
        self._skipped = self._list_skipped(model)
        self.names = build_context.list_files(
            self._context, self._dockerfile, self._skipped, self._sources
        )
        """The files of the build context that are copied to this path."""
        self._outputs = list(filter(self._is_output, self._artifacts))

    @functools.cached_property
    def is_code(self) -> bool:
        """True if the path has the whole build context, a code file or another stage's output."""
        if "." in self._sources or self._outputs:
            return True
        files = [self._context / name for name in self.names]
        if not any(self._contains(one.target) for one in self._copies):
            # In a subfolder of the application, such a page only prevents a directory listing.
            files = [
                file for file in files if file.name not in ("index.html", "index.php")
            ]
        # Elsewhere, an SQL file may be the seed of a database in the same folder.
        is_migration = self._is_job or "migrat" in self._path.name
        has_sql = any(file.suffix == ".sql" for file in files)
        return (is_migration and has_sql) or any(map(_is_code, files))

    @property
    def may_be_generated(self) -> bool:
        """True if a command may put code here, such as compiled assets, which no hash covers."""
        if self._has_workdir or self._artifacts or self._is_in_artifact:
            return True
        is_in_copy = any(self._path.is_relative_to(one.target) for one in self._copies)
        return is_in_copy and bool(self._stage.commands or self._stage.artifacts)

    def hash(self) -> str:
        """Hash the files that are copied to this path, and the inputs of those that are built."""
        paths = self._sources.union(
            *(self._expand(one.inputs) for one in self._outputs)
        )
        arguments = [repr(sorted(self._build.args.items()))] if self._outputs else []
        return build_context.hash_context(
            self._context, arguments, self._dockerfile, self._skipped, only=paths
        )

    def _is_output(self, artifact: dockerfiles.Artifact) -> bool:
        """False for files of the build context, and for an empty folder beside other artifacts."""
        if artifact.is_bare_folder and len(self._stage.artifacts) > 1:
            return False
        originals = self._expand(artifact.originals)
        return not any(build_context.is_within(name, originals) for name in self.names)

    def _list_skipped(self, model: compose.StackSpec) -> set[str]:
        """List the deployment's own files, the files in deeper mounts, and untracked files.

        Untracked files differ between machines, so they count only if a `COPY` names them.
        """
        settings = [*model.files, self._dockerfile]
        skipped = build_sources.list_settings(self._context, settings)
        patterns = {one.source for one in self._copies}
        for artifact in self._stage.artifacts:
            patterns = (patterns - artifact.originals) | artifact.inputs
        named = self._expand(patterns)
        for name in build_context.list_untracked(self._context, self._dockerfile):
            if not any(_Path(source).is_relative_to(name) for source in named):
                skipped.add(name)
        for path in self._inner:
            copies = dockerfiles.follow(self._copies, path, path)
            skipped |= self._expand(one.source for one in copies)
        return skipped

    def _contains(self, path: _Path) -> bool:
        is_covered = any(map(path.is_relative_to, self._inner))
        return path.is_relative_to(self._path) and not is_covered

    def _expand(self, patterns: Iterable[_Path]) -> set[str]:
        """Return the paths in the build context that match these patterns."""
        context = self._context
        return {
            name
            for pattern in patterns
            for name in glob.glob(str(pattern), root_dir=context, include_hidden=True)
        }


def _is_code(file: pathlib.Path) -> bool:
    """True for a program, a script, a web page or a style sheet."""
    if local_folders.has_code_suffix(file):
        return True
    # Hashing the build context reports an unreadable file.
    with contextlib.suppress(OSError), file.open("rb") as stream:
        return stream.read(4).startswith(_EXECUTABLE_HEADERS)
    return False
