"""Passes a build the secrets that are not files, without storing them in Pulumi's state."""

import dataclasses
import os
import tempfile
from collections.abc import Mapping
from typing import IO

import pulumi

from azure_swarm import failures


@dataclasses.dataclass(frozen=True)
class Secret:
    """A secret of a build. As in Docker Compose, the shell takes precedence."""

    variable: str
    """The environment variable that may have its value; empty for none."""
    value: pulumi.Input[str] = dataclasses.field(repr=False)
    """The value for a machine without that variable; empty for none."""

    @property
    def is_in_shell(self) -> bool:
        """True if the environment of this update has the value."""
        return bool(self.variable and os.environ.get(self.variable))

    @property
    def is_missing(self) -> bool:
        """True if neither the shell nor the stack has a value."""
        return not self.is_in_shell and self.value == ""


class Supply:
    """The secrets of one build.

    The Docker provider reads only files and its own environment. So a value from the stack goes
    into a private file outside the build context, which is deleted after the build.
    """

    def __init__(self, secrets: Mapping[str, Secret]) -> None:
        self._files: list[IO[bytes]] = []
        self.options: list[dict[str, pulumi.Input[str]]] = []
        """The entries for the provider's option `secrets`."""
        for key, secret in secrets.items():
            if secret.is_in_shell:
                self.options.append({"id": key, "env": secret.variable})
            elif not (secret.is_missing or pulumi.runtime.is_dry_run()):
                value: pulumi.Output[str] = pulumi.Output.from_input(secret.value)
                path = pulumi.Output.unsecret(value.apply(self._write))
                self.options.append({"id": key, "src": path})

    def _write(self, value: str) -> str:
        file = tempfile.NamedTemporaryFile(prefix="azure-swarm-", buffering=0)  # noqa: SIM115
        self._files.append(file)
        file.write(value.encode())
        return file.name

    async def delete_after(self, build: pulumi.Resource) -> None:
        """Delete the files once the build has succeeded or failed."""
        await failures.list_succeeded([build])
        for file in self._files:
            file.close()


def warn_of_missing(secrets: Mapping[str, Secret], image: pulumi.Resource) -> None:
    """Name the secrets that a build will not receive."""
    for key, secret in secrets.items():
        if secret.is_missing:
            pulumi.warn(
                f"The build of '{image.pulumi_resource_name}' does not receive the secret "
                f"{key}, because neither your shell nor the stack sets {secret.variable}. "
                "If the build needs it, export that variable before you deploy. Once the image "
                "is built, only a change to its files or its Dockerfile builds it again.",
                image,
            )
