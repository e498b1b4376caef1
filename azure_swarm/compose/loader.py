"""Loads the files of a stack: `.env`, `include`, `extends`, profiles, several files.

One reader knows every key and form. `choose_dialect` says in which dialect a file is
read: the words of the file decide, never what a dialect refuses.
"""

import collections
import dataclasses
import functools
import os
import pathlib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm.compose import (
    characters,
    documents,
    engine_rules,
    env_files,
    env_sources,
    errors,
    interpolation,
    merging,
    model,
    normalization,
    overrides,
    readers,
    schema,
    secret_texts,
    sections,
)

PROJECT_NAME = "COMPOSE_PROJECT_NAME"

_Sections = dict[str, model.Section]
_Chain = tuple[tuple[str, str], ...]
_Reader = Callable[[pathlib.Path], list[documents.Document]]
_LONGEST_CHAIN = 100
_MOST_INCLUDES = 1000
# Entries of lists and mappings that services may inherit, all together.
_MAXIMUM_INHERITED = 200_000
# The names of the files to which Docker Compose adds an override file by itself.
_DEFAULT_FILE = re.compile(r"(docker-)?compose\.ya?ml")
_OVERRIDE_FILES = (
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
)


def load(
    files: Sequence[pathlib.Path],
    stack: str,
    *,
    environment: Mapping[str, str],
    dialect: model.Dialect | None = None,
    strict: bool = False,
    allow_outside: bool = False,
    profiles: Iterable[str] = (),
    secrets: Mapping[str, Any] | None = None,
    stored: env_sources.StoredFiles | None = None,
    replicas: Mapping[str, int] | None = None,
) -> model.Project:
    """Load compose files, later ones merged over earlier ones.

    Relative paths start at the first file's directory.

    Variables come from `environment`, or else from a `.env` file beside the first file.
    Without a `dialect`, the files decide. With `strict`, a key without effect is an
    error. With `allow_outside`, paths may leave the project's directory. `profiles`
    lists the active ones; without any, the variable `COMPOSE_PROFILES` does.
    `secrets`, `stored` and `replicas` are as in `Options`.

    Raise a `ComposeError` if a file is refused.
    """
    active = frozenset(profiles)
    options = model.Options(
        environment,
        strict,
        allow_outside,
        active,
        secrets or {},
        stored=stored or env_sources.StoredFiles(),
        replicas=replicas or {},
    )
    read = read_files(files, _make_reader(options))
    reading = ""
    if dialect is None:
        dialect, reading = choose_dialect(read)
    project = load_documents(read, stack, options, dialect)
    project.reading = reading
    if isinstance(environment, interpolation.Variables):
        project.outputs.update(environment.outputs)
    return project


def read_files(
    files: Sequence[pathlib.Path], read_file: _Reader = documents.read_file
) -> list[documents.Document]:
    """Read the documents of one or more files.

    Raise a `ComposeError` if a file cannot be read.
    """
    if not files:
        sentence = "At least one compose file must be given; got none."
        raise errors.ComposeError("", sentence)
    return [document for file in files for document in read_file(file)]


def _make_reader(options: model.Options) -> _Reader:
    return functools.partial(documents.read_file, read=options.stored.tree.read)


def load_documents(
    files: list[documents.Document],
    stack: str,
    options: model.Options,
    dialect: model.Dialect,
    read_file: _Reader | None = None,
) -> model.Project:
    """Load files that were already read. `read_file` reads those that they name."""
    if dialect is model.Dialect.STACK:
        # Docker reads the first document of each file alone.
        files = [file for file in files if file.index == 0]

    directory = _find_directory(files[0].file)
    read_file = read_file or _make_reader(options)
    return _Loader(stack, dialect, directory, options, read_file).load_project(files)


def _find_directory(file: pathlib.Path) -> pathlib.Path:
    """Return the absolute directory of a file, without `..`.

    Links keep their names, except before a `..`, which leaves the link's target.
    """
    directory = pathlib.Path()
    for part in file.absolute().parent.parts:
        directory = directory.resolve().parent if part == ".." else directory / part
    return directory


def choose_dialect(files: list[documents.Document]) -> tuple[model.Dialect, str]:
    """Return the dialect that files were written for, and why if that may surprise.

    Only `docker stack deploy` ever needed a version. But a file is for Docker Compose
    if it builds images, or has keys or tags that `docker stack deploy` does not know.
    """
    first = files[0]
    version = str(first.value.get("version"))
    if not version.startswith("3"):
        return model.Dialect.SPEC, ""
    path = next(_find_new(files), None)
    if path is None:
        return model.Dialect.STACK, ""

    reading = (
        f"{first.file}: read as docker compose reads it, "
        f"since docker stack deploy does not support {errors.dotted(path)}."
    )
    return model.Dialect.SPEC, reading


def _find_new(files: list[documents.Document]) -> Iterator[errors.Path]:
    """Find the keys and tags that `docker stack deploy` does not support."""
    build = schema.SERVICE.keys["build"]
    for file in files:
        yield from file.replaced
        found = readers.find_keys(
            schema.FILE,
            file.value,
            lambda key: key.new or key is build,
        )
        yield from (path for path, _, _ in found)


def _find_unread(project: model.Project, first: pathlib.Path) -> model.Notice | None:
    """Return the notice about files that Docker Compose would merge with the first."""
    directory = project.directory
    environment = project.options.environment
    if listed := environment.get("COMPOSE_FILE"):
        names = listed.split(environment.get("COMPOSE_PATH_SEPARATOR") or ":")
        key = "COMPOSE_FILE"
        problem = "has no effect"
        # No message shows the value of a variable.
        example = "FIRST, SECOND"
    elif _DEFAULT_FILE.fullmatch(first.name):
        found = (name for name in _OVERRIDE_FILES if os.path.isfile(directory / name))
        key = next(found, "")
        if not key:
            return None
        names = [first.name, key]
        problem = "is not read"
        example = ", ".join(names)
    else:
        return None

    merged = {os.path.abspath(directory / name) for name in names}
    read = {os.path.abspath(document.file) for document in project.files}
    if os.path.abspath(first) not in merged or merged <= read:
        return None
    advice = f"to merge files, deploy a file with include: [{{path: [{example}]}}]"
    reason = f"{problem}; {advice}"
    return model.Notice(str(first), 1, "", key, reason, is_harmless=True)


class _Loader:
    """Loads the files of one project, and the files that they include and extend."""

    def __init__(
        self,
        stack: str,
        dialect: model.Dialect,
        root: pathlib.Path,
        options: model.Options,
        read_file: _Reader,
    ) -> None:
        self._read_file = read_file
        self._options = options
        self._given = options.environment
        # The variables of each `.env`, and the warnings about them.
        self._dotenvs: list[tuple[interpolation.Variables, list[model.Notice]]] = []
        # The warnings about files with variables.
        self._env_notices: list[model.Notice] = []
        self._env_uses: list[env_sources.Use] = []
        self._documents: list[documents.Document] = []
        self._notices: list[model.Notice] = []
        self._removals: list[overrides.Removal] = []
        self._stack = stack
        self._dialect = dialect
        self._root = root
        self._inherited = 0
        self._includes = 0
        # By the file and name of a service, the project's services that are it or inherit
        # from it. Each merged file is also listed, with the name "" for both.
        self._users: dict[tuple[str, str], set[str]] = collections.defaultdict(set)

    def load_project(self, files: list[documents.Document]) -> model.Project:
        """Load the files that the caller has named."""
        is_spec = self._dialect is model.Dialect.SPEC
        given = self._options
        built_in = interpolation.Variables({PROJECT_NAME: self._stack})
        environment = self._given
        if not given.reads_project_name:
            environment = interpolation.chain(built_in, environment)
        environment = self._add_variables([self._root / ".env"], environment)
        if is_spec:
            environment = interpolation.chain(built_in, environment)
        self._options = dataclasses.replace(self._options, environment=environment)

        merged = self._load_files(files, self._root, environment, ())
        project = model.Project(
            self._stack,
            self._dialect,
            self._root,
            self._options,
            [*self._documents, *files],
            **merged,
        )
        project.given = given
        project.named_files = files
        if unread := _find_unread(project, files[0].file):
            project.add(unread)
        normalization.give_secrets(project)
        normalization.apply_profiles(project)
        active = {"", *project.services}
        for notice in self._notices:
            # Files also have services that are inactive, or that nobody extends.
            users = self._users[notice.file, notice.service] & active
            if notice.key == "shm_size":
                users = {
                    name
                    for name in users
                    if engine_rules.needs_shared_memory(project.services.get(name, {}))
                }
            if users and not overrides.is_replaced(notice, files):
                project.add(notice)
        normalization.normalize(project)
        overrides.warn_of_lost_data(project, self._removals)
        overrides.warn_of_outdated_entries(project)
        if is_spec:
            self._read_env_files(project.services, project.refuse)

        for name, service in project.services.items():
            own = service.get("environment", {})
            # Some files list dozens of optional names, so they share one warning.
            unset = ", ".join(key for key, value in own.items() if value is None)
            if unset and not given.stored.is_encrypted:
                reason = f"passes on variables that are not set: {unset}"
                project.warn(
                    ("services", name, "environment"), reason, is_harmless=True
                )
        for variables, notices in self._dotenvs:
            # A `.env` may also serve other programs, or be a literal `env_file`.
            keys = {"", *variables.used}
            self._env_notices += [notice for notice in notices if notice.key in keys]
        for notice in self._env_notices:
            project.add(notice)
        project.uses_own_name = bool(built_in.used)
        project.env_uses = self._env_uses
        project.env_files = {
            use.file for use in self._env_uses if use.exists or use.service
        }
        project.env_uses += env_files.list_mounted(project)
        return project

    def _add_variables(
        self,
        files: list[pathlib.Path],
        environment: Mapping[str, str],
    ) -> Mapping[str, str]:
        """Return the variables of the files that exist, overridden by `environment`."""
        variables = interpolation.Variables()
        stored = self._options.stored
        for file in files:
            use = env_sources.Use(file, stored.exists(file))
            use.requested = variables.requested
            self._env_uses.append(use)
            if not use.exists:
                continue
            earlier = dict(variables.data)
            try:
                content = stored.read(file)
                notices = env_files.read_dotenv(file, variables, environment, content)
            except errors.FileError as error:
                if self._dialect is model.Dialect.SPEC:
                    raise
                # `docker stack deploy` runs a stack whatever its `.env` has.
                mistake = error.text.removesuffix(".")
                reason = f"{mistake}; the rest of the file sets no variables"
                notices = [model.Notice(error.file, error.line, "", "", reason)]
            self._dotenvs.append((variables, notices))
            use.values = dict(variables.data.items() - earlier.items())
        # An entry that only other entries refer to does not reach the compose files.
        variables.requested.clear()
        return interpolation.chain(environment, variables)

    def _read_env_files(
        self,
        services: model.Section,
        refuse: Callable[[errors.Path, str, errors.Missing], errors.KeyRefused],
    ) -> None:
        """Give services the variables of their `env_file`."""
        for name, service in services.items():
            try:
                uses, notices = env_files.resolve(
                    name,
                    service,
                    self._options,
                    self._dialect,
                )
            except errors.Refusal as refusal:
                path = ("services", name, *refusal.path)
                raise refuse(path, refusal.text, refusal.missing) from refusal
            self._env_uses += uses
            self._env_notices += notices
            is_supplied = any(PROJECT_NAME in use.list_supplied() for use in uses)
            if is_supplied and not self._options.reads_project_name:
                own_name = self._options.environment[PROJECT_NAME]
                service["environment"][PROJECT_NAME] = own_name

            if self._dialect is model.Dialect.STACK:
                # As with Docker, an empty variable takes the caller's value.
                variables = service.get("environment", {})
                for variable, value in variables.items():
                    if value == "":
                        variables[variable] = self._given.get(variable, "")

    def _load_files(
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
        for document in files:
            self._users[str(document.file), ""].add("")
            source = self._interpolate(document, directory, environment)
            read = self._read(source)
            includes = schema.INCLUDES(source.value.get("include") or [])
            for index, entry in enumerate(includes):
                included = self._include(source, ("include", index), entry, chain)
                read = self._merge_files(document, included, read)

            services = read.get("services", {})
            extended = {
                name: self._extend(source, services, name, ()) for name in services
            }
            merged = self._merge_files(document, merged, {**read, "services": extended})

        for service in merged["services"].values():
            if "build" in service:
                service["build"] = {"context": str(directory)} | service["build"]
        for volume in merged.get("volumes", {}).values():
            sections.locate_device(directory, volume, self._options)
        return merged

    def _merge_files(
        self,
        document: documents.Document,
        base: _Sections,
        over: _Sections,
    ) -> _Sections:
        """Merge a document over other files, and record the mounts that it removes."""
        self._removals += overrides.list_removals(document, base.get("services", {}))
        return self._merge(document, base, over)

    def _merge(
        self,
        document: documents.Document,
        base: _Sections,
        over: _Sections,
    ) -> _Sections:
        """Merge a document's sections over others. Its tags say what it replaces."""
        for path in document.replaced:
            base = _remove(base, path)

        is_stack = self._dialect is model.Dialect.STACK
        merged = dict(base)
        for section, entries in over.items():
            known = dict(base.get(section, {}))
            for name, entry in entries.items():
                earlier = known.get(name, {})
                if is_stack and section == "services" and name in known:
                    losses = merging.find_losses(earlier, entry)
                    for key, reason in losses.items():
                        file = str(document.file)
                        line = document.line_of((section, name))
                        self._notices.append(
                            model.Notice(file, line, name, key, reason)
                        )
                known[name] = merging.merge_entry(
                    section,
                    earlier,
                    entry,
                    self._dialect,
                )
            merged[section] = known
        return merged

    def _interpolate(
        self,
        document: documents.Document,
        directory: pathlib.Path,
        environment: Mapping[str, str],
    ) -> sections.SourceFile:
        """Replace the variables of a document."""
        is_stack = self._dialect is model.Dialect.STACK

        def replace(path: errors.Path, text: str) -> str:
            def on_unset(name: str) -> None:
                if not self._options.stored.is_encrypted:
                    reason = interpolation.describe_unset(name)
                    self._warn(document, path, reason, unset_variable=name)

            try:
                replaced = interpolation.replace_variables(
                    interpolation.mark_project_folder(path, text, environment),
                    environment,
                    on_unset,
                    literal=is_stack,
                )
                return _keep_secret(path, text, replaced)
            except errors.Refusal as refusal:
                line = document.line_of(path)
                raise errors.KeyRefused(
                    document.file,
                    refusal.text,
                    line,
                    path,
                    refusal.missing,
                ) from refusal

        value = interpolation.interpolate(document.value, replace)
        return sections.SourceFile(document, value, directory, self._root, environment)

    def _read(self, source: sections.SourceFile) -> _Sections:
        """Return the sections of a file, and note what is not as it seems."""
        document = source.document
        for path, character in document.list_pasted():
            self._warn(document, path, characters.explain_pasted(character))
        self._notices.extend(sections.find_ignored(source, self._dialect))
        if source.value.get("name", self._stack) != self._stack:
            reason = f"has no effect: the stack is called {self._stack}"
            self._warn(document, ("name",), reason, is_harmless=True)

        read = sections.read(source, self._dialect, self._options)
        sections.record_places(document, read.get("services", {}))
        if self._dialect is model.Dialect.STACK:
            # Docker reads the env files before it merges services.
            self._read_env_files(read.get("services", {}), source.refuse)
        return read

    def _warn(
        self,
        document: documents.Document,
        path: errors.Path,
        reason: str,
        is_harmless: bool = False,
        unset_variable: str = "",
    ) -> None:
        file = str(document.file)
        line = document.line_of(path)
        notice = model.Notice.at(
            file,
            line,
            path,
            reason,
            is_harmless=is_harmless,
            unset_variable=unset_variable,
        )
        self._notices.append(notice)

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
        _, heir = chain[0] if chain else link
        self._users[link].add(heir)
        service = dict(services[name])
        if "extends" not in service:
            return service
        extends = service.pop("extends")

        path: errors.Path = ("services", name, "extends")
        if link in chain:
            raise source.refuse(path, "must not form a cycle.")
        if len(chain) >= _LONGEST_CHAIN:
            text = f"must not lead through more than {_LONGEST_CHAIN} services."
            raise source.refuse(path, text)

        base_source = source
        if "file" in extends:
            # Take the file's last document that has the service, or else its first.
            opened = self._open(source, (*path, "file"), extends["file"])
            base_path = ("services", extends["service"])
            holding = [document for document in opened if document.holds(base_path)]
            document = holding[-1] if holding else opened[0]
            directory = document.file.parent
            base_source = self._interpolate(document, directory, source.environment)
            services = self._read(base_source).get("services", {})

        base_name = extends["service"]
        if base_name not in services:
            text = f"must name a service; {errors.show(base_name)} is not one."
            raise source.refuse(path, text)

        base = self._extend(base_source, services, base_name, (*chain, link))
        merged = self._merge(
            source.document,
            {"services": {name: base}},
            {"services": {name: service}},
        )
        service = merged["services"][name]

        self._inherited += sum(
            len(value) for value in service.values() if isinstance(value, dict | list)
        )
        if self._inherited > _MAXIMUM_INHERITED:
            text = (
                f"must not make services inherit more than {_MAXIMUM_INHERITED} entries in "
                "total."
            )
            raise source.refuse(path, text)
        return service

    def _include(
        self,
        source: sections.SourceFile,
        path: errors.Path,
        entry: dict[str, Any],
        chain: _Chain,
    ) -> _Sections:
        """Return the sections of included files."""
        if not entry["path"]:
            raise source.refuse((*path, "path"), "must name a file; got an empty list.")
        files = []
        for file in entry["path"]:
            files += self._open(source, path, file)

        link = (str(source.document.file), str(files[0].file))
        if link in chain:
            raise source.refuse(path, "must not form a cycle.")
        if len(chain) >= _LONGEST_CHAIN:
            text = f"must not lead through more than {_LONGEST_CHAIN} files."
            raise source.refuse(path, text)
        self._includes += 1
        if self._includes > _MOST_INCLUDES:
            text = f"must not be followed more than {_MOST_INCLUDES} times in total."
            raise source.refuse(path, text)

        directory = files[0].file.parent
        if "project_directory" in entry:
            directory = self._locate(
                source,
                (*path, "project_directory"),
                entry["project_directory"],
            )
        named = [
            self._locate_env_file(source, (*path, "env_file"), file)
            for file in entry.get("env_file", [])
        ]
        dotenvs = named or [directory / ".env"]
        environment = self._add_variables(dotenvs, source.environment)
        return self._load_files(files, directory, environment, (*chain, link))

    def _open(
        self,
        source: sections.SourceFile,
        path: errors.Path,
        file: str,
    ) -> list[documents.Document]:
        """Return the documents of the file that the key at `path` names; read it once."""
        located = self._locate_file(source, path, file)
        known = [document for document in self._documents if document.file == located]
        if not known:
            known = self._read_file(located)
            self._documents = [*known, *self._documents]
        return known

    def _locate_file(
        self,
        source: sections.SourceFile,
        path: errors.Path,
        file: str,
    ) -> pathlib.Path:
        located = self._locate(source, path, file)
        if not self._options.stored.tree.is_file(located):
            raise source.refuse(path, f"must name a file; {file} does not exist.")
        return located

    def _locate_env_file(
        self,
        source: sections.SourceFile,
        path: errors.Path,
        file: str,
    ) -> pathlib.Path:
        located = self._locate(source, path, file)
        exists = self._options.stored.exists(located)
        if not exists and not env_files.is_excused(located, self._given):
            text = f"must name a file; {file} does not exist."
            raise source.refuse(path, text, ("env_file", str(located)))
        return located

    def _locate(
        self,
        source: sections.SourceFile,
        path: errors.Path,
        file: str,
    ) -> pathlib.Path:
        try:
            return sections.locate(source, file, self._options)
        except errors.Refusal as refusal:
            raise source.refuse(path, refusal.text) from refusal


def _keep_secret(path: errors.Path, written: str, text: str) -> str:
    """Return the value of a key: a secret text only where it may be a password.

    Raise a `Refusal` for a placeholder in a value that a preview must know.
    """
    if not isinstance(text, secret_texts.SecretText):
        return text
    names = secret_texts.list_placeholders(text)
    if names and not secret_texts.takes_placeholders(path, text):
        raise errors.Refusal(secret_texts.describe_misplaced(names[0]))
    if not names and not secret_texts.holds_passwords(path):
        return str(text)
    text.written = written
    return text


def _remove(value: Any, path: errors.Path) -> Any:
    """Return a copy of a value without the one at a path, if there is one."""
    if not path or not isinstance(value, dict) or path[0] not in value:
        return value
    key, *rest = path
    copy = dict(value)
    if rest:
        copy[key] = _remove(value[key], path[1:])
    else:
        del copy[key]
    return copy
