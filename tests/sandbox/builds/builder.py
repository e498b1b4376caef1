"""A private engine with a registry, and projects that build on it with the real Docker plugin."""

import contextlib
import json
import pathlib
import ssl
import urllib.request
from collections.abc import Iterator
from typing import Any

from azure_swarm.sandbox import certificates
from azure_swarm.sandbox.images import names
from tests import private_engine, waiting
from tests.sandbox import docker, pulumi_project

_START_REGISTRY = """
echo '{version: 0.1, storage: {filesystem: {rootdirectory: /tmp}},
    http: {addr: ":5000", tls: {certificate: /tls.pem, key: /tls.pem}}}' >/tmp/config
exec timeout 3600 docker-registry serve /tmp/config
"""
# The image is made from the engine's own files, so that nothing is downloaded.
_PUSH_BASE = """
cd "$(mktemp -d)"; mkdir bin etc tmp; cp /bin/busybox bin; echo "$2" >edition
for name in $(busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
tar -c . | docker import --change 'ENV PATH=/bin' - "$1"
docker push "$1"
"""
_MEDIA_TYPES = (
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.v2+json",
)


class Builder:
    """An engine, and a registry that has the image `base` with a shell."""

    def __init__(self, engine: private_engine.PrivateEngine, bundle: pathlib.Path):
        self.engine = engine
        self.bundle = bundle
        self.registry = f"{engine.read_address()}:5000"
        self.base = f"{self.registry}/base:1"
        self._tls = ssl.create_default_context(cafile=bundle)

    def push_base(self, image: str, edition: str = "") -> None:
        """Push an image with a shell, and with a text in its file /edition."""
        self.engine.execute("sh", "-ec", _PUSH_BASE, "sh", image, edition)

    def prune(self) -> None:
        """Delete the engine's images and build cache, so that it is like a new CI runner."""
        self.engine.docker("system", "prune", "--all", "--force")

    def read_file(self, reference: str, path: str = "/result") -> str:
        """Return a file of a pushed image."""
        options = ("--rm", "--pull=always", "--network=none")
        return self.engine.docker("run", *options, reference, "cat", path)

    def read_manifest(self, reference: str) -> Any:
        """Return the manifest or the index that a reference with a digest names."""
        return self._read(reference, "manifests", reference.partition("@")[2])

    def read_config(self, reference: str) -> Any:
        """Return the configuration of the only image in a pushed index."""
        (manifest,) = self._list_manifests(reference, "image")
        return self._read(reference, "blobs", manifest["config"]["digest"])

    def read_attestations(self, reference: str) -> dict[str, Any]:
        """Return the predicates of the attestations in a pushed index, by their types."""
        statements = [
            self._read(reference, "blobs", layer["digest"])
            for manifest in self._list_manifests(reference, "attestation-manifest")
            for layer in manifest["layers"]
        ]
        return {entry["predicateType"]: entry["predicate"] for entry in statements}

    def is_registry_ready(self) -> bool:
        """Return whether the registry responds."""
        try:
            self._get("")
        except OSError:
            return False
        return True

    def _list_manifests(self, reference: str, kind: str) -> list[Any]:
        return [
            self._read(reference, "manifests", entry["digest"])
            for entry in self.read_manifest(reference)["manifests"]
            if entry.get("annotations", {}).get("vnd.docker.reference.type", "image")
            == kind
        ]

    def _read(self, reference: str, kind: str, digest: str) -> Any:
        repository = reference.partition("/")[2].partition("@")[0]
        return self._get(f"{repository}/{kind}/{digest}")

    def _get(self, path: str) -> Any:
        request = urllib.request.Request(
            f"https://{self.registry}/v2/{path}",
            headers={"Accept": ", ".join(_MEDIA_TYPES)},
        )
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=self._tls),
        )
        with opener.open(request, timeout=30) as response:
            return json.load(response)


@contextlib.contextmanager
def start(folder: pathlib.Path) -> Iterator[Builder]:
    """Start a builder that keeps its certificates in a folder, and remove it afterwards."""
    bundle = certificates.ensure_bundle(folder)
    trust = (f"--volume={bundle}:/bundle.pem:ro", "--env=SSL_CERT_FILE=/bundle.pem")
    with private_engine.start(*trust) as engine:
        certificate = folder / "tls.pem"
        pair = certificates.make_server_certificate(folder, engine.read_address())
        certificate.write_bytes(b"".join(pair))
        registry = docker.check_output(
            "run",
            "--detach",
            "--rm",
            f"--label={private_engine.LABEL}",
            f"--network=container:{engine.container}",
            f"--volume={certificate}:/tls.pem:ro",
            "--entrypoint=sh",
            names.services_image(),
            "-ec",
            _START_REGISTRY,
        )
        try:
            builder = Builder(engine, bundle)
            waiting.wait_for(builder.is_registry_ready, 60, "the registry responds")
            builder.push_base(builder.base)
            yield builder
        finally:
            docker.run("rm", "--force", "--volumes", registry)


class Project(pulumi_project.Project):
    """A project that builds the services of its compose file on a builder."""

    def __init__(self, folder: pathlib.Path, builder: Builder) -> None:
        environment = {
            "BASE": builder.base,
            "DOCKER_HOST": builder.engine.host,
            "REGISTRY": builder.registry,
            "SSL_CERT_FILE": str(builder.bundle),
        }
        super().__init__(folder, "builds/program.py", environment)
        self._base = builder.base

    def write(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        super().write(name, text)

    def write_dockerfile(self, steps: str, name: str = "web/Dockerfile") -> None:
        """Write a Dockerfile that starts from the builder's base image."""
        self.write(name, f"FROM {self._base}\n{steps}\n")

    def write_compose(self, builds: dict[str, Any], **sections: Any) -> None:
        """Write a compose file whose services have these `build` keys."""
        services = {name: {"build": keys} for name, keys in builds.items()}
        self.write("compose.yaml", json.dumps({"services": services, **sections}))

    def read_references(self) -> dict[str, str]:
        """Return the pushed image of each service, with its digest."""
        return json.loads(self.run("stack", "output", "--json").stdout)

    def read_state(self) -> str:
        """Return the state with its secrets decrypted."""
        done = self.run("stack", "export", "--show-secrets")
        assert done.returncode == 0, done.stderr
        return done.stdout

    def build(self, keys: dict[str, Any], **sections: Any) -> str:
        """Build the folder `web` with these `build` keys, and return the pushed image."""
        self.write_compose({"web": {"context": "web", **keys}}, **sections)
        self.up()
        return self.read_references()["web"]
