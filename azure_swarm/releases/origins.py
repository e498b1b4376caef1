"""The time, commit and author of a release."""

import dataclasses
import datetime
import hashlib
import os
import pathlib
from collections.abc import Iterable, Mapping, Sequence

from azure_swarm import lookups


@dataclasses.dataclass(frozen=True)
class Origin:
    """The time, git commit and author of a release. Unknown fields are empty."""

    time: str = ""
    """In the notation of Pulumi's history, so two times can be compared as text."""
    commit: str = ""
    dirty: bool = False
    """Whether the checkout had uncommitted changes."""
    person: str = ""
    files: Mapping[str, str] = dataclasses.field(default_factory=dict, compare=False)
    """The result of `hash_files` for an application's compose files."""
    files_commit: str = dataclasses.field(default="", compare=False)
    """The commit of those files. During a rollback, it is newer than that of the images."""
    mounted: Mapping[str, str] = dataclasses.field(default_factory=dict, compare=False)
    """The result of `file_changes.hash_mounted` for its other files."""

    @property
    def title(self) -> str:
        """The short commit, as `git describe --dirty` writes it."""
        return (self.commit[:10] or "unknown") + ("-dirty" if self.dirty else "")

    def has_files_of(self, other: Origin) -> bool:
        """True if another origin has the same paths with the same contents."""
        return (self.files, self.mounted) == (other.files, other.mounted)

    def matches_files(self, project: pathlib.Path) -> bool:
        """True unless a recorded compose file has changed in a project's checkout."""
        paths = [project / path for path in self.files]
        return hash_files(project, paths) == self.files


def read_checkout(folder: pathlib.Path) -> Origin:
    """Return the current time and user, and the commit of the git checkout in a folder."""
    # On GitHub's runners, git has no user.
    person = os.environ.get("GITHUB_ACTOR") or _ask_git(folder, "config", "user.name")
    return Origin(
        time=f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%S}.000Z",
        commit=_ask_git(folder, "rev-parse", "HEAD"),
        dirty=bool(_ask_git(folder, "status", "--porcelain")),
        person=person or os.environ.get("USER", ""),
    )


def read_application(paths: Sequence[pathlib.Path]) -> Origin:
    """Return the commit of an application, given its folder and then its other source paths.

    The commit is marked dirty only if these paths have uncommitted changes. The paths may be in
    several repositories.
    """
    folder, *others = paths
    outside = {path for path in others if not path.is_relative_to(folder)}
    return Origin(
        commit=_ask_git(folder, "rev-parse", "HEAD"),
        dirty=any(map(_has_changes, [folder, *outside])),
        files=hash_files(pathlib.Path.cwd(), others),
    )


def hash_files(project: pathlib.Path, paths: Iterable[pathlib.Path]) -> dict[str, str]:
    """Hash the files among these paths, by their path relative to the project's folder."""
    return {
        os.path.relpath(path, project): hash_content(path.read_bytes())
        for path in filter(pathlib.Path.is_file, paths)
    }


def hash_content(content: bytes) -> str:
    """Hash a file's content. Git may check it out with either line ending."""
    return hashlib.sha256(content.replace(b"\r\n", b"\n")).hexdigest()[:16]


def matches_commit(commit: str, file: pathlib.Path) -> bool:
    """True if git has a commit, and a file has the same content there as in the checkout."""
    recorded = _ask_git(file.parent, "rev-parse", "--verify", f"{commit}:./{file.name}")
    return bool(recorded) and recorded == _ask_git(
        file.parent, "hash-object", "--", file.name
    )


def contains_commit(folder: pathlib.Path, commit: str) -> bool:
    """True if git proves that a commit is in the history of the checkout."""
    return bool(commit) and _ask_git(folder, "merge-base", "HEAD", commit) == commit


def read_subject(folder: pathlib.Path, commit: str) -> str:
    """Return the first line of a commit's message; empty if the checkout does not have it."""
    return _ask_git(
        folder, "log", "-1", "--format=%s", "--end-of-options", commit, "--"
    )


def _has_changes(path: pathlib.Path) -> bool:
    folder = path if path.is_dir() else path.parent
    status = ["--literal-pathspecs", "status", "--porcelain"]
    return bool(_ask_git(folder, *status, "--", str(path)))


def is_commit_missing(folder: pathlib.Path, commit: str) -> bool:
    """True if a commit is not in the history of the checkout.

    False if git cannot tell: outside a repository, or in a shallow clone.
    """
    if not commit or contains_commit(folder, commit):
        return False
    return _ask_git(folder, "rev-parse", "--is-shallow-repository") == "false"


def _ask_git(folder: pathlib.Path, *words: str) -> str:
    """Return git's output; empty if git fails or is not installed."""
    output = lookups.git(folder, *words) or b""
    return output.decode(errors="replace").strip()
