"""Finds the files that a Dockerfile puts at a volume's path, and whether they are code."""

import glob
import pathlib
from collections.abc import Iterable, Iterator

from azure_swarm import compose
from azure_swarm.components.registry import build_context
from azure_swarm.components.swarm import build_sources
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import Service, databases

_Path = pathlib.PurePosixPath


class VolumeFiles:
    """The files of a service's built image at a container path, without deeper mounts."""

    def __init__(
        self, model: compose.StackSpec, service: str, path: str, mounted: Iterable[str]
    ) -> None:
        self._model = model
        self._path = _Path(path)
        self._inner = [one for one in map(_Path, mounted) if self._path in one.parents]
        self._container = Service(model.services[service]).container
        self._build = model.builds[model.built_by.get(service, service)]
        self._stage = dockerfiles.read_stage(self._build)
        root = _Path(model.image_volumes.workdirs.get(self._stage.base, "/"))
        self._workdir = root / (self._container.get("Dir") or self._stage.workdir)
        self._copies = _make_absolute(self._stage.copies, root)
        self._artifacts = _make_absolute(self._stage.artifacts, root)
        self._compiled = [one for one in self._artifacts if self._contains(one.target)]
        copied = dockerfiles.follow(self._copies, self._path, self._path)
        visible = [one for one in copied if self._contains(one.target)]
        self.sources = self._expand([*visible, *self._compiled])
        """The paths of the build context that are copied or compiled to this path."""
        self.has_workdir = self._contains(self._workdir)

    @property
    def is_code(self) -> bool:
        """True if the application is at this path, or the Dockerfile shows it nowhere else."""
        if not self.sources or databases.is_database_image(self._stage.base):
            return False
        contexts = [copy.target for copy in self._copies if not copy.source.parts]
        programs = list(self._list_programs())
        places = [*contexts, *programs]
        if any(map(self._contains, places)):
            return True
        artifacts = [copy.target for copy in self._artifacts]
        # A compiled program may use its data folder as the working directory.
        if self.has_workdir and set(programs).isdisjoint(artifacts):
            return True
        places += artifacts
        for _, target in self._copies:
            if self._workdir in (target, target.parent):
                places.append(target)
        return all(map(self._contains, places))

    def hash(self) -> str:
        """Hash the source code of these files.

        Untracked files differ between machines, so they count only if a `COPY` names them.
        """
        context = self._build.context.resolve()
        dockerfile = context / self._build.dockerfile
        skipped = build_sources.list_settings(context, [*self._model.files, dockerfile])
        for name in build_context.list_untracked(context, dockerfile):
            if not any(_Path(source).is_relative_to(name) for source in self.sources):
                skipped.add(name)
        for path in self._inner:
            skipped |= self._expand(dockerfiles.follow(self._copies, path, path))
        arguments = [repr(sorted(self._build.args.items()))] if self._compiled else []
        return build_context.hash_context(
            context, arguments, dockerfile, skipped, only=self.sources
        )

    def _list_programs(self) -> Iterator[_Path]:
        """List the first copied path that the entrypoint names, and that of the command."""
        targets = {copy.target for copy in (*self._copies, *self._artifacts)}
        for keyword, field in (("ENTRYPOINT", "Command"), ("CMD", "Args")):
            override = " ".join(self._container.get(field) or ())
            text = override or self._stage.launchers.get(keyword, "")
            for word in dockerfiles.split_command(text):
                path = self._workdir / word
                # The volume itself is an argument, as in `--data /data`.
                is_file = "/" in word and path != self._path
                if is_file and any(map(path.is_relative_to, targets)):
                    yield path
                    break

    def _contains(self, path: _Path) -> bool:
        is_covered = any(map(path.is_relative_to, self._inner))
        return path.is_relative_to(self._path) and not is_covered

    def _expand(self, copies: Iterable[dockerfiles.Copy]) -> set[str]:
        """Return the paths in the build context that match the sources of these copies."""
        context = self._build.context
        return {
            name
            for source, _ in copies
            for name in glob.glob(str(source), root_dir=context, include_hidden=True)
        }


def _make_absolute(
    copies: Iterable[dockerfiles.Copy], root: _Path
) -> tuple[dockerfiles.Copy, ...]:
    return tuple(dockerfiles.Copy(source, root / target) for source, target in copies)
