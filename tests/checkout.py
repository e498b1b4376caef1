"""A copy of the checkout that a test may change."""

import pathlib
import subprocess

ROOT = pathlib.Path(__file__).parents[1]
COMMAND = ROOT / "azure-swarm"


def copy(folder: pathlib.Path) -> None:
    """Copy every file that Git has or would add. Links stay links."""
    command = [
        "git",
        "ls-files",
        "--cached",
        "--others",
        "--exclude-standard",
        "--deduplicate",
    ]
    names = subprocess.run(
        command, cwd=ROOT, capture_output=True, text=True, check=True
    ).stdout.splitlines()
    folder.mkdir(parents=True, exist_ok=True)
    existing = [name for name in names if (ROOT / name).exists()]
    subprocess.run(
        ["cp", "--parents", "--no-dereference", "--preserve", "-t", folder, *existing],
        cwd=ROOT,
        check=True,
    )
