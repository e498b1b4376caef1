"""Decides which untracked folders an image may need, and whether its build can create them."""

import fnmatch
import os
import pathlib
import posixpath
import re

from azure_swarm.compose import build_reads

_DISPOSABLE = [
    "*cache*",
    "tmp",
    "temp",
    "sessions",
    "log",
    "logs",
    "*.log",
    "*.pyc",
    "coverage",
    "htmlcov",
]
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


def is_disposable(folder: pathlib.Path) -> bool:
    """True for the folder of a cache, of logs, or of a tool such as an editor."""
    # Python's virtual environments work only on the machine that has created them.
    return _has_disposable_name(folder.name) or os.path.exists(folder / "pyvenv.cfg")


def is_content(file: str) -> bool:
    """True unless a file, given from its untracked folder, is a cache, a log or hidden."""
    return not any(map(_has_disposable_name, file.split("/")))


def _has_disposable_name(name: str) -> bool:
    is_hidden = name.startswith(".") and name not in _HIDDEN_OUTPUTS
    return is_hidden or any(
        fnmatch.fnmatchcase(name.lower(), one) for one in _DISPOSABLE
    )


def has_packages(folder: str) -> bool:
    """True for a folder that a package manager fills, and that is not compiled from source code."""
    return posixpath.basename(folder) in ("node_modules", "vendor")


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
