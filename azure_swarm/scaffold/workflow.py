"""Fills in the workflow for GitHub."""

import json
import pathlib
import string

from azure_swarm import hints, operate
from azure_swarm.scaffold import ignores

_FILE = pathlib.Path(__file__).with_name("templates") / "deploy.yml.template"


class _Template(string.Template):
    """A text in which `$` belongs to GitHub and the shell."""

    delimiter = "%"


def plan(system: str, project: pathlib.Path) -> tuple[pathlib.Path, str]:
    """Return the workflow's file and text for a project's folder. Raise a `ToolError`."""
    if system != "github":
        raise operate.OptionError("CI", "github", system)
    top = ignores.ask_git(project.parent, "rev-parse", "--show-toplevel")
    if not top:
        raise operate.ToolError(
            f"{project.parent} must be in a git repository for "
            f"{hints.current().option('CI')}: run 'git init' first."
        )

    root = pathlib.Path(top)
    branch = json.dumps(_find_branch(root), ensure_ascii=False)
    folder = json.dumps(str(project.relative_to(root)), ensure_ascii=False)
    template = _Template(_FILE.read_text(encoding="utf-8"))
    text = template.substitute(branch=branch, folder=folder)
    return root / ".github/workflows/deploy.yml", text


def _find_branch(root: pathlib.Path) -> str:
    """Return the branch that pull requests are merged into."""
    remote = ignores.ask_git(root, "symbolic-ref", "refs/remotes/origin/HEAD")
    if remote:
        return remote.removeprefix("refs/remotes/origin/")
    local = ignores.ask_git(root, "branch", "--format=%(refname:short)").split()
    return "master" if "master" in local and "main" not in local else "main"
