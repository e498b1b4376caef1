"""Decides which untracked folders an image may need, and whether its build can create them."""

import fnmatch
import os
import pathlib
import posixpath
import re

from azure_swarm.compose import build_reads, local_folders

_DISPOSABLE = ("*cache*", "tmp", "temp", "log", "logs", "*.log", "coverage", "htmlcov")
# Other hidden folders belong to editors and tools.
_HIDDEN_OUTPUTS = (".next", ".nuxt", ".output", ".svelte-kit", ".yarn")
# These programs set up the operating system, or only change existing files.
_HOUSEKEEPING = re.compile(
    r"apt(-get|-key)?|dpkg.*|apk|(micro)?dnf|yum|docker-php-.*|install-php-extensions|pecl"
    r"|a2(en|dis).*|(user|group)(add|mod)|add(user|group)|ch(own|mod|grp)|mkdir|rm|sed|echo"
    r"|printf|touch|set|cd|export|true|dos2unix|locale-gen|update-ca-certificates"
)
_ASSIGNMENTS = re.compile(r"^(\s*\w+=\S*)+")
_INSTALLATION = re.compile(
    r"\b(npm|yarn|pnpm|bun|composer|bundle|git)\s+(i|install|add|require|create\S*|clone)\b"
)


def is_needed(folder: pathlib.Path) -> bool:
    """True if a folder has files other than those of caches, logs and editors."""
    return not _is_disposable(folder) and any(
        is_needed(entry) if _is_folder(entry) else _is_content(entry)
        for entry in _list_folder(folder)
    )


def _list_folder(folder: pathlib.Path) -> list[pathlib.Path]:
    try:
        return list(folder.iterdir())
    except OSError:
        return []


def _is_folder(entry: pathlib.Path) -> bool:
    return entry.is_dir() and not entry.is_symlink()


def _is_content(file: pathlib.Path) -> bool:
    return not (_is_disposable(file) or file.suffix == ".pyc")


def _is_disposable(path: pathlib.Path) -> bool:
    name = path.name.lower()
    is_hidden = name.startswith(".") and name not in _HIDDEN_OUTPUTS
    is_listed = any(fnmatch.fnmatchcase(name, pattern) for pattern in _DISPOSABLE)
    # Python's virtual environments work only on the machine that has created them.
    is_environment = os.path.exists(path / "pyvenv.cfg")
    return (
        is_hidden or is_listed or is_environment or local_folders.is_leftover(path.name)
    )


def may_create(reads: build_reads.Reads, folder: str) -> bool:
    """True unless the Dockerfile certainly leaves a folder of its context missing.

    A command that runs before any file is copied knows nothing about the application, so it
    counts only if it names the folder or installs packages.
    """
    name = re.compile(rf"(?<![\w.-]){re.escape(posixpath.basename(folder))}(?![\w.-])")
    texts = [*reads.early_commands, *reads.late_commands, *reads.imports]
    return (
        any(map(name.search, texts))
        or any(map(_INSTALLATION.search, reads.early_commands))
        or not all(map(_is_housekeeping, reads.late_commands))
    )


def _is_housekeeping(script: str) -> bool:
    """True if each command of a `RUN` instruction starts a program that builds nothing."""
    commands = [
        _ASSIGNMENTS.sub("", one).split() for one in re.split(r"&&|[;|]", script)
    ]
    return all(_HOUSEKEEPING.fullmatch(words[0]) for words in commands if words)
