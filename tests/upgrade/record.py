"""Records the environments of a release: `python -m tests.upgrade.record COMMIT`.

The program of that commit deploys them with Pulumi's real engine. Azure is only
recorded, and the hosts are in memory. The keys and passwords that it generates protect
nothing.
"""

import argparse
import lzma
import pathlib
import shutil
import subprocess
import sys
import tempfile

from tests.upgrade import project, releases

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
    *("azure-swarm", "azure_swarm", "components", "examples", "stacks", "tools"),
)


def main() -> int:
    """Record a release, or with --here one environment of this checkout."""
    parser = argparse.ArgumentParser(
        prog="python -m tests.upgrade.record", description=__doc__
    )
    parser.add_argument("commit", metavar="COMMIT", help="the release")
    parser.add_argument(
        "names",
        metavar="NAME",
        nargs="*",
        help="record only these files, such as compose, dev or team",
    )
    parser.add_argument(
        "--into",
        metavar="RELEASE",
        help="the folder of a release that has the same program as COMMIT",
    )
    parser.add_argument("--here", type=pathlib.Path, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.here:
        _record_here(arguments.here, *arguments.names)
        return 0

    commit = _run("git", "rev-parse", "--short=7", arguments.commit).decode().strip()
    folder = releases.FOLDER / (arguments.into or commit)
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="release-") as temporary:
        checkout = pathlib.Path(temporary)
        _check_out(commit, checkout)
        for name in arguments.names or _list_names(checkout):
            print(f"Recording {name}", flush=True)
            _record(commit, checkout, folder, name)
    return 0


def _check_out(commit: str, checkout: pathlib.Path) -> None:
    """Write a commit with today's `tests/upgrade`. Its own doubles fit its program."""
    archive = _run("git", "archive", commit)
    subprocess.run(["tar", "-x", "-C", checkout], input=archive, check=True)
    (checkout / ".venv").symlink_to(project.ROOT / ".venv")
    shutil.copytree(
        pathlib.Path(__file__).parent, checkout / "tests/upgrade", dirs_exist_ok=True
    )


def _list_names(checkout: pathlib.Path) -> list[str]:
    """List what is recorded of every new release. A stack follows the source of its images."""
    settings = [*checkout.glob("Pulumi.*.yaml"), *sorted(_STACKS.glob("Pulumi.*.yaml"))]
    stacks = [file.name.split(".")[1] for file in settings]
    return ["compose", "files", *stacks, "team"]


def _record(
    commit: str, checkout: pathlib.Path, folder: pathlib.Path, name: str
) -> None:
    if name == "files":
        archive = _run("git", "archive", commit, *_FILES)
        (folder / "files.tar.xz").write_bytes(lzma.compress(archive, preset=9))
        return

    if name == "compose":
        module = ["tests.upgrade.compose_cases", str(folder)]
    elif name.startswith("team"):
        module = ["tests.upgrade.team", str(folder), name]
    else:
        module = ["tests.upgrade.record", commit, name, "--here", str(folder)]
    python = str(checkout / ".venv/bin/python")
    subprocess.run([python, "-m", *module], cwd=checkout, check=True)


def _run(*command: str) -> bytes:
    return subprocess.run(
        command, cwd=project.ROOT, stdout=subprocess.PIPE, check=True
    ).stdout


def _record_here(folder: pathlib.Path, name: str) -> None:
    first_release, stack = releases.split_name(f"{folder.name}/{name}")
    with tempfile.TemporaryDirectory(prefix="stack-") as temporary:
        if first_release == folder.name:
            environment = _create(pathlib.Path(temporary), stack, folder)
        else:
            environment = _upgrade(pathlib.Path(temporary), f"{first_release}/{stack}")
    releases.write(folder / f"{name}.json.xz", environment)


def _create(
    temporary: pathlib.Path, stack: str, folder: pathlib.Path
) -> releases.Environment:
    program = temporary / "program"
    project.lay_out(program, project.ROOT, stack)
    file = f"Pulumi.{stack}.yaml"
    has_own = (project.ROOT / file).exists()
    shutil.copy((project.ROOT if has_own else _STACKS) / file, program)
    with project.Project(program, stack).open() as deployed:
        deployed.write_records([_SUBNET])
        deployed.fill_secrets()
        deployed.add_source(str(folder))
        return _deploy(deployed)


def _upgrade(temporary: pathlib.Path, environment: str) -> releases.Environment:
    with project.open_empty(environment, temporary) as deployed:
        deployed.restore(releases.read(environment))
        return _deploy(deployed)


def _deploy(deployed: project.Project) -> releases.Environment:
    for done in (deployed.up(), deployed.preview()):
        assert not done.error, done.error
    assert done.changes == [], "A second preview must be empty."
    return deployed.save()


if __name__ == "__main__":
    sys.exit(main())
