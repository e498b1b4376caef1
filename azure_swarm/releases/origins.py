"""The time, commit and author of a release."""

import dataclasses
import datetime
import os
import pathlib
import subprocess
from collections.abc import Sequence


@dataclasses.dataclass(frozen=True)
class Origin:
    """The time, git commit and author of a release. Unknown fields are empty."""

    time: str = ""
    """In the notation of Pulumi's history, so two times can be compared as text."""
    commit: str = ""
    dirty: bool = False
    """Whether the checkout had uncommitted changes."""
    person: str = ""

    @property
    def title(self) -> str:
        """The short commit, as `git describe --dirty` writes it."""
        return (self.commit[:10] or "unknown") + ("-dirty" if self.dirty else "")


def read_checkout(folder: pathlib.Path) -> Origin:
    """Return the current time and user, and the commit of the git checkout in a folder."""
    # On GitHub's runners, git has no user.
    person = os.environ.get("GITHUB_ACTOR") or _ask_git(folder, "config", "user.name")
    return Origin(
        time=f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%S}.000Z",
        commit=_ask_git(folder, "rev-parse", "HEAD"),
        dirty=bool(_ask_git(folder, "--no-optional-locks", "status", "--porcelain")),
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
    )


def _has_changes(path: pathlib.Path) -> bool:
    folder = path if path.is_dir() else path.parent
    options = ["--no-optional-locks", "--literal-pathspecs"]
    return bool(_ask_git(folder, *options, "status", "--porcelain", "--", str(path)))


def is_commit_missing(folder: pathlib.Path, commit: str) -> bool:
    """True if a commit is not in the history of the checkout.

    False if git cannot tell: outside a repository, or in a shallow clone.
    """
    if not commit or _ask_git(folder, "merge-base", "HEAD", commit) == commit:
        return False
    return _ask_git(folder, "rev-parse", "--is-shallow-repository") == "false"


def _ask_git(folder: pathlib.Path, *words: str) -> str:
    """Return git's output; empty if git fails or is not installed."""
    try:
        output = subprocess.check_output(
            ["git", *words],
            cwd=folder,
            stderr=subprocess.DEVNULL,
        )
    except (OSError, subprocess.CalledProcessError):
        return ""
    return output.decode(errors="replace").strip()
