"""Finds the files that a Dockerfile puts at a volume's path, and whether they are code."""

import contextlib
import glob
import pathlib
import re
from collections.abc import Iterable

from azure_swarm import compose
from azure_swarm.components.registry import build_context
from azure_swarm.components.swarm import build_sources
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import Service

_Path = pathlib.PurePosixPath
_CODE_SUFFIX = re.compile(
    r"\.(py|rb|php|pl|lua|r|sh|exs?|go|rs|[cm]?[jt]sx?|vue|wasm|[jw]ar|class|dll"
    r"|html?|s?css|erb|ejs|twig|jsp)",
    re.IGNORECASE,
)
_EXECUTABLE_HEADERS = (b"#!", b"\x7fELF")


class VolumeFiles:
    """The files of a service's built image at a container path, without deeper mounts."""

    def __init__(
        self, model: compose.StackSpec, service: str, path: str, mounted: Iterable[str]
    ) -> None:
        self._path = _Path(path)
        self._inner = [one for one in map(_Path, mounted) if self._path in one.parents]
        self._build = model.builds[model.built_by.get(service, service)]
        self._context = self._build.context.resolve()
        self._dockerfile = self._context / self._build.dockerfile
        self._stage = dockerfiles.read_stage(self._build)
        root = _Path(model.image_volumes.workdirs.get(self._stage.base, "/"))
        workdir = Service(model.services[service]).container.get("Dir")
        self._has_workdir = self._contains(root / (workdir or self._stage.workdir))
        self._copies = _make_absolute(self._stage.copies, root)
        artifacts = _make_absolute(self._stage.artifacts, root)
        self._compiled = [one for one in artifacts if self._contains(one.target)]

        self._sources = self._find_sources(self._path)
        self._skipped = self._list_skipped(model)
        self.names = build_context.list_files(
            self._context, self._dockerfile, self._skipped, self._sources
        )
        """The files of the build context that are copied to this path."""
        self._code = {name for name in self.names if _is_code(self._context / name)}

    @property
    def is_code(self) -> bool:
        """True if the path has the whole build context, a code file or another stage's output."""
        has_output = any(map(self._is_output, {one.target for one in self._compiled}))
        return "." in self._sources or bool(self._code) or has_output

    @property
    def may_be_generated(self) -> bool:
        """True if a command may put code here, such as compiled assets, which no hash covers."""
        runs_commands = bool(self._stage.commands or self._stage.artifacts)
        is_in_copy = any(self._path.is_relative_to(one.target) for one in self._copies)
        return self._has_workdir or (runs_commands and is_in_copy)

    def hash(self) -> str:
        """Hash the source of the code at this path, or the seed files if there is no code."""
        paths = self._sources
        arguments = []
        if self._compiled and self.is_code:
            paths = paths | self._expand(self._compiled)
            arguments = [repr(sorted(self._build.args.items()))]
        elif self._code and not self._has_workdir and "." not in paths:
            # A data folder may have an index.html beside its seed files.
            paths = self._code
        return build_context.hash_context(
            self._context, arguments, self._dockerfile, self._skipped, only=paths
        )

    def _is_output(self, target: _Path) -> bool:
        """True if no file of the build context explains what a `COPY --from` brings."""
        sources = self._find_sources(target)
        return not any(build_context.is_within(name, sources) for name in self.names)

    def _list_skipped(self, model: compose.StackSpec) -> set[str]:
        """List the deployment's own files, the files in deeper mounts, and untracked files.

        Untracked files differ between machines, so they count only if a `COPY` names them.
        """
        settings = [*model.files, self._dockerfile]
        skipped = build_sources.list_settings(self._context, settings)
        named = self._expand(self._copies)
        for name in build_context.list_untracked(self._context, self._dockerfile):
            if not any(_Path(source).is_relative_to(name) for source in named):
                skipped.add(name)
        for path in self._inner:
            skipped |= self._expand(dockerfiles.follow(self._copies, path, path))
        return skipped

    def _find_sources(self, path: _Path) -> set[str]:
        """Return the paths in the build context that are copied to a path in the volume."""
        copies = dockerfiles.follow(self._copies, path, path)
        return self._expand(one for one in copies if self._contains(one.target))

    def _contains(self, path: _Path) -> bool:
        is_covered = any(map(path.is_relative_to, self._inner))
        return path.is_relative_to(self._path) and not is_covered

    def _expand(self, copies: Iterable[dockerfiles.Copy]) -> set[str]:
        """Return the paths in the build context that match the sources of these copies."""
        context = self._context
        return {
            name
            for source, _ in copies
            for name in glob.glob(str(source), root_dir=context, include_hidden=True)
        }


def _is_code(file: pathlib.Path) -> bool:
    """True for a program, a script, a web page or a style sheet."""
    if _CODE_SUFFIX.fullmatch(file.suffix):
        return True
    # Hashing the build context reports an unreadable file.
    with contextlib.suppress(OSError), file.open("rb") as stream:
        return stream.read(4).startswith(_EXECUTABLE_HEADERS)
    return False


def _make_absolute(
    copies: Iterable[dockerfiles.Copy], root: _Path
) -> tuple[dockerfiles.Copy, ...]:
    return tuple(dockerfiles.Copy(source, root / target) for source, target in copies)
