"""A mirrored image follows the hosts' processor, under Pulumi's real engine."""

from unittest import mock

import pytest

from azure_swarm.providers.swarm.transport import image_copier, image_registry
from tests.doubles import memory_registry
from tests.edits.small_stack import SmallStack

# An open stack has doubles in their place.
_REPOSITORY = image_registry.Repository
_COPIER = image_copier.Copier
_LAYERS = {"linux/amd64": b"x64", "linux/arm64": b"arm", "windows/amd64": b"windows"}


@pytest.mark.long
def test_the_copy_is_for_old_and_new_hosts_while_they_change(tmp_path, monkeypatch):
    monkeypatch.setenv("AZURE_SWARM_CACHE", str(tmp_path / "cache"))
    stack = SmallStack(tmp_path)
    with (
        memory_registry.serve() as source,
        memory_registry.serve() as target,
        stack.open(),
        mock.patch.object(image_registry, "Repository", _REPOSITORY),
        mock.patch.object(image_copier, "Copier", _COPIER),
    ):
        source.add_platforms("web", "1", _LAYERS)
        (tmp_path / "program/site.yaml").write_text(
            f"services: {{page: {{image: '{source.address}/web:1'}}}}\n"
        )
        account = ":".join(memory_registry.LOGIN.values())
        stack.configure(
            applications=["site=site.yaml"],
            mirroredImages=["*"],
            registryServer=target.address,
            registryAccounts=dict.fromkeys((source.address, target.address), account),
        )
        assert stack.project.up().error == ""
        stack.project._azure["AZURE_SWARM_PLATFORM"] = "linux/arm64"

        assert stack.project.up().error == ""

        assert stack.project.preview().changes == []
    platforms = [list(manifest.platforms) for manifest in target.manifests.values()]
    assert ["linux/amd64", "linux/arm64"] in platforms
    assert len(source.pulls) == 3
