"""After the cleaning of a real registry, cosign and helm still accept what stays."""

import json
import subprocess
import types

import pytest

from azure_swarm.providers.swarm.transport import image_registry
from tests.e2e import artifacts
from tests.unit.operate.commands import test_clean_registry as cleaning

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def programs(tmp_path_factory):
    return artifacts.install(tmp_path_factory.mktemp("conda") / "programs")


@pytest.fixture(params=artifacts.SERVERS)
def registry(request):
    with artifacts.serve(request.param) as running:
        yield running


def test_signatures_sboms_and_charts_stay_and_go_with_their_images(
    registry, programs, tmp_path
):
    server, collect_garbage = registry
    publisher = artifacts.Publisher(programs, tmp_path, server)
    (release, platform, sbom), staying, going = artifacts.fill(publisher)
    login = {"serveraddress": server, "username": "any", "password": "any"}
    # A state also has the ID of an image, which is the digest of a blob.
    image = staying["shop/web", platform.partition("@")[2]]
    identifier = json.loads(image["content"])["config"]["digest"]
    stack = cleaning.make_running(platform, identifier)

    assert cleaning.clean(types.SimpleNamespace(login=login), stack) == 0
    subprocess.run(collect_garbage, check=True, stdout=subprocess.DEVNULL)

    assert artifacts.read_registry(server) == staying
    for name, digest in going:
        assert image_registry.Repository(server, name).find_manifest(digest) is None
    for form in artifacts.FORMATS:
        for reference in (release, platform, sbom):
            publisher.verify("verify", form, reference)
        publisher.verify("verify-attestation", form, "--type=spdxjson", release)
    elsewhere = {"COSIGN_REPOSITORY": f"{server}/signatures"}
    publisher.verify("verify", artifacts.FORMATS[0], release, **elsewhere)
    publisher.verify("verify", artifacts.FORMATS[0], f"{server}/shop/tool:1")
    publisher.verify("verify", f"{server}/charts/shop:0.1.0")
    assert "2026-01-02" in publisher.run("cosign", "download", "sbom", release)
    publisher.run("helm", "pull", "--plain-http", f"oci://{server}/charts/shop")
