"""Loads the files of a stack: `.env`, `include`, `extends`, profiles, several files.

One reader knows every key and form. `choose_dialect` says in which dialect a file is
read: the words of the file decide, never what a dialect refuses.
"""

import dataclasses
import pathlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import user_files
from azure_swarm.compose import (
    documents,
    env_files,
    errors,
    interpolation,
    merging,
    model,
    normalization,
    readers,
    schema,
    sections,
)

_Sections = dict[str, model.Section]
_Chain = tuple[tuple[str, str], ...]
_LONGEST_CHAIN = 100
# Entries of lists and mappings that services may inherit, all together.
_MAXIMUM_INHERITED = 200_000


def load(
    files: Sequence[pathlib.Path],
    stack: str,
    *,
    environment: Mapping[str, str],
    dialect: model.Dialect | None = None,
    strict: bool = False,
    allow_outside: bool = False,
    profiles: Iterable[str] = (),
) -> model.Project:
    """Load compose files, later ones merged over earlier ones.

    Relative paths start at the first file's directory.

    Variables come from `environment`. In the spec dialect, a `.env` file beside the
    first file adds others. Without a `dialect`, the files decide. With `strict`, a key
    without effect is an error. With `allow_outside`, paths may leave the project's
    directory. `profiles` lists the active ones.

    Raise a `ComposeError` if a file is refused.
    """
    options = model.Options(environment, strict, allow_outside, frozenset(profiles))
    read = read_files(files)
    chosen, reading = (dialect, "") if dialect else choose_dialect(read)
    project = load_documents(read, stack, options, chosen)
    project.reading = reading
    return project


def read_files(files: Sequence[pathlib.Path]) -> list[documents.Document]:
    """Read the documents of one or more files. Raise a `ComposeError` if a file cannot be read."""
    if not files:
        raise errors.ComposeError(
            "", "At least one compose file must be given; got none."
        )
    return [document for file in files for document in documents.read_file(file)]


def load_documents(
    files: list[documents.Document],
    stack: str,
    options: model.Options,
    dialect: model.Dialect,
) -> model.Project:
    """Load files that were already read."""
    if dialect is model.Dialect.STACK:
        # Docker reads the first document of each file alone.
        files = [file for file in files if file.index == 0]
    directory = files[0].file.absolute().parent
    environment = dict(options.environment)
    if dialect is model.Dialect.SPEC:
        environment = _add_variables([directory / ".env"], environment) | {
            "COMPOSE_PROJECT_NAME": stack
        }
    loader = _Loader(
        stack, dialect, directory, dataclasses.replace(options, environment=environment)
    )
    merged = loader.load_files(files, directory, environment, ())
    project = model.Project(
        stack, dialect, directory, loader.options, [*loader.documents, *files], **merged
    )
    for notice in loader.notices:
        # A file may have more than the service that others extend.
        if (notice.file, notice.service) in loader.used:
            project.add(notice)
    normalization.normalize(project)
    return project


def choose_dialect(files: list[documents.Document]) -> tuple[model.Dialect, str]:
    """Return the dialect that files were written for, and a sentence with the reason.

    Only `docker stack deploy` ever needed a version. But with keys or tags that it does
    not have, or with images to build, a file is for Docker Compose.
    """
    place = str(files[0].file)
    version = str(files[0].value.get("version"))
    if not version.startswith("3"):
        reason = "it has no version 3"
    elif path := next(_find_new(files), None):
        reason = f"docker stack deploy does not support {errors.dotted(path)}"
    else:
        return (
            model.Dialect.STACK,
            f"{place}: read as docker stack deploy reads it, since it has version {version}.",
        )
    return (
        model.Dialect.SPEC,
        f"{place}: read as docker compose reads it, since {reason}.",
    )


def _find_new(files: list[documents.Document]) -> Iterator[errors.Path]:
    """Find what `docker stack deploy` does not have."""
    for file in files:
        yield from file.replaced
        yield from (
            path for path, *_ in readers.find_keys(schema.FILE, file.value, _is_new)
        )


def _is_new(key: readers.Key) -> bool:
    return key.new or key is schema.SERVICE.keys["build"]


def _add_variables(
    files: list[pathlib.Path], environment: Mapping[str, str]
) -> dict[str, str]:
    variables: dict[str, str] = {}
    for file in filter(user_files.is_file, files):
        env_files.read_dotenv(file, variables, environment)
    return variables | dict(environment)


class _Loader:
    """Loads the files of one project, and the files that they include and extend."""

    def __init__(
        self,
        stack: str,
        dialect: model.Dialect,
        root: pathlib.Path,
        options: model.Options,
    ) -> None:
        self.options = options
        self.documents: list[documents.Document] = []
        self.notices: list[model.Notice] = []
        self._stack = stack
        self._dialect = dialect
        self._root = root
        self._inherited = 0
        # The file and name of each service that the project has or inherits from, and
        # each merged file with "".
        self.used: set[tuple[str, str]] = set()

    def load_files(
        self,
        files: list[documents.Document],
        directory: pathlib.Path,
        environment: Mapping[str, str],
        chain: _Chain,
    ) -> _Sections:
        """Load files that are merged with each other.

        `chain` has the inclusions that led to them.
        """
        merged: _Sections = {}
        self.used |= {(str(document.file), "") for document in files}
        for document in files:
            source = self._interpolate(document, directory, environment)
            read = self._read(source)
            for index, entry in enumerate(
                schema.INCLUDES(source.value.get("include") or [])
            ):
                read = self._merge(
                    document,
                    self._include(source, ("include", index), entry, chain),
                    read,
                )
            services = read.get("services", {})
            extended = {
                name: self._extend(source, services, name, ()) for name in services
            }
            merged = self._merge(document, merged, {**read, "services": extended})
        for service in merged["services"].values():
            if "build" in service:
                service["build"] = {"context": str(directory)} | service["build"]
        for volume in merged.get("volumes", {}).values():
            sections.locate_device(directory, volume, self.options)
        return merged

    def _merge(
        self, document: documents.Document, base: _Sections, over: _Sections
    ) -> _Sections:
        """Merge the sections of a document over others. Its tags say what it replaces."""
        for path in document.replaced:
            base = _remove(base, path)
        merged = dict(base)
        for section, entries in over.items():
            merged[section] = known = {**base.get(section, {})}
            for name, entry in entries.items():
                if (
                    name in known
                    and section == "services"
                    and self._dialect is model.Dialect.STACK
                ):
                    for key, reason in merging.find_losses(known[name], entry).items():
                        line = document.line_of((section, name))
                        self.notices.append(
                            model.Notice(str(document.file), line, name, key, reason)
                        )
                known[name] = merging.merge_entry(
                    section, known.get(name, {}), entry, self._dialect
                )
        return merged

    def _interpolate(
        self,
        document: documents.Document,
        directory: pathlib.Path,
        environment: Mapping[str, str],
    ) -> sections.SourceFile:
        is_stack = self._dialect is model.Dialect.STACK

        def replace(path: errors.Path, text: str) -> str:
            def add_notice(name: str) -> None:
                reason = f"uses the variable {name}, which is not set"
                self.notices.append(
                    model.Notice.at(
                        str(document.file), document.line_of(path), path, reason
                    )
                )

            on_unset = (lambda name: None) if is_stack else add_notice
            try:
                return interpolation.replace_variables(
                    text, environment, on_unset, is_stack
                )
            except errors.Refusal as refusal:
                raise errors.KeyRefused(
                    document.file, refusal.text, document.line_of(path), path
                ) from refusal

        value = interpolation.interpolate(document.value, replace)
        return sections.SourceFile(document, value, directory, self._root, environment)

    def _read(self, source: sections.SourceFile) -> _Sections:
        self.notices.extend(sections.find_ignored(source, self._dialect))
        if source.value.get("name", self._stack) != self._stack:
            file = str(source.document.file)
            line = source.document.line_of(("name",))
            reason = f"has no effect: the stack is called {self._stack}"
            self.notices.append(model.Notice.at(file, line, ("name",), reason))
        return sections.read(source, self._dialect, self.options)

    def _extend(
        self,
        source: sections.SourceFile,
        services: model.Section,
        name: str,
        chain: _Chain,
    ) -> dict[str, Any]:
        """Return a service with everything it inherits.

        The service it extends may extend another one.
        """
        link = (str(source.document.file), name)
        self.used.add(link)
        service = {
            key: value for key, value in services[name].items() if key != "extends"
        }
        if "extends" not in services[name]:
            return service
        path: errors.Path = ("services", name, "extends")
        if link in chain:
            raise source.refuse(errors.Refusal("must not form a cycle.", path))
        if len(chain) >= _LONGEST_CHAIN:
            raise source.refuse(
                errors.Refusal(
                    f"must not lead through more than {_LONGEST_CHAIN} services.", path
                )
            )
        extends = services[name]["extends"]
        base_source = source
        if "file" in extends:
            read = self._open(source, (*path, "file"), extends["file"])
            holding = [
                document
                for document in read
                if document.holds(("services", extends["service"]))
            ]
            document = [*read[:1], *holding][-1]
            base_source = self._interpolate(
                document, document.file.parent, source.environment
            )
            services = self._read(base_source).get("services", {})
        if extends["service"] not in services:
            text = f"must name a service; {errors.show(extends['service'])} is not one."
            raise source.refuse(errors.Refusal(text, path))
        base = self._extend(base_source, services, extends["service"], (*chain, link))
        over: _Sections = {"services": {name: service}}
        merged = self._merge(source.document, {"services": {name: base}}, over)[
            "services"
        ][name]
        self._inherited += sum(
            len(value) for value in merged.values() if isinstance(value, dict | list)
        )
        if self._inherited > _MAXIMUM_INHERITED:
            text = (
                "must not bring what services inherit to more than "
                f"{_MAXIMUM_INHERITED} entries."
            )
            raise source.refuse(errors.Refusal(text, path))
        return merged

    def _include(
        self,
        source: sections.SourceFile,
        path: errors.Path,
        entry: dict[str, Any],
        chain: _Chain,
    ) -> _Sections:
        """Return the sections of included files."""
        if not entry["path"]:
            raise source.refuse(
                errors.Refusal("must name a file; got an empty list.", (*path, "path"))
            )
        files = [
            document
            for file in entry["path"]
            for document in self._open(source, path, file)
        ]
        link = (str(source.document.file), str(files[0].file))
        if link in chain:
            raise source.refuse(errors.Refusal("must not form a cycle.", path))
        if len(chain) >= _LONGEST_CHAIN:
            raise source.refuse(
                errors.Refusal(
                    f"must not lead through more than {_LONGEST_CHAIN} files.", path
                )
            )
        directory = files[0].file.parent
        if "project_directory" in entry:
            directory = self._locate(
                source, (*path, "project_directory"), entry["project_directory"]
            )
        variables = [
            self._locate_file(source, (*path, "env_file"), file)
            for file in entry.get("env_file", [])
        ]
        environment = _add_variables(
            variables or [directory / ".env"], source.environment
        )
        return self.load_files(files, directory, environment, (*chain, link))

    def _open(
        self, source: sections.SourceFile, path: errors.Path, file: str
    ) -> list[documents.Document]:
        located = self._locate_file(source, path, file)
        known = [document for document in self.documents if document.file == located]
        if not known:
            known = documents.read_file(located)
            self.documents = [*known, *self.documents]
        return known

    def _locate_file(
        self, source: sections.SourceFile, path: errors.Path, file: str
    ) -> pathlib.Path:
        located = self._locate(source, path, file)
        if not user_files.is_file(located):
            raise source.refuse(
                errors.Refusal(f"must name a file; {file} does not exist.", path)
            )
        return located

    def _locate(
        self, source: sections.SourceFile, path: errors.Path, file: str
    ) -> pathlib.Path:
        try:
            return sections.locate(source, file, self.options)
        except errors.Refusal as refusal:
            raise source.refuse(errors.Refusal(refusal.text, path)) from refusal


def _remove(value: Any, path: errors.Path) -> Any:
    """Return a copy of a value without the one at a path, if there is one."""
    if not path or not isinstance(value, dict) or path[0] not in value:
        return value
    if len(path) > 1:
        return value | {path[0]: _remove(value[path[0]], path[1:])}
    return {key: item for key, item in value.items() if key != path[0]}
