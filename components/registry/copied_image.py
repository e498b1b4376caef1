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
    """A cluster whose images others run."""

    name: str
    """What messages call it, such as 'stack test'."""
    images: pulumi.Input[Mapping[str, pulumi.Input[str]]]
    """The images that it runs, with their digests, by service such as `shop_web`."""
    login: pulumi.Input[Mapping[str, pulumi.Input[str]]]
    """The account that pulls them, in the format of the Engine API."""
    connection: sdk.Provider | None = None
    """The way to a registry that only hosts reach; default none."""


class CopiedImageArgs(TypedDict):
    """Arguments of a `CopiedImage`."""

    registry: container_image.Registry
    """The registry that it is copied to."""
    repository: Annotated[str, validators.repository]
    """Its name there, such as shop/web."""
    digest: NotRequired[Annotated[str, validators.digest]]
    """The digest of an image that the registry has, or that the other cluster runs;
    default what that runs.
    """
    source: NotRequired[ImageSource]
    """The other cluster; default none, so the registry must have the image."""
    service: NotRequired[str]
    """The service whose image the other cluster has, such as `shop_web`; default the
    name of the copy.
    """
    platforms: NotRequired[Sequence[str]]
    """What is copied of an image that is named by a tag, such as linux/amd64; default all."""


class CopiedImage(pulumi.ComponentResource):
    """It has the name of a service such as `shop_web`.

    Images that were copied before stay for rollbacks.
    """

    reference: pulumi.Output[str]
    """The image with its digest: server/repository@digest."""
    digest: pulumi.Output[str]
    """The digest."""

    def __init__(
        self,
        name: str,
        args: CopiedImageArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        with inputs.Checks(f"CopiedImage '{name}'") as checks:
            checks.check(CopiedImageArgs, args)
            if "source" not in args and "digest" not in args:
                checks.require("digest", None, "given, since there is no other cluster")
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
            # Once it can be reached.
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
    """Return the image to copy.

    One that the other cluster does not run must be in the registry already.
    """
    image = images.get(service) or images.get(name, "")
    if digest and not image.endswith(f"@{digest}"):
        return present
    if image:
        return image

    known = ", ".join(sorted(images)) or "none"
    sentence = (
        f"There must be an image of {service} that {source} runs; it has {known}."
    )
    if plugins.is_run_by_pulumi():
        failures.explain(sentence)
    raise inputs.ComponentError(sentence)
