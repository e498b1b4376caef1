"""Registries in memory, and a Docker provider that builds on the caller's machine.

An image contains only a version: the text of the file `version` in its build context.
"""

import collections
import json
import pathlib

from azure_swarm.engine_api import names
from azure_swarm.providers import kit
from azure_swarm.providers.kit import provider
from azure_swarm.providers.swarm.transport import manifests
from tests.upgrade import world

_OCI_IMAGE = "application/vnd.oci.image.manifest.v1+json"
_CONFIG = b'{"os": "linux"}'
# The emulator of Azure gives its registries loopback addresses.
_PRIVATE = "127."


class Registries:
    """The private registries of the stacks, and public ones that have every tag."""

    def __init__(self):
        self.tags = {}
        """The version that a public tag such as `mysql:9` points to; default "first"."""
        self.versions = {}
        """The version of every image that ever existed, by digest."""
        self.repositories = collections.defaultdict(dict)
        """By server and repository name, the manifests by tag and by digest."""

    def create_image(self, version, builder=""):
        """Return an image's manifest. As with Docker, each builder gets another digest."""
        fields = {
            "config": {"digest": "sha256:" + "0" * 64, "size": len(_CONFIG)},
            "annotations": {"version": version, "builder": builder},
        }
        manifest = manifests.Manifest(_OCI_IMAGE, json.dumps(fields).encode())
        self.versions[manifest.digest] = version
        return manifest

    def open(self, server, name, *_login, **_options):
        """Return a repository, in place of `image_registry.Repository`."""
        return _Repository(self, server, name)

    def find_digest(self, image):
        """Return the digest of an image; empty if its registry does not have it."""
        server, name, reference = names.split_reference(image)
        return self.open(server, name).find_digest(reference)

    def delete(self, image):
        """Delete an image, given with its digest, from its registry."""
        server, name, digest = names.split_reference(image)
        self.open(server, name).delete_image(digest)


class _Repository:
    """The images of one name. See `image_registry.Repository` for the methods."""

    def __init__(self, registries, server, name):
        self.server = server
        self.name = name
        self._registries = registries
        self._manifests = registries.repositories[server, name]

    def find_manifest(self, reference):
        is_tag = ":" not in reference
        if is_tag and not self.server.startswith(_PRIVATE):
            image = f"{self.server}/{self.name}:{reference}"
            image = image.removeprefix(f"{names.DOCKER_HUB}/").removeprefix("library/")
            version = f"{image}={self._registries.tags.get(image, 'first')}"
            self.put_manifest(self._registries.create_image(version), reference)
        return self._manifests.get(reference)

    def find_digest(self, reference):
        manifest = self.find_manifest(reference)
        return manifest.digest if manifest else ""

    def put_manifest(self, manifest, tag=""):
        self._manifests[manifest.digest] = manifest
        if tag:
            self._manifests[tag] = manifest

    def list_repositories(self):
        return [
            name
            for (server, name), images in self._registries.repositories.items()
            if server == self.server and images
        ]

    def list_images(self):
        return [reference for reference in self._manifests if ":" in reference]

    def list_tags(self):
        return [reference for reference in self._manifests if ":" not in reference]

    def delete_image(self, digest):
        for reference, manifest in list(self._manifests.items()):
            if manifest.digest == digest:
                del self._manifests[reference]

    def has_blob(self, _digest):
        return True

    def read_blob(self, _digest, _size):
        yield _CONFIG


class _Image(kit.ResourceType):
    description = "Documented by pulumi-docker."

    def __init__(self, registries, checkout):
        self._registries = registries
        self._checkout = checkout

    def deletes_first(self, state, inputs):
        # Pulumi's Terraform bridge does this for a resource with an explicit name.
        return True


class _Build(_Image):
    """An image that exists only in the Docker engine that built it."""

    token = world._RemoteImage.token
    inputs = world._RemoteImage.inputs
    outputs = world._RemoteImage.outputs

    async def create(self, context, inputs):
        file = pathlib.Path(inputs["build"]["context"], "version")
        version = _read_version(self._checkout.folder / "deploy" / file)
        self._checkout.builds.append(version)
        self._checkout.build_inputs.append(self._read_secrets(inputs["build"]))
        if "typo" in version:
            raise kit.ResourceError("Error running buildx build: failed to solve")

        builder = f"{self._checkout.name} {inputs['triggers']}"
        image = self._registries.create_image(version, builder)
        self._checkout.images[inputs["name"]] = image
        return kit.CreateResult(image.digest, {"imageId": image.digest})

    def _read_secrets(self, build):
        """Return a build's inputs, with the `value` that the builder reads for each secret."""
        secrets = []
        for secret in build.get("secrets") or ():
            if "env" in secret:
                value = self._checkout.variables.get(secret["env"], "")
            else:
                value = (self._checkout.folder / "deploy" / secret["src"]).read_text()
            secrets.append({**secret, "value": value})
        return {**build, "secrets": secrets}

    async def read(self, context, resource_id, state):
        image = self._checkout.images.get(state["name"])
        if image is None:
            return None
        outputs = state | {"imageId": image.digest}
        return kit.ReadResult(image.digest, outputs, self.pick_inputs(state))

    async def delete(self, context, resource_id, state):
        if not state.get("keepLocally"):
            self._checkout.images.pop(state["name"], None)


class _Push(_Image):
    """A tag in a registry, pushed from the local Docker engine."""

    token = world._RegistryImage.token
    inputs = world._RegistryImage.inputs
    outputs = world._RegistryImage.outputs

    async def create(self, context, inputs):
        server, name, tag = names.split_reference(inputs["name"])
        image = self._checkout.images.get(inputs["name"])
        if image is None:
            raise kit.ResourceError(
                "Error pushing docker image: "
                f"An image does not exist locally with the tag: {server}/{name}"
            )
        self._registries.open(server, name).put_manifest(image, tag)
        return kit.CreateResult(image.digest, {"sha256Digest": image.digest})

    async def read(self, context, resource_id, state):
        digest = self._registries.find_digest(state["name"])
        if not digest:
            return None
        outputs = state | {"sha256Digest": digest}
        return kit.ReadResult(resource_id, outputs, self.pick_inputs(state))

    async def delete(self, context, resource_id, state):
        if not state.get("keepRemotely"):
            self._registries.delete(f"{state['name']}@{state['sha256Digest']}")


def _read_version(file):
    return file.read_text() if file.exists() else "ours"


def make_plugin(registries, checkout):
    """Return the Docker provider on the machine of a checkout."""
    types = [_Build(registries, checkout), _Push(registries, checkout)]
    config = {"registryAuth": kit.Property("any", "")}
    return provider.Plugin("docker", "5.2.0", types, config)
