"""Passes the options of one deployment from a command to the program and the provider.

They are not settings, since they must not last beyond that deployment.
"""

import contextlib
import dataclasses
import json
import os
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import hints
from azure_swarm.releases import record, storage

USE_CHECKOUT = "AZURE_SWARM_USE_CHECKOUT"
"""With the value 1, this variable gives plain `pulumi up` the option `--use-checkout`."""
_VARIABLE = "AZURE_SWARM_REQUEST"


@dataclasses.dataclass(frozen=True)
class Request:
    """The command-line options of one deployment. A plain `pulumi up` uses the defaults."""

    keep_images: bool = False
    """Keep the running images, and build nothing."""
    pull: bool = False
    """Give each image tag the digest that it has in its registry now."""
    build: bool = False
    """End the promotion, and build the images from the checkout."""
    promotion: record.Promotion | None = None
    cluster: str = ""
    """The cluster that `promotion` or `application` applies to, if the stack has several."""
    source_outputs: Mapping[str, Any] = dataclasses.field(default_factory=dict)
    """The decrypted outputs that give `promotion` access to the other registry."""
    application: str = ""
    """The only application to deploy; empty to deploy the whole stack."""
    excluded_hash: str = ""
    """The `exclusions.make_hash` of the state from which the command has limited the update."""
    needed_services: Sequence[str] = ()
    """The resource names of the application's services that excluded resources depend on."""
    use_checkout: bool = False
    """Deploy the checkout's files, even if the update releases no code."""
    allow_data_loss: Sequence[str] | None = None
    """The volumes that `down` may delete without a copy; None to let the state decide."""

    def covers(self, swarm: str) -> bool:
        """True if these options apply to the `SwarmCluster` with the given name."""
        return not self.cluster or swarm in (self.cluster, f"{self.cluster}-swarm")

    def make_command(self, commands: hints.Hints) -> str:
        """Return the `up` command that makes this request, apart from a promotion."""
        return commands.up(
            APPLICATION=self.application,
            KEEP_IMAGES=self.keep_images,
            PULL=self.pull,
            BUILD=self.build,
            USE_CHECKOUT=self.use_checkout,
        )

    def advise_using_checkout(self, commands: hints.Hints) -> str:
        """Return a clause on how to repeat this request with the checkout's files, but no image."""
        repeated = dataclasses.replace(
            self, use_checkout=True, keep_images=True, pull=False
        )
        return f"run '{repeated.make_command(commands)}'"

    @contextlib.contextmanager
    def publish(self) -> Iterator[None]:
        """Pass these options to child processes in an environment variable, within the block."""
        os.environ[_VARIABLE] = json.dumps(dataclasses.asdict(self))
        try:
            yield
        finally:
            del os.environ[_VARIABLE]


def read() -> Request:
    """Return the deployment options that the CLI passed to this process in its environment."""
    fields = json.loads(os.environ.get(_VARIABLE) or "{}")
    if fields.get("promotion"):
        fields["promotion"] = storage.make_promotion(fields["promotion"])
    if os.environ.get(USE_CHECKOUT) == "1":
        fields["use_checkout"] = True
    return Request(**fields)
