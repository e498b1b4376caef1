"""ImageCopy: an image of another registry, copied by its digest."""

import asyncio

from azure_swarm.engine_api import names
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport import image_registry

# A registry that does not answer must not hold up a preview.
_SECONDS = 5.0


class ImageCopy(kit.ResourceType):
    """An image that is copied from registry to registry, unless it is there already.

    Old ones stay for rollbacks.
    """

    token = "swarm:index:ImageCopy"
    description = (
        "An image copied from another registry, with all its architectures, "
        "so that it has the same digest."
    )
    inputs = {
        "source": kit.Property(
            "string",
            "The image, such as server/shop/web@sha256:…; a tag works too.",
            required=True,
        ),
        "sourceLogin": kit.Property(
            "object",
            "The account that may pull it, with username and password; default none.",
            secret=True,
        ),
        "repository": kit.Property(
            "string",
            "The name of the copy, such as shop/web.",
            required=True,
            replaces=True,
        ),
        "login": kit.Property(
            "object",
            "The account that may push the copy, with username, "
            "password and serveraddress, the registry.",
            secret=True,
            required=True,
        ),
        "authorities": kit.Property(
            "array",
            "Authorities in PEM form to trust in addition to the system's; "
            "default none.",
            default=[],
        ),
    }
    outputs = {"digest": kit.Property("string", "The digest of the image.")}

    def __init__(self) -> None:
        self._copier = image_registry.Copier()
        # The digests of tags; a run asks for each once.
        self._digests: dict[str, str] = {}

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Compare the inputs.

        If the digest stays, the source and its login do not count: the copy is there.
        """
        changes = super().diff(state, inputs)
        if _find_digest(inputs["source"]) != state["digest"]:
            return changes
        return {
            path: change
            for path, change in changes.items()
            if not path.startswith("source")
        }

    async def find_drift(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> dict[str, kit.Change]:
        """Find out whether the tag has moved."""
        moved = await self._resolve(inputs) not in ("", state["digest"])
        return {"source": kit.Change(kit.ChangeKind.UPDATE)} if moved else {}

    async def preview_create(self, context: kit.Context, inputs: Plain) -> Plain:
        """Say which digest a tag means."""
        digest = await self._resolve(inputs)
        if digest and not _find_digest(inputs["source"]):
            context.info(f"The tag of {inputs['source']} means {digest}.")
        return {"digest": digest or kit.UNKNOWN}

    async def preview_update(
        self,
        context: kit.Context,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Say where a tag has moved."""
        if inputs["source"] != state["source"]:
            return await self.preview_create(context, inputs)
        digest = await self._resolve(inputs)
        if digest not in ("", state["digest"]):
            context.warn(
                f"The tag of {inputs['source']} has moved: "
                f"{state['digest']} -> {digest}."
            )
        return {"digest": digest or state["digest"]}

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Copy what the registry lacks."""
        digest = await asyncio.to_thread(self._copy, inputs)
        return kit.CreateResult(inputs["repository"], {"digest": digest})

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Copy what the registry lacks."""
        return {"digest": await asyncio.to_thread(self._copy, inputs)}

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Return the state, or None if the registry says that the copy is gone."""
        if not state:
            return None
        try:
            copies = _open_copies(state)
            manifest = await asyncio.to_thread(copies.find_manifest, state["digest"])
            if manifest is None:
                return None
        except image_registry.RegistryError as error:
            if not error.is_passing:
                raise
            context.warn(str(error))
        inputs = self.pick_inputs(state)
        return kit.ReadResult(resource_id, state, inputs)

    def _copy(self, inputs: Plain) -> str:
        source, reference = _open_source(inputs)
        return self._copier.copy(source, reference, _open_copies(inputs))

    async def _resolve(self, inputs: Plain) -> str:
        """Return the source's digest; empty if it is unknown or the registry fails."""
        image = inputs["source"]
        digest = _find_digest(image)
        needed = [image, inputs.get("sourceLogin"), inputs.get("authorities")]
        if digest or kit.contains_unknown(needed):
            return digest

        if image not in self._digests:
            source, tag = _open_source(inputs, _SECONDS)
            try:
                self._digests[image] = await asyncio.to_thread(source.find_digest, tag)
            except image_registry.RegistryError:
                self._digests[image] = ""
        return self._digests[image]


def _open_source(
    inputs: Plain,
    seconds: float | None = None,
) -> tuple[image_registry.Repository, str]:
    """Return where the source is, and its tag or digest there."""
    server, name, reference = names.split_reference(inputs["source"])
    login = inputs.get("sourceLogin")
    authorities = inputs["authorities"]
    source = image_registry.Repository(server, name, login, authorities, seconds)
    return source, reference


def _open_copies(inputs: Plain) -> image_registry.Repository:
    login = inputs["login"]
    return image_registry.Repository(
        login["serveraddress"],
        inputs["repository"],
        login,
        inputs["authorities"],
    )


def _find_digest(image: object) -> str:
    """Return the digest in an image's name; empty if it has none or is unknown."""
    return image.partition("@")[2] if isinstance(image, str) else ""
