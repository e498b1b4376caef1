"""The deletion of old images from a registry on this machine."""

import datetime
import json
import time

import pytest

import tools
from azure_swarm.providers import kit
from tests.doubles import memory_registry
from tests.doubles.fake_pulumi import FakePulumi
from tests.unit.operate.stack import test_state as states
from tools.operate.cloud import Cloud
from tools.operate.commands import clean_registry

_NOW = datetime.datetime(2026, 12, 31, tzinfo=datetime.UTC)


def make_stack(*resources, history=None):
    """Return a stack with the settings of its updates by day, the newest first."""
    export = states.make_export(*resources) if resources else None
    updates = [
        {"endTime": f"{day}T00:00:00.000Z", "config": config}
        for day, config in (history or {}).items()
    ]
    return FakePulumi(export, history=updates, stack="prod", read_only=True)


@pytest.fixture(params=[False, True])
def registry(request):
    with memory_registry.serve(is_azure=request.param) as running:
        yield running


def add_image(registry, built, repository="shop/web"):
    """Add an image that was built on a day, with a tag, and return its digest."""
    digest = registry.add_image(
        repository,
        built.encode(),
        config=json.dumps({"created": f"{built}T00:00:00Z"}).encode(),
    )
    registry.manifests[repository, built] = registry.manifests[repository, digest]
    return digest


def make_provider(registry):
    login = registry.login
    account = {
        "address": login["serveraddress"],
        "username": login["username"],
        "password": login["password"],
    }
    return states.make_resource(
        "pulumi:providers:docker",
        registryAuth=states.make_secret(json.dumps([account])),
    )


def clean(registry, *stacks, days="30"):
    own = make_stack(make_provider(registry))
    return clean_registry.run(own, Cloud.SANDBOX, days, [own, *stacks], _NOW)


def test_old_images_go_unless_a_stack_runs_them_or_can_go_back_to_them(
    registry, capsys
):
    days = ("2026-01-01", "2026-01-02", "2026-01-03", "2026-01-04", "2026-12-30")
    old, running, earlier, long_gone, new = (add_image(registry, day) for day in days)
    other = add_image(registry, "2025-01-01", "gone/service")
    image = {
        "TaskTemplate": {"ContainerSpec": {"Image": f"elsewhere/shop/web@{running}"}}
    }
    history = {
        "2026-12-20": {},
        # What this wrote was replaced on December 20.
        "2026-06-01": {
            "azure-swarm:imageDigests": {"value": json.dumps({"shop_web": earlier})}
        },
        "2026-05-01": {
            "azure-swarm:imageDigests": {"value": json.dumps({"shop_web": long_gone})}
        },
    }

    assert (
        clean(
            registry,
            make_stack(
                states.make_resource("swarm:index:Service", spec=image), history=history
            ),
        )
        == 0
    )

    assert {digest for _, digest in registry.manifests if ":" in digest} == {
        running,
        earlier,
        new,
    }
    output = capsys.readouterr().out
    assert all(digest in output for digest in (old, long_gone, other))
    assert output.endswith("Deleted 3 images.\n")


def test_the_parts_of_an_image_for_several_architectures_stay_and_go_with_it(registry):
    parts = [
        registry.add_image("mirror/redis", part)
        for part in (b"amd64", b"arm64", b"old amd64", b"old arm64")
    ]
    needed = registry.add_index("mirror/redis", *parts[:2])
    old = registry.add_index("mirror/redis", *parts[2:])
    for tag, digest in (("8", needed), ("7", old)):
        registry.manifests["mirror/redis", tag] = registry.manifests[
            "mirror/redis", digest
        ]

    assert (
        clean(
            registry,
            make_stack(states.make_resource("swarm:index:ImageCopy", digest=needed)),
        )
        == 0
    )

    assert {digest for _, digest in registry.manifests} == {*parts[:2], needed, "8"}


def test_only_azure_lists_images_that_have_lost_their_tag(registry):
    old = add_image(registry, "2026-01-01")
    del registry.manifests["shop/web", "2026-01-01"]

    clean(registry)

    assert (("shop/web", old) in registry.manifests) is not registry.is_azure


@pytest.mark.parametrize("days", ["0", "-1", "all", ""])
def test_a_wrong_age_is_refused(registry, days):
    with pytest.raises(
        tools.ToolError,
        match=rf"^DAYS must be a number from 1 to 9999; got '{days}'\.$",
    ):
        clean(registry, days=days)


def test_the_registry_of_others_is_left_alone(registry):
    pulumi = make_stack(
        make_provider(registry),
        states.make_resource("azure-swarm:components:ExistingRegistry"),
    )

    with pytest.raises(
        tools.ToolError,
        match=r"^Stack prod did not create the registry 127.* so it deletes nothing there",
    ):
        clean_registry.run(pulumi, Cloud.SANDBOX, "30", [pulumi], _NOW)


def test_without_a_registry_there_is_nothing_to_clean():
    with pytest.raises(tools.ToolError, match=r"^Stack prod is not deployed"):
        clean_registry.run(make_stack(), Cloud.SANDBOX, "30", [], _NOW)


@pytest.mark.parametrize(
    ("status", "said"),
    [(401, "refuses the login for"), (429, "answers 429 about"), (503, "answers 503")],
)
def test_a_registry_that_refuses_is_one_sentence(registry, monkeypatch, status, said):
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)
    registry.refusals = [status] * 9

    with pytest.raises(
        kit.ResourceError,
        match=rf"^Registry {registry.address} {said}.* its images: Not now\.$",
    ):
        clean(registry)


def test_a_registry_that_only_its_host_reaches_is_reached_over_ssh(registry):
    settings = {
        "user": "azureuser",
        "caPublicKey": "CA",
        "operatorPrivateKey": states.make_secret("key"),
    }
    # Any free port here: this registry answers without the host.
    providers = [settings, {**settings, "forwards": {"127.0.0.1:0": "registry:5000"}}]
    resources = (
        states.make_resource("pulumi:providers:swarm", **provider)
        for provider in providers
    )
    pulumi = make_stack(make_provider(registry), *resources)
    old = add_image(registry, "2026-01-01")
    users = list[str]()

    def connect(access, work):
        users.append(access.user)
        return tools.run(work(None))

    assert clean_registry.run(pulumi, Cloud.SANDBOX, "30", [pulumi], _NOW, connect) == 0
    assert users == ["azureuser"]
    assert ("shop/web", old) not in registry.manifests
