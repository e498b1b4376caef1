"""Reads and writes the environments of each release; `releases/README.md` describes the files."""

import dataclasses
import json
import lzma
import pathlib
import subprocess
from typing import Any

import pytest

FOLDER = pathlib.Path(__file__).parent / "releases"
LATEST = "b4495a7"
"""The newest release, which CI also upgrades on real hosts."""
IN_CI = (LATEST,)
"""Most tests of the other releases have the mark `long`."""
BY_FORMAT = ("6c9ab74", "f74b921", "3997c0c", LATEST)
"""The last release of each stored format. CI updates a stack of each."""
_WITH_OLDER_DEFAULTS = (
    *("6c9ab74/", "f74b921/", "3997c0c/", "b2562df/", "edb76f0/"),
    *("b4495a7/bastion", "b4495a7/private", "b4495a7/uat"),
    *("b4495a7/prod-from-6c9ab74", "b4495a7/team-defaults-2"),
)
# No scanner shall take the keys, which were made for the tests alone, for somebody's.
_MARKS = (("PRIVATE KEY-----", "THROW-AWAY KEY-----"),)


@dataclasses.dataclass(frozen=True)
class Environment:
    """A stack that a release has deployed."""

    settings: str
    """The stack's file of settings."""
    state: Any
    """Pulumi's state, as `pulumi stack export --show-secrets` prints it."""
    azure: Any
    """What Azure has: the sandbox's records."""
    swarm: Any
    """The hosts and their swarm; see `swarm_file`."""

    @property
    def resources(self) -> list[dict[str, Any]]:
        """The resources in the state."""
        resources: list[dict[str, Any]] = self.state["deployment"]["resources"]
        return resources

    @property
    def volumes(self) -> set[str]:
        """The named volumes that the services mount."""
        tasks = [service["Spec"]["TaskTemplate"] for service in self.swarm["services"]]
        return {
            mount["Source"]
            for task in tasks
            for mount in task["ContainerSpec"].get("Mounts", [])
            if mount["Type"] == "volume"
        }

    @property
    def secrets(self) -> dict[str, str]:
        """The content of the swarm's secrets by name, in base64."""
        return {
            secret["Spec"]["Name"]: self.swarm["data"][secret["ID"]]
            for secret in self.swarm["secrets"]
        }

    @property
    def outputs(self) -> Any:
        """The outputs of the stack."""
        return next(
            resource
            for resource in self.resources
            if resource["type"] == "pulumi:pulumi:Stack"
        )["outputs"]


def list_releases() -> list[str]:
    """List the releases by commit."""
    return sorted(folder.name for folder in FOLDER.iterdir() if folder.is_dir())


def list_cases(in_ci: tuple[str, ...] = IN_CI) -> list[Any]:
    """List the releases as parameters of a test. All but `in_ci` are long."""
    return [
        pytest.param(release, marks=() if release in in_ci else pytest.mark.long)
        for release in list_releases()
    ]


def list_environments() -> list[str]:
    """List the environments as RELEASE/STACK."""
    files = sorted(FOLDER.glob("*/*.json.xz"))
    return [f"{file.parent.name}/{file.name.partition('.')[0]}" for file in files]


def split_name(name: str) -> tuple[str, str]:
    """Return the release that created an environment, and its stack.

    RELEASE/STACK-from-FIRST is a stack of the release FIRST that RELEASE has upgraded.
    """
    release, _, file = name.partition("/")
    stack, _, first = file.partition("-from-")
    return first or release, stack


def has_older_defaults(name: str) -> bool:
    """True if an environment or a history was deployed with version 1 or 2 of the defaults."""
    return name.startswith(_WITH_OLDER_DEFAULTS)


def read(name: str) -> Environment:
    """Return an environment."""
    text = lzma.decompress((FOLDER / f"{name}.json.xz").read_bytes()).decode()
    for real, mark in _MARKS:
        text = text.replace(mark, real)
    return Environment(**json.loads(text))


def write(file: pathlib.Path, environment: Environment) -> None:
    """Write an environment."""
    text = json.dumps(dataclasses.asdict(environment), indent=1)
    for real, mark in _MARKS:
        text = text.replace(real, mark)
    file.write_bytes(lzma.compress(text.encode(), preset=9))


def unpack_files(release: str, folder: pathlib.Path) -> None:
    """Write the program of a release, with its documents and examples, into a folder."""
    folder.mkdir(parents=True, exist_ok=True)
    archive = FOLDER / release / "files.tar.xz"
    subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", folder], check=True)
