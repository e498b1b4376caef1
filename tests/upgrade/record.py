"""Records the environments of a release: `python -m tests.upgrade.record COMMIT`.

The program of that commit deploys them with Pulumi's real engine. Azure is only
recorded, and the hosts are in memory. The keys and passwords that it generates protect
nothing.
"""

import argparse
import json
import lzma
import pathlib
import shutil
import subprocess
import sys
import tempfile

from tests.upgrade import offers, project, releases

_STACKS = pathlib.Path(__file__).parent / "stacks"
"""The settings of environments that turn on what the repository's own ones do not."""
# It exists before the environments, for the setting subnetId.
_SUBNET = {
    "id": "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/team/providers/Microsoft.Network/"
    "virtualNetworks/team/subnets/hosts",
    "token": "azure-native:network:Subnet",
    "group": "team",
    "inputs": {"addressPrefix": "10.83.0.0/24"},
}
# The program, and what people read and copy.
_FILES = (
    "README.md",
    "Makefile",
    ":(glob).*",
    ":(glob)Pulumi*.yaml",
    "__main__.py",
    "pyproject.toml",
    "requirements.txt",
    ":(glob)docs/**/*.md",
    ":(glob)docs/*.yaml",
    ":(glob)docs/*.json",
    *("azure_swarm", "components", "examples", "sandbox", "stacks", "tools"),
)


def main() -> int:
    """Record a release, or with --here the environments of this checkout."""
    parser = argparse.ArgumentParser(
        prog="python -m tests.upgrade.record", description=__doc__
    )
    parser.add_argument("commit", metavar="COMMIT", help="the release")
    parser.add_argument(
        "--compose",
        action="store_true",
        help="record only what it makes of compose files",
    )
    parser.add_argument("--here", type=pathlib.Path, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.here:
        _record_environments(arguments.here)
    else:
        _record_release(arguments.commit, arguments.compose)
    return 0


def _record_release(commit: str, only_compose: bool) -> None:
    """Run this module in a checkout of the commit, whose own doubles fit its program."""
    name = _run("git", "rev-parse", "--short=7", commit).decode().strip()
    folder = releases.FOLDER / name
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="release-") as temporary:
        checkout = pathlib.Path(temporary)
        subprocess.run(
            ["tar", "-x", "-C", checkout],
            input=_run("git", "archive", name),
            check=True,
        )
        (checkout / ".venv").symlink_to(project.ROOT / ".venv")
        shutil.copytree(
            pathlib.Path(__file__).parent,
            checkout / "tests/upgrade",
            dirs_exist_ok=True,
        )
        python = [str(checkout / ".venv/bin/python"), "-m"]
        command = [*python, "tests.upgrade.compose_cases", str(folder)]
        subprocess.run(command, cwd=checkout, check=True)
        if only_compose:
            return

        (folder / "files.tar.xz").write_bytes(
            lzma.compress(_run("git", "archive", name, *_FILES), preset=9)
        )
        command = [*python, "tests.upgrade.record", name, "--here", str(folder)]
        subprocess.run(command, cwd=checkout, check=True)
        # Releases before 0.3.0 have no lab for a team.
        if (checkout / "tests/team/lab.py").exists():
            command = [*python, "tests.upgrade.team", str(folder)]
            subprocess.run(command, cwd=checkout, check=True)


def _run(*command: str) -> bytes:
    return subprocess.run(
        command, cwd=project.ROOT, stdout=subprocess.PIPE, check=True
    ).stdout


def _record_environments(folder: pathlib.Path) -> None:
    (folder / "options.json").write_text(
        json.dumps(offers.read_options(), indent=1) + "\n"
    )
    for settings in sorted(
        [*project.ROOT.glob("Pulumi.*.yaml"), *_STACKS.glob("Pulumi.*.yaml")]
    ):
        stack = settings.name.split(".")[1]
        print(f"Recording {stack}", flush=True)
        with tempfile.TemporaryDirectory(prefix="stack-") as temporary:
            program = pathlib.Path(temporary) / "program"
            project.lay_out(program, project.ROOT, stack)
            shutil.copy(settings, program)
            with project.Project(program, stack).open() as deployed:
                deployed.write_records([_SUBNET])
                deployed.fill_secrets()
                deployed.add_source(str(folder))
                for done in (deployed.up(), deployed.preview()):
                    assert not done.error, done.error
                assert done.changes == [], "A second preview must be empty."
                releases.write(folder / f"{stack}.json.xz", deployed.save())


if __name__ == "__main__":
    sys.exit(main())
