"""The deletion of old images from a registry on this machine."""

import datetime
import itertools
import json
import pathlib
import time

import pytest

from azure_swarm import operate
from azure_swarm.cli.commands import clean_registry
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import image_registry
from tests.doubles import memory_registry, swarm_provider, virtual_time
from tests.doubles.fake_pulumi import FakePulumi, open_stack
from tests.unit.operate.stack import test_state as states

_NOW = datetime.datetime(2026, 12, 31, tzinfo=datetime.UTC)
# What cosign, oras and helm have pushed; `python -m tests.e2e.artifacts` records it.
RECORDED = json.loads(pathlib.Path(__file__).with_name("artifacts.json").read_text())


def make_stack(*resources, history=None, name="prod"):
    """Return a stack with the settings of its updates by day, the newest first."""
    export = states.make_export(*resources) if resources else None
    updates = [
        {"endTime": f"{day}T00:00:00.000Z", "config": config}
        for day, config in (history or {}).items()
    ]
    return FakePulumi(export, history=updates, stack=name, read_only=True)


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
    ) | {"urn": "azure-swarm:components:PrivateRegistry$pulumi:providers:docker::one"}


def clean(registry, *stacks, days="30"):
    own = make_stack(make_provider(registry), name="dev")
    own.others = stacks
    for other in stacks[1:]:
        other.stack = f"prod-{stacks.index(other)}"
    return clean_registry.run(open_stack(own), days, _NOW)


def make_running(*digests):
    return make_stack(states.make_resource("swarm:index:Service", images=digests))


def list_digests(registry):
    return {manifest.digest for manifest in registry.manifests.values()}


def add_recorded(registry):
    """Add the recorded manifests, and return the digests of those that must stay."""
    for item in RECORDED["stays"] + RECORDED["goes"]:
        fields = json.loads(item["content"])
        manifest = image_registry.Manifest(item["kind"], item["content"].encode())
        for reference in (manifest.digest, *item["tags"]):
            registry.manifests[item["repository"], reference] = manifest
        if "config" in fields:
            for layer in fields["layers"]:
                registry.blobs[item["repository"], layer["digest"]] = b""
            config = fields["config"]["digest"]
            registry.blobs[item["repository"], config] = item["config"].encode()
    return {item["digest"] for item in RECORDED["stays"]}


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
    config = b'{"created": "2026-01-01T00:00:00Z"}'
    parts = [
        registry.add_image("mirror/redis", part, config=config)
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


def test_what_cosign_oras_and_helm_pushed_stays_and_goes_with_its_image(
    registry, capsys
):
    staying = add_recorded(registry)

    assert clean(registry, make_running(RECORDED["running"])) == 0

    assert list_digests(registry) == staying
    head, *rows, undated, unattached, deleted = capsys.readouterr().out.splitlines()
    assert head.split() == ["repository", "digest", "kind", "built", "belongs", "to"]
    assert len(rows) == len(RECORDED["goes"])
    assert undated == "Keeping 1 image whose build date is unknown."
    assert (
        unattached
        == "Keeping 2 artifacts not attached to an image in this registry, such as Helm charts."
    )
    assert deleted == (
        "Deleted 2 images, 5 manifest lists, 9 signatures, 2 attestations, 2 SBOMs."
    )


def test_the_listing_says_what_each_thing_is_and_belongs_to(registry, capsys):
    image = add_image(registry, "2026-01-01")
    other = registry.add_index("shop/web")
    tag = image.replace(":", "-")
    registry.manifests["shop/web", tag] = registry.manifests["shop/web", other]

    clean(registry)

    assert capsys.readouterr().out.splitlines()[1:] == [
        f"shop/web    {other}  manifest list              {image[:19]}",
        f"shop/web    {image}  image          2026-01-01",
        "Deleted 1 image, 1 manifest list.",
    ]


@pytest.mark.parametrize("is_azure", [False, True])
def test_an_interrupted_run_breaks_nothing_and_the_next_ends_it(is_azure, monkeypatch):
    delete_image = image_registry.Repository.delete_image
    deletions = itertools.count()

    def delete_every_other(repository, digest):
        if next(deletions) % 2:
            raise KeyboardInterrupt
        delete_image(repository, digest)

    monkeypatch.setattr(image_registry.Repository, "delete_image", delete_every_other)
    with memory_registry.serve(is_azure=is_azure) as registry:
        add_recorded(registry)
        for item in RECORDED["stays"]:
            for reference in (item["digest"], *item["tags"]):
                del registry.manifests[item["repository"], reference]

        for _ in RECORDED["goes"][1:]:
            with pytest.raises(KeyboardInterrupt):
                clean(registry)
            for manifest in registry.manifests.values():
                assert set(manifest.images) <= list_digests(registry)
        clean(registry)

        assert registry.manifests == {}


def test_a_running_list_without_a_tag_keeps_its_parts(registry):
    part = add_image(registry, "2026-01-01")
    running = registry.add_index("shop/web", part)

    clean(registry, make_running(running))

    assert list_digests(registry) == {running, part}


def test_an_image_without_its_configuration_stays(registry, capsys):
    image = add_image(registry, "2026-01-01")
    registry.blobs.clear()

    clean(registry)

    assert list_digests(registry) == {image}
    assert capsys.readouterr().out.splitlines() == [
        "Keeping 1 image whose build date is unknown.",
        f"Otherwise, registry {registry.address} has only images that are needed, "
        "or newer than 2026-12-01.",
    ]


def test_a_part_that_has_lost_a_layer_goes_with_its_list(registry):
    old = registry.add_index("shop/web", add_image(registry, "2026-01-01"))
    del registry.manifests["shop/web", "2026-01-01"]
    registry.manifests["shop/web", "1"] = registry.manifests["shop/web", old]
    del registry.blobs["shop/web", memory_registry.hash_content(b"2026-01-01")]

    clean(registry)

    assert registry.manifests == {}


def test_only_azure_lists_images_that_have_lost_their_tag(registry):
    old = add_image(registry, "2026-01-01")
    del registry.manifests["shop/web", "2026-01-01"]

    clean(registry)

    assert (("shop/web", old) in registry.manifests) is not registry.is_azure


@pytest.mark.parametrize("days", ["0", "-1", "all", ""])
def test_a_wrong_age_is_refused(registry, days):
    with pytest.raises(
        operate.ToolError,
        match=rf"^--days must be a number from 1 to 9999; got '{days}'\.$",
    ):
        clean(registry, days=days)


def test_the_registry_of_others_is_left_alone(registry):
    pulumi = make_stack(
        make_provider(registry),
        states.make_resource("azure-swarm:components:ExistingRegistry"),
    )

    with pytest.raises(
        operate.ToolError,
        match=r"^Stack prod did not create the registry 127.* so it deletes nothing there",
    ):
        clean_registry.run(open_stack(pulumi), "30", _NOW)


def test_a_registry_of_the_programs_own_is_none_of_ours():
    pulumi = make_stack(
        states.make_resource("pulumi:providers:docker"),
        states.make_resource("docker:index/registryImage:RegistryImage"),
    )

    with pytest.raises(
        operate.ToolError, match=r"^Stack prod has no registry that azure-swarm manages"
    ):
        clean_registry.run(open_stack(pulumi), "30", _NOW)


def test_a_registry_that_is_half_deployed_needs_another_up():
    pulumi = make_stack(
        states.make_resource("azure-swarm:components:PrivateRegistry"),
        states.make_resource("azure-native:containerregistry:Registry"),
    )

    with pytest.raises(operate.ToolError, match="has not finished"):
        clean_registry.run(open_stack(pulumi), "30", _NOW)


def test_without_a_registry_there_is_nothing_to_clean():
    with pytest.raises(operate.ToolError, match=r"^Stack prod is not deployed"):
        clean_registry.run(open_stack(make_stack()), "30", _NOW)


@pytest.mark.parametrize(
    ("status", "said"),
    [
        (401, "refuses the login for"),
        (429, "returned HTTP 429 for"),
        (503, "returned HTTP 503"),
    ],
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
        return operate.run(work(None))

    assert clean_registry.run(open_stack(pulumi, connect=connect), "30", _NOW) == 0
    assert users == ["azureuser"]
    assert ("shop/web", old) not in registry.manifests


@pytest.mark.parametrize(("written", "tag"), [(":1.4", "1.4"), ("", "latest")])
def test_an_image_that_a_service_names_by_its_tag_stays(registry, written, tag):
    named = add_image(registry, "2026-01-01", "tools/backup")
    other = add_image(registry, "2026-01-02", "tools/other")
    for repository, digest in (("tools/backup", named), ("tools/other", other)):
        registry.manifests[repository, tag] = registry.manifests[repository, digest]
    # Hosts pull from a registry of blobs at another address than the one for pushing.
    spec = _make_spec(f"10.0.0.254/tools/backup{written}")

    clean(registry, make_stack(states.make_service("shop_backup", spec=spec)))

    assert list_digests(registry) == {named}


def _make_spec(image):
    return {"TaskTemplate": {"ContainerSpec": {"Image": image}}}


@pytest.fixture
def provider():
    running = swarm_provider.SwarmProvider("manager-0")
    running.join_all()
    running.machines.boot("box")
    for host in ("manager-0", "box"):
        _set_containers(running, host)
    return running


def _set_containers(provider, host, *containers):
    """Set the answer to /containers/json."""
    provider.machines.all[host].containers["json"] = list(containers)


def _list_hosts():
    access = {**states.ACCESS, "operatorPrivateKey": states.make_secret("key")}
    return [
        states.make_resource("pulumi:providers:swarm", **access),
        states.make_node("manager-0", "manager"),
        states.make_resource("swarm:index:HostReady", host="box"),
    ]


def _clean_with_hosts(registry, provider, own=(), other=()):
    """Clean the registry of dev. The resources are those of dev and of prod."""
    dev = FakePulumi(states.make_export(make_provider(registry), *own))
    dev.others = [make_stack(*other)]

    def connect(_access, work):
        return virtual_time.run(work(provider.machines))

    clean_registry.run(open_stack(dev, connect=connect), "30", _NOW)


@pytest.mark.parametrize("replicas", [1, 0])
def test_what_a_service_has_and_would_roll_back_to_stays_after_its_tag_has_moved(
    registry, provider, replicas
):
    days = ("2026-01-01", "2026-01-02", "2026-01-03", "2026-01-04")
    _unused, former, running, tagged = (add_image(registry, day) for day in days)
    image = f"{registry.address}/shop/web:2026-01-04"
    spec = _make_spec(image) | {"Mode": {"Replicated": {"Replicas": replicas}}}
    provider.swarm.objects.digests[image] = former
    service = provider.create("Service", {"name": "shop_web", "spec": spec})
    provider.swarm.objects.digests[image] = running
    provider.update(service, name="shop_web", spec=spec)
    recorded = states.make_service("shop_web", spec=spec)

    _clean_with_hosts(registry, provider, other=[*_list_hosts(), recorded])

    assert list_digests(registry) == {former, running, tagged}


@pytest.mark.parametrize(
    ("labels", "status", "stays"),
    [
        (None, "running", True),
        ({}, "exited", True),
        ({"com.docker.swarm.task.id": "1"}, "running", True),
        ({"com.docker.swarm.task.id": "1"}, "exited", False),
    ],
)
def test_the_image_of_a_container_stays_unless_that_is_an_ended_task(
    registry, provider, labels, status, stays
):
    digest = add_image(registry, "2026-01-01")
    container = {
        "Image": f"{registry.address}/shop/web:moved",
        "ImageID": registry.manifests["shop/web", digest].config,
        "Labels": labels,
        "State": status,
    }
    _set_containers(provider, "box", container)

    _clean_with_hosts(registry, provider, _list_hosts())

    assert (digest in list_digests(registry)) is stays


@pytest.mark.parametrize("host", ["manager-0", "box"])
def test_nothing_goes_while_a_host_is_silent(registry, provider, host):
    old = add_image(registry, "2026-01-01")
    provider.machines.stop(host)

    with pytest.raises(
        operate.ToolError,
        match=(
            "^Nothing was deleted, because the images that stack dev uses .*'./azure-swarm "
            f"wake'.*{host}"
        ),
    ):
        _clean_with_hosts(registry, provider, _list_hosts())

    assert list_digests(registry) == {old}


def test_a_stack_that_hides_a_spec_is_asked(registry, provider):
    hidden = states.make_service("shop_web", spec={**states.SECRET, "ciphertext": "x"})
    provider.machines.stop("manager-0")

    with pytest.raises(
        operate.ToolError,
        match=r"^Nothing was deleted, because the images that stack prod",
    ):
        _clean_with_hosts(registry, provider, other=[*_list_hosts(), hidden])


def test_a_stack_with_another_registry_may_sleep(registry, provider):
    add_image(registry, "2026-01-01")
    provider.machines.stop("manager-0")
    resources = [*_list_hosts(), states.make_service("shop_web")]

    _clean_with_hosts(registry, provider, other=resources)

    assert registry.manifests == {}
