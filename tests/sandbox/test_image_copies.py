"""Copies into a real registry that asks for tokens, and Docker's engine that pulls them."""

import io
import json
import tarfile
from concurrent import futures

import pytest
from cryptography.hazmat.primitives import serialization

from azure_swarm.providers.swarm.transport import image_registry
from azure_swarm.providers.swarm.types import image_copy
from azure_swarm.sandbox.images import names
from tests import ports
from tests.doubles import memory_registry, token_server, virtual_time
from tests.sandbox import docker, web
from tests.unit.sandbox import azure
from tests.waiting import wait_for

_OCI = "application/vnd.oci.image"
_PLATFORMS = ("linux/amd64", "linux/arm64", "windows/amd64")


@pytest.fixture(autouse=True)
def cache(monkeypatch, tmp_path):
    monkeypatch.setenv("AZURE_SWARM_CACHE", str(tmp_path))


@pytest.fixture(scope="module")
def tokens():
    with token_server.serve() as server:
        yield server


@pytest.fixture(scope="module")
def login(tokens, tmp_path_factory):
    """Start Debian's registry, and return its account."""
    port = ports.reserve()
    folder = tmp_path_factory.mktemp("registry")
    token = {
        "realm": tokens.realm,
        "service": "the registry",
        "issuer": token_server.ISSUER,
        "rootcertbundle": "/config/tokens.pem",
    }
    config = {
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": "/tmp/images"}},
        "http": {"addr": f"127.0.0.1:{port}"},
        "auth": {"token": token},
    }
    (folder / "config.yml").write_text(json.dumps(config))
    (folder / "tokens.pem").write_bytes(
        tokens.certificate.public_bytes(serialization.Encoding.PEM)
    )
    container = docker.check_output(
        "run",
        "--detach",
        "--network=host",
        f"--volume={folder}:/config:ro",
        "--entrypoint=docker-registry",
        names.services_image(),
        "serve",
        "/config/config.yml",
    )
    try:
        wait_for(
            lambda: web.accepts_connections("127.0.0.1", port), 60, "a registry listens"
        )
        yield {**token_server.LOGIN, "serveraddress": f"127.0.0.1:{port}"}
    finally:
        docker.run("rm", "--force", container)


@pytest.fixture
def source():
    with memory_registry.serve() as registry:
        yield registry


def add_blob(source, kind, content):
    digest = memory_registry.hash_content(content)
    source.blobs["web", digest] = content
    return {"mediaType": kind, "digest": digest, "size": len(content)}


def add_manifest(source, kind, fields):
    content = json.dumps({"schemaVersion": 2, "mediaType": kind, **fields}).encode()
    manifest = image_registry.Manifest(kind, content)
    source.manifests["web", manifest.digest] = manifest
    return {"mediaType": kind, "digest": manifest.digest, "size": len(content)}


def add_image(source, *files):
    """Add web:1 for three platforms, with a layer for each file; return its digest."""
    layers = []
    for file in files:
        content = io.BytesIO()
        with tarfile.open(fileobj=content, mode="w") as archive:
            archive.addfile(tarfile.TarInfo(file))
        layers.append(add_blob(source, f"{_OCI}.layer.v1.tar", content.getvalue()))
    rootfs = {"type": "layers", "diff_ids": [layer["digest"] for layer in layers]}

    images = []
    for name in _PLATFORMS:
        platform = dict(zip(("os", "architecture"), name.split("/"), strict=True))
        content = json.dumps({**platform, "rootfs": rootfs}).encode()
        config = add_blob(source, f"{_OCI}.config.v1+json", content)
        fields = {"config": config, "layers": layers}
        image = add_manifest(source, memory_registry.IMAGE, fields)
        images.append({**image, "platform": platform})
    digest = add_manifest(source, memory_registry.INDEX, {"manifests": images})[
        "digest"
    ]
    source.manifests["web", "1"] = source.manifests["web", digest]
    return digest


def copy(type_, source, login, repository, platforms=()):
    inputs = {
        "source": f"{source.address}/web:1",
        "sourceLogin": source.login,
        "repository": repository,
        "login": login,
        "authorities": [],
        "platforms": list(platforms),
    }
    created = virtual_time.run_in_real_time(type_.create(azure.CONTEXT, inputs))
    return created.outputs["digest"]


def list_downloads(source):
    """Return a list that gets each blob that is downloaded from now on."""
    downloads = []

    def note(_method, path):
        if path.startswith("/storage/"):
            downloads.append(path)

    source.on_request = note
    return downloads


def test_parallel_copies_mount_their_common_layers(source, login):
    digest = add_image(source, *"abcdefgh")
    downloads = list_downloads(source)
    type_ = image_copy.ImageCopy()

    with futures.ThreadPoolExecutor(5) as pool:
        copies = [
            pool.submit(copy, type_, source, login, f"parallel/{name}")
            for name in "vwxyz"
        ]

    assert {copy.result() for copy in copies} == {digest}
    assert len(downloads) == len(source.blobs)


def test_layers_are_sent_again_without_the_right_to_mount_them(source, login, tokens):
    digest = add_image(source, "refused")
    downloads = list_downloads(source)
    type_ = image_copy.ImageCopy()
    copy(type_, source, login, "closed")
    tokens.forbidden.add("closed")

    assert copy(type_, source, login, "open") == digest
    assert len(downloads) == 2 * len(source.blobs)


@pytest.mark.parametrize("count", [1, 2])
def test_docker_pulls_a_copy_for_some_platforms(source, login, tmp_path, count):
    add_image(source, f"pulled-{count}")
    own = docker.check_output("version", "--format={{.Server.Os}}/{{.Server.Arch}}")
    platforms = [own, "windows/amd64"][:count]
    server = login["serveraddress"]
    account = (f"--username={login['username']}", "--password-stdin", server)
    docker.check_output("login", *account, data=login["password"], config=tmp_path)

    digest = copy(image_copy.ImageCopy(), source, login, "pulled", platforms)

    image = f"{server}/pulled@{digest}"
    docker.check_output("pull", image, config=tmp_path)
    (pulled,) = docker.inspect(image)
    docker.check_output("rmi", image)
    assert f"{pulled['Os']}/{pulled['Architecture']}" == own
