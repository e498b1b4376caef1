"""The version of Docker's engine that tests run on: $ENGINE, else that of Debian 13.

As a script it builds the hosts' image with that engine, and prints its name.
"""

import dataclasses
import os
import subprocess
import sys

from azure_swarm.sandbox.images import names


@dataclasses.dataclass(frozen=True)
class Engine:
    """A version of Docker's engine, and the settings that give it to hosts."""

    version: str
    host_image: str = "debian-13"
    docker_version: str = ""

    @property
    def major(self) -> int:
        """Return the first number of the version."""
        return int(self.version.partition(".")[0])

    @property
    def image(self) -> str:
        """Return the image of a host in the sandbox."""
        return names.engine_image(self.docker_version, self.host_image)

    @property
    def settings(self) -> dict[str, str]:
        """Return the settings of a stack."""
        return {"hostImage": self.host_image, "dockerVersion": self.docker_version}

    def build(self) -> None:
        """Build the image if it is missing."""
        subprocess.run([names.BUILD, self.host_image, self.docker_version], check=True)


DEFAULT = Engine("26.1")
ALL = [
    Engine("20.10", "debian-12"),
    DEFAULT,
    *(Engine(version, docker_version=version) for version in names.list_engines()),
]
NEWEST = ALL[-1]


def choose() -> Engine:
    """Return the engine that $ENGINE names."""
    version = os.environ.get("ENGINE") or DEFAULT.version
    for engine in ALL:
        if engine.version == version:
            return engine
    versions = ", ".join(engine.version for engine in ALL)
    sys.exit(f"azure-swarm: ENGINE must be one of {versions}; got '{version}'.")


if __name__ == "__main__":
    choose().build()
    print(choose().image)
