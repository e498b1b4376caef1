"""Store `.env` and other env files in a stack's settings, encrypted."""

import contextlib
import getpass
import json
import os
import pathlib
import re
import sys

from azure_swarm import compose, operate, user_files
from azure_swarm.compose import documents, env_editing, env_sources
from azure_swarm.operate import (
    env_settings,
    messages,
    program_values,
    settings_files,
    terminal,
)
from azure_swarm.operate.deployment import runs
from azure_swarm.operate.stacks import Stack

_NAME = re.compile(r"[\w.-]+", re.ASCII)
_Changes = dict[pathlib.Path, bytes]


def run(stack: Stack, action: str, name: str, file: str, as_json: bool) -> int:
    """Import env files, or list, set or remove their entries."""
    if action not in ("import", "list", "set", "remove"):
        raise operate.OptionError("ACTION", "import, list, set or remove", action)
    if action in ("set", "remove") and not _NAME.fullmatch(name):
        # The word may be NAME=password, so the message does not repeat it.
        raise operate.ToolError(
            f"'env {action}' needs only the name of an entry, such as DB_PASSWORD. "
            "'env set' reads the value from standard input, or asks for it."
        )
    if action != "list" and (code := runs.prepare_stack(stack)):
        return code

    try:
        files = _Files(stack)
        if action == "import":
            contents = files.plan_import(name, file)
            _connect_terminal(name)
            files.confirm_overwriting(contents)
            files.save(contents)
            files.warn_of_debug_settings(contents)
        elif action == "set":
            files.save(files.plan_set(name, file))
        elif action == "remove":
            files.save(files.plan_removal(name, file))
        names = files.list_names((file or name) if action == "list" else "")
    except compose.ComposeError as error:
        raise operate.ToolError(str(error)) from error

    if as_json:
        print(json.dumps([{"file": path, "names": names[path]} for path in names]))
    elif action == "list" and names:
        rows = [[path, entry] for path in names for entry in names[path] or ["-"]]
        print(messages.make_table(["FILE", "NAME"], rows))
    elif action == "list":
        print(f"Stack {stack.name} does not store any env file.")
    return 0


class _Files:
    """The env files that a stack stores, and those that its compose files use."""

    def __init__(self, stack: Stack) -> None:
        self._stack = stack
        self._stored = env_settings.read(stack)
        self._uses = env_settings.list_uses(stack, self._stored)
        self._used = sorted({use.file for use in self._uses})
        self._has_our_program = settings_files.runs_our_program(stack.project.folder)

    def list_names(self, path: str) -> dict[str, list[str]]:
        """List the names of the entries by file: in one stored file, or else in all."""
        files = [self._choose(path)] if path else sorted(self._stored.contents)
        return {
            env_sources.show(file): sorted(self._open(file).entries) for file in files
        }

    def plan_import(self, source: str, target: str) -> _Changes:
        """Return the contents of one local file, or else of all that are used."""
        if source and target:
            content = documents.read_bytes(self._stack.project.start / source)
            return {self._locate(target): content}
        if source or target:
            file = self._locate(source or target)
            return {file: documents.read_bytes(file)}

        for file in sorted({use.file for use in self._uses if use.service}):
            if not self._stored.exists(file):
                terminal.log(f"{env_sources.show(file)} is missing, so it is skipped.")
        files = list(filter(os.path.isfile, self._used))
        if not files:
            command = self._stack.hints.env("import", "FILE", "--file", ".env")
            raise operate.ToolError(
                "No env file of the compose files was found on this machine. To import "
                f"another file in place of .env, run '{command}'."
            )
        return {file: documents.read_bytes(file) for file in files}

    def plan_set(self, name: str, path: str) -> _Changes:
        """Ask for the value of an entry, and return the new content of its file."""
        file = self._choose(path, name)
        content = self._open(file).make_with(name, _read_value(name))
        if name in settings_files.parse(self._stack.settings["variables"]):
            terminal.log(f"The stack also sets variables.{name}, which overrides .env.")
        stack = self._stack
        passed = program_values.read(stack.project.folder, stack.name, stack.settings)
        if name in passed.variables:
            terminal.log(f"The program passes {name}, which overrides .env.")
        return {file: content}

    def plan_removal(self, name: str, path: str) -> _Changes:
        """Return the content of a file without an entry."""
        file = self._choose(path, name)
        if name not in self._open(file).entries:
            raise operate.ToolError(
                f"{env_sources.show(file)} of stack {self._stack.name} has no entry "
                f"{name}; '{self._stack.hints.env('list')}' shows the names."
            )
        return {file: self._open(file).make_without(name)}

    def confirm_overwriting(self, contents: _Changes) -> None:
        """Ask before stored entries are changed or removed. Raise a `ToolError` for a no."""
        stack = self._stack
        # In an invalid file, a part of a value can look like a name.
        env_settings.check(stack, self._stored, contents)
        lines = [
            f"{env_sources.show(file)}:{self._describe(file, content)}"
            for file, content in contents.items()
            if self._open(file).entries.items()
            - self._parse(file, content).entries.items()
        ]
        if not lines:
            return
        lines.append(f"Overwrite the values that stack {stack.name} stores?")
        # The command may print JSON on stdout.
        with (
            contextlib.redirect_stdout(sys.stderr),
            contextlib.suppress(operate.ToolError),
        ):
            if messages.confirm("\n".join(lines)):
                return
        raise operate.ToolError(
            f"Nothing was imported. '{stack.hints.env('set', 'NAME')}' sets a single entry. "
            "To replace the stored values without a question, add --yes."
        )

    def warn_of_debug_settings(self, contents: _Changes) -> None:
        """Name the debug settings in imported files."""
        for file, content in contents.items():
            if names := self._parse(file, content).list_debug_settings():
                path = env_sources.show(file)
                command = self._stack.hints.env("set", names[0], "--file", path)
                terminal.log(
                    f"Warning: {path} has debug settings, which can expose secrets: "
                    f"{', '.join(names)}. For production, change each as in '{command}'."
                )

    def save(self, contents: _Changes) -> None:
        """Store the contents that differ, and report the names of the changed entries."""
        stack = self._stack
        changes = dict(sorted(contents.items() - self._stored.contents.items()))
        if not changes:
            terminal.log(f"Stack {stack.name} already stores these values.")
            return
        lines = [
            f"Stored {env_sources.show(file)} in stack {stack.name}."
            + self._describe(file, content)
            for file, content in changes.items()
        ]
        env_settings.write(stack, self._stored, changes)
        self._stored.contents |= changes

        if not self._has_our_program:
            lines.append("Your program must pass the setting envFiles as env_files.")
        if stack.cloud.is_real:
            lines.append(f"Commit Pulumi.{stack.name}.yaml to share the change.")
        lines.append(
            f"'{stack.hints.up(KEEP_IMAGES=True)}' deploys only this change to a running stack. "
            f"'{stack.hints.up()}' may also release your checkout."
        )
        terminal.log("\n".join(lines))

    def _describe(self, file: pathlib.Path, content: bytes) -> str:
        old = self._open(file).entries
        new = self._parse(file, content).entries
        groups = {
            "Added": new.keys() - old.keys(),
            "Changed": {name for name in new if old.get(name, new[name]) != new[name]},
            "Removed": old.keys() - new.keys(),
        }
        return "".join(
            f" {verb}: {', '.join(sorted(names))}."
            for verb, names in groups.items()
            if names
        )

    def _open(self, file: pathlib.Path) -> env_editing.EnvFile:
        return self._parse(file, self._stored.contents.get(file, b""))

    def _parse(self, file: pathlib.Path, content: bytes) -> env_editing.EnvFile:
        return env_editing.EnvFile(file, content, self._uses)

    def _locate(self, path: str) -> pathlib.Path:
        """Return the env file at a path from the user's folder, or as messages show it."""
        typed = env_sources.normalize(self._stack.project.start / path)
        known = {
            env_sources.show(file): file
            for file in [*self._used, *self._stored.contents]
        }
        if typed in known.values() or not self._has_our_program:
            return typed
        if path in known and not typed.exists():
            return known[path]
        raise operate.ToolError(
            f"The file must be an env file of the compose files ({', '.join(known)}); "
            f"got '{path}'. To import another file in place of one of these, run "
            f"'{self._stack.hints.env('import', 'OTHER', '--file', 'FILE')}'."
        )

    def _choose(self, path: str, name: str = "") -> pathlib.Path:
        """Return the stored file at a path, or else the only one that a name can mean."""
        stored = sorted(self._stored.contents)
        holding = [file for file in stored if name in self._open(file).entries]
        files = [self._locate(path)] if path else holding or stored
        if len(files) > 1:
            raise operate.ToolError(
                f"Choose the file for {name} with --file: "
                f"{', '.join(map(env_sources.show, files))}."
            )
        if not files or files[0] not in stored:
            # A new file with one entry would replace all values of the local file.
            paths = [env_sources.show(file) for file in files]
            raise operate.ToolError(
                f"Stack {self._stack.name} does not store {path or 'any env file'} yet: "
                f"run '{self._stack.hints.env('import', *paths)}' first. "
                "The imported file may be empty."
            )
        return files[0]


def _connect_terminal(source: str) -> None:
    """If stdin was the source, reopen it on the terminal, so that a user can answer."""
    if source in ("/dev/stdin", "/dev/fd/0"):
        with contextlib.suppress(OSError):
            os.dup2(os.open("/dev/tty", os.O_RDONLY), 0)


def _read_value(name: str) -> str:
    """Ask for a value, or read it from standard input without the final line break."""
    if sys.stdin.isatty():
        return getpass.getpass(f"Value of {name}: ")
    try:
        text = user_files.decode(sys.stdin.buffer.read())
    except UnicodeDecodeError:
        text = "\0"
    if not text or "\0" in text:
        raise operate.ToolError(
            f"Standard input must have the value of {name} as UTF-8 text; got "
            f"{'binary data' if text else 'nothing'}. An empty line sets an empty value."
        )
    return re.sub(r"\r?\n\Z", "", text)
