"""An image that another cluster runs, copied into the private registry by its digest."""

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Annotated, NotRequired, TypedDict

import pulumi

from azure_swarm import failures, plugins
from azure_swarm.components import inputs, validators
from azure_swarm.components.registry import container_image
from azure_swarm.providers.swarm import sdk


@dataclasses.dataclass(frozen=True)
class ImageSource(inputs.Options):
    """A source cluster whose images other clusters copy and run."""

    name: str
    """The name of the source cluster in messages, such as 'stack test'."""
    images: pulumi.Input[Mapping[str, pulumi.Input[str]]]
    """The source cluster's images, with digests, keyed by service name such as `shop_web`."""
    login: pulumi.Input[Mapping[str, pulumi.Input[str]]]
    """The credentials for pulling the source images, in the Docker Engine API's format."""
    connection: sdk.Provider | None = None
    """The swarm provider to use if only hosts can reach the source registry; default none."""


class CopiedImageArgs(TypedDict):
    """Arguments of a `CopiedImage`."""

    registry: container_image.Registry
    """The destination registry."""
    repository: Annotated[str, validators.repository]
    """The repository name in the destination registry, such as shop/web."""
    digest: NotRequired[Annotated[str, validators.digest]]
    """The digest of the image; default the digest that the source cluster runs.

    The image must already be in the destination registry or run in the source cluster.
    """
    source: NotRequired[ImageSource]
    """The cluster to copy the image from; default none.

    Without a source, the image must already be in the destination registry.
    """
    service: NotRequired[str]
    """The source service, such as `shop_web`, whose image is copied.

    The default is the name of this component.
    """
    platforms: NotRequired[Sequence[str]]
    """The platforms to copy, such as linux/amd64, if the source is a tag; default all."""


class CopiedImage(pulumi.ComponentResource):
    """Copies a service's image from another cluster into the private registry.

    The component is named after the service, such as `shop_web`. Earlier copies remain
    available for rollbacks.
    """

    reference: pulumi.Output[str]
    """The image with its digest: server/repository@digest."""
    digest: pulumi.Output[str]
    """The digest of the copied image."""

    def __init__(
        self,
        name: str,
        args: CopiedImageArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        with inputs.Checks(f"CopiedImage '{name}'") as checks:
            checks.check(CopiedImageArgs, args)
            if "source" not in args and "digest" not in args:
                checks.require("digest", None, "set when source is not set")
        super().__init__("azure-swarm:components:CopiedImage", name, None, opts)

        registry = args["registry"]
        repository = args["repository"]
        digest = args.get("digest", "")
        service = args.get("service", name)
        source = args.get("source", ImageSource("", {}, {}))
        path = f"/{repository}@"
        push_server = registry.push_login["serveraddress"]
        present = pulumi.Output.concat(push_server, path, digest)
        image = pulumi.Output.all(source.images, present).apply(
            lambda known: _choose(service, name, source.name, digest, *known)
        )
        copy = sdk.ImageCopy(
            f"{name}-copy",
            {
                "source": image,
                "source_login": source.login,
                "repository": repository,
                "login": registry.push_login,
                "authorities": [*registry.authorities.values()],
                "platforms": args.get("platforms"),
            },
            # Wait until the destination registry is reachable.
            pulumi.ResourceOptions(
                parent=self,
                depends_on=[registry.docker],
                provider=source.connection,
            ),
        )
        self.digest = copy.digest
        self.reference = pulumi.Output.concat(registry.server, path, copy.digest)
        self.register_outputs({"reference": self.reference})


def _choose(
    service: str,
    name: str,
    source: str,
    digest: str,
    images: Mapping[str, str],
    present: str,
) -> str:
    """Return the reference of the image to copy.

    If the source cluster does not run the requested digest, that image must already be in
    the destination registry.
    """
    image = images.get(service) or images.get(name, "")
    if digest and not image.endswith(f"@{digest}"):
        return present
    if image:
        return image

    known = ", ".join(sorted(images)) or "none"
    sentence = (
        f"Cannot copy the image of {service}, because {source} does not run it. "
        f"Available images: {known}."
    )
    if plugins.is_run_by_pulumi():
        failures.explain(sentence)
    raise inputs.ComponentError(sentence)
