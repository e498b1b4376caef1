"""Keeps private files out of git and images, by lines at the end of ignore files."""

import os
import pathlib
import re
from collections.abc import Iterable, Sequence

from azure_swarm import compose, lookups, operate, user_files
from azure_swarm.compose import dockerfiles, dockerignore, local_folders

Lines = dict[pathlib.Path, list[str]]
"""The lines that files lack."""
_PASSWORD = re.compile(
    "PASS|PWD|SECRET|TOKEN|KEY|CREDENTIAL|URL|DSN|CONNECTION", re.IGNORECASE
)
_LOCAL = (
    ".venv",
    ".dockerfiles",
    ".sandbox",
    ".pulumi",
    ".pytest_cache",
    "__pycache__",
)


def ask_git(folder: pathlib.Path, *arguments: str) -> str:
    """Return what git prints; nothing if it fails or is missing."""
    # What only this user ignores, colleagues would commit.
    output = lookups.git(folder, "-c", f"core.excludesFile={os.devnull}", *arguments)
    return os.fsdecode(output or b"").strip()


def is_ignored(file: pathlib.Path) -> bool:
    """True if git ignores a file that it does not track. The file need not exist."""
    folder = next(parent for parent in file.parents if parent.is_dir())
    return bool(ask_git(folder, "check-ignore", "--", str(file.relative_to(folder))))


def list_private(project: compose.Project) -> list[pathlib.Path]:
    """List the files with secrets and variables, also those that are not there yet."""
    files = {project.directory / ".env", *(use.file for use in project.env_uses)}
    for secret in project.secrets.values():
        if source := secret.get("file") or secret.get("build_file"):
            files.add(pathlib.Path(source))
    return sorted({file.resolve() for file in files if file.suffix != ".example"})


def plan(
    project: compose.Project,
    target: pathlib.Path,
    own: Iterable[str],
    data_folders: Sequence[pathlib.Path],
) -> Lines:
    """Return the missing lines of all ignore files. `own` names our files in `target`."""
    private = list_private(project)
    paths = [target / name for name in (*own, *_LOCAL, ".gitignore")]
    # A build may need the team's other files in the folder.
    is_shared = not set(target.glob("*")) <= set(paths)
    return {
        **plan_images(
            project, [*(paths if is_shared else [target]), *private], data_folders
        ),
        **plan_git(target.parent, private),
        **plan_lines(target / ".gitignore", _LOCAL),
    }


def list_tracked(project: compose.Project, folder: pathlib.Path) -> list[str]:
    """List the files that git tracks and that seem to have passwords, relative to a folder."""
    variables = {use.file.resolve(): use.values for use in project.env_uses}

    def may_have_passwords(file: pathlib.Path) -> bool:
        if file not in variables:
            return True
        return any(
            value and _PASSWORD.search(name) for name, value in variables[file].items()
        )

    files = filter(may_have_passwords, list_private(project))
    paths = [os.path.relpath(file, folder) for file in files]
    return [path for path in paths if ask_git(folder, "ls-files", "--", path)]


def plan_images(
    project: compose.Project,
    paths: Sequence[pathlib.Path],
    data_folders: Sequence[pathlib.Path] = (),
) -> Lines:
    """Return the lines that keep paths, git's history and local data from every build."""
    lines = {}
    for context, file in dockerignore.list_contexts(project):
        if not context.is_dir():
            continue
        top = context.resolve()
        inside = _list_inside(top, [*paths, *top.glob(".git")])
        _read_lines(file)
        ignored = dockerignore.Ignored(file)
        lines[file] = [
            dockerignore.escape(path)
            for path in inside
            if path not in ignored and not _is_wanted(project, context, file, path)
        ]
        for path in _list_inside(top, data_folders):
            if f"{path}/file" not in ignored:
                lines[file] += _exclude_data(top, path)
    return lines


def _exclude_data(context: pathlib.Path, path: str) -> list[str]:
    """Return the lines that exclude a folder's files, unless committed files must fill it."""
    listing = ask_git(context, "ls-files", "-zco", "--exclude-standard", "--", path)
    files = [pathlib.Path(name) for name in listing.split("\0") if name]
    is_unknown = not ask_git(context, "rev-parse", "--git-dir")
    if is_unknown or not all(map(local_folders.is_placeholder, files)):
        return []
    # The empty folders stay, because a new volume gets them and their owner.
    nested = [str(file) for file in files if str(file.parent) != path]
    exceptions = [f"!{dockerignore.escape(file)}" for file in nested]
    return [f"{dockerignore.escape(path)}/*", *exceptions]


def _is_wanted(
    project: compose.Project, context: pathlib.Path, file: pathlib.Path, path: str
) -> bool:
    """True if a build may need a private file, so that excluding the file could break it."""
    lines = {line.strip() for line in _read_lines(file)}
    exceptions = lines & {f"!{path}", f"!/{path}"}
    # Symfony and Vite read a committed .env or .env.production, which `COPY . .` brings along.
    is_dotenv = os.path.basename(path).startswith(".env")
    is_committed = is_dotenv and ask_git(context, "ls-files", "--", path)
    is_copied = dockerfiles.is_copied(project, context, path)
    return bool(exceptions or is_committed or is_copied)


def plan_git(root: pathlib.Path, private: Sequence[pathlib.Path]) -> Lines:
    """Return the lines that keep files out of git."""
    if any(not file.is_relative_to(root) for file in private):
        root = pathlib.Path(ask_git(root, "rev-parse", "--show-toplevel") or root)
    wanted = [
        f"/{dockerignore.escape(path)}"
        for path in _list_inside(root, private)
        if not ask_git(root, "check-ignore", "--no-index", "--", path)
    ]
    return plan_lines(root / ".gitignore", wanted)


def plan_lines(file: pathlib.Path, wanted: Iterable[str]) -> Lines:
    """Return those of some lines that a file lacks."""
    present = _read_lines(file)
    return {file: [line for line in wanted if line not in present]}


def _list_inside(folder: pathlib.Path, paths: Iterable[pathlib.Path]) -> list[str]:
    inside = [path for path in paths if folder in path.parents]
    return [path.relative_to(folder).as_posix() for path in inside]


def _read_lines(file: pathlib.Path) -> list[str]:
    try:
        content = user_files.read(file) if file.exists() else b""
        return content.decode("utf-8-sig").splitlines()
    except UnicodeDecodeError as error:
        raise operate.ToolError(f"{file} must be saved as UTF-8.") from error
