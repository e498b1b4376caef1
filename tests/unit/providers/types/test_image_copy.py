"""ImageCopy between two registries on this machine."""

import dataclasses
import json
import shutil
import ssl
import time
from concurrent import futures

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.types import image_copy
from azure_swarm.sandbox import certificates
from tests.doubles import memory_registry, virtual_time
from tests.doubles.memory_registry import Manifest, hash_content
from tests.unit.sandbox import azure

BASE = b"base" * 1000
WEB = b"web"
PLATFORMS = {
    "linux/amd64": b"x64",
    "linux/arm64/v8": b"arm",
    "windows/amd64": b"windows",
    "unknown/unknown": b"attestation",
}


@pytest.fixture(autouse=True)
def cache(monkeypatch, tmp_path):
    """Return the folder with the manifests that this machine has read."""
    monkeypatch.setenv("AZURE_SWARM_CACHE", str(tmp_path / "cache"))
    return tmp_path / "cache/manifests"


@pytest.fixture
def source():
    with memory_registry.serve() as registry:
        yield registry


@pytest.fixture
def target():
    with memory_registry.serve() as registry:
        yield registry


@pytest.fixture
def waits(monkeypatch):
    """Return the seconds that the copies wait, without the waiting."""
    seconds: list[float] = []
    monkeypatch.setattr(time, "sleep", seconds.append)
    return seconds


def make_inputs(source, target, digest, name="shop/web"):
    return {
        "source": f"{source.address}/shop/web@{digest}",
        "sourceLogin": source.login,
        "repository": name,
        "login": target.login,
        "authorities": [],
    }


def copy(inputs, type_=None):
    created = virtual_time.run_in_real_time(
        (type_ or image_copy.ImageCopy()).create(azure.CONTEXT, inputs)
    )
    return str(created.outputs["digest"])


def test_a_copy_has_the_same_digest_and_a_tag(source, target):
    digest = source.add_image("shop/web", BASE, WEB)

    assert copy(make_inputs(source, target, digest)) == digest

    assert target.manifests["shop/web", digest] == source.manifests["shop/web", digest]
    # Registries may delete images without a tag.
    assert ("shop/web", digest.removeprefix("sha256:")[:12]) in target.manifests
    assert target.blobs == source.blobs


def test_an_image_of_several_architectures_is_copied_whole(source, target):
    images = [
        source.add_image("shop/web", BASE, architecture)
        for architecture in (b"amd64", b"arm64")
    ]
    index = source.add_index("shop/web", *images)

    assert copy(make_inputs(source, target, index)) == index

    assert {digest for _, digest in target.manifests} >= {index, *images}


def test_no_layer_is_sent_that_the_registry_has(source, target):
    target.add_image("shop/web", BASE)
    digest = source.add_image("shop/web", BASE, WEB)

    copy(make_inputs(source, target, digest))
    copy(make_inputs(source, target, digest))

    assert target.sent == [("shop/web", hash_content(WEB))]


def test_layers_go_from_one_image_to_the_next_within_the_registry(source, target):
    digest = source.add_image("shop/web", BASE)
    type_ = image_copy.ImageCopy()

    copy(make_inputs(source, target, digest), type_)
    copy(make_inputs(source, target, digest, "shop/api"), type_)

    assert {repository for repository, _ in target.sent} == {"shop/web"}
    assert ("shop/api", digest) in target.manifests


def test_a_busy_registry_is_asked_again_when_it_says(source, target, waits):
    digest = source.add_image("shop/web", WEB)
    source.refusals = [429]
    target.refusals = [503, 500]

    assert copy(make_inputs(source, target, digest)) == digest

    assert waits == [3.0, 3.0, 3.0]


def test_a_copy_continues_where_an_error_ended_it(source, target, waits):
    digest = source.add_image("shop/web", BASE, WEB)
    layer = source.blobs.pop(("shop/web", hash_content(WEB)))
    with pytest.raises(
        kit.ResourceError,
        match=r"^Registry 127\..* returned HTTP 404 for shop/web: not found\.$",
    ):
        copy(make_inputs(source, target, digest))
    before = len(target.sent)
    source.blobs["shop/web", hash_content(WEB)] = layer

    copy(make_inputs(source, target, digest))

    assert before == 2
    assert target.sent[before:] == [("shop/web", hash_content(WEB))]


@pytest.mark.parametrize(
    ("status", "said"), [(403, "refuses the login for"), (429, "returned HTTP 429 for")]
)
def test_a_refusal_is_one_sentence(source, target, waits, status, said):
    digest = source.add_image("shop/web", WEB)
    source.refusals = [status] * 9

    with pytest.raises(kit.ResourceError) as caught:
        copy(make_inputs(source, target, digest))

    assert str(caught.value) == f"Registry {source.address} {said} shop/web: Not now."


def test_a_wrong_password_appears_in_no_message(source, target):
    inputs = make_inputs(source, target, source.add_image("shop/web", WEB))
    inputs["login"]["password"] = "guessed"

    with pytest.raises(
        kit.ResourceError, match="refuses the login for shop/web: wrong password"
    ) as caught:
        copy(inputs)

    assert "guessed" not in str(caught.value)


def test_a_missing_image_and_a_silent_registry_are_named(source, target, waits):
    missing = f"sha256:{'0' * 64}"
    with pytest.raises(
        kit.ResourceError,
        match=f"^Registry {source.address} has no image shop/web@{missing}.$",
    ):
        copy(make_inputs(source, target, missing))
    inputs = make_inputs(source, target, missing)
    inputs["login"]["serveraddress"] = "127.0.0.1:1"

    with pytest.raises(
        kit.ResourceError, match=r"^Registry 127.0.0.1:1 does not respond: .*refused\.$"
    ):
        copy(inputs)


def test_a_registry_without_a_valid_certificate_is_asked_once(target, waits, tmp_path):
    (tmp_path / "server.pem").write_bytes(
        b"".join(certificates.make_server_certificate(tmp_path, "127.0.0.1"))
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "server.pem")
    with memory_registry.serve() as source:
        source.socket = context.wrap_socket(source.socket, server_side=True)
        # This machine, by an address that needs TLS.
        server = f"0.0.0.0:{source.server_address[1]}"
        inputs = {**make_inputs(source, target, ""), "source": f"{server}/shop/web:1"}

        with pytest.raises(
            kit.ResourceError,
            match=f"^Registry {server} has no valid certificate: .*certificate",
        ):
            copy(inputs)

    assert waits == []


def test_a_refresh_finds_the_copy_until_it_is_deleted(source, target):
    digest = source.add_image("shop/web", WEB)
    inputs = make_inputs(source, target, digest)
    type_ = image_copy.ImageCopy()
    state = {**inputs, "digest": copy(inputs, type_)}

    found = virtual_time.run_in_real_time(type_.read(azure.CONTEXT, "shop/web", state))
    target.manifests.clear()

    assert found == kit.ReadResult("shop/web", state, inputs)
    assert (
        virtual_time.run_in_real_time(type_.read(azure.CONTEXT, "shop/web", state))
        is None
    )


def test_a_refresh_keeps_the_copy_if_the_registry_does_not_answer():
    login = {"username": "u", "password": "p", "serveraddress": "127.0.0.1:1"}
    state = {
        "repository": "web",
        "login": login,
        "authorities": [],
        "digest": "sha256:1",
    }

    found = virtual_time.run_in_real_time(
        image_copy.ImageCopy().read(azure.CONTEXT, "web", state)
    )

    assert found is not None
    assert found.state == state


def test_another_source_of_the_same_digest_changes_nothing():
    type_ = image_copy.ImageCopy()
    digest = f"sha256:{'1' * 64}"
    inputs = {
        "source": f"a.io/web@{digest}",
        "sourceLogin": {"password": "old"},
        "repository": "web",
        "login": kit.UNKNOWN,
    }
    state = {**inputs, "login": {}, "digest": digest}

    moved = {
        **inputs,
        "source": f"b.io/web@{digest}",
        "sourceLogin": {"password": "new"},
    }
    newer = {**inputs, "source": f"a.io/web@{digest[:-1]}2"}

    assert type_.diff(state, moved | {"login": {}}) == {}
    assert list(type_.diff(state, newer | {"login": {}})) == ["source"]
    previewed = virtual_time.run_in_real_time(
        type_.preview_update(azure.CONTEXT, state, newer)
    )
    assert previewed["digest"] == f"{digest[:-1]}2"


def test_the_preview_says_what_a_tag_means_and_when_it_has_moved(source, target):
    digest = source.add_image("shop/web", WEB)
    said = list[str]()
    warned = list[str]()
    source.manifests["shop/web", "1"] = source.manifests["shop/web", digest]
    inputs = make_inputs(source, target, digest) | {
        "source": f"{source.address}/shop/web:1"
    }
    context = dataclasses.replace(azure.CONTEXT, info=said.append, warn=warned.append)

    first = virtual_time.run_in_real_time(
        image_copy.ImageCopy().preview_create(context, inputs)
    )
    state = {**inputs, "digest": copy(inputs)}
    before = virtual_time.run_in_real_time(
        image_copy.ImageCopy().find_drift(context, "", state, inputs)
    )
    moved = source.add_image("shop/web", BASE)
    source.manifests["shop/web", "1"] = source.manifests["shop/web", moved]
    type_ = image_copy.ImageCopy()
    after = virtual_time.run_in_real_time(type_.find_drift(context, "", state, inputs))
    second = virtual_time.run_in_real_time(type_.preview_update(context, state, inputs))

    assert (first["digest"], second["digest"]) == (digest, moved)
    assert (before, list(after)) == ({}, ["source"])
    assert said[0] == f"The tag of {inputs['source']} resolves to {digest}."
    assert warned == [f"The tag of {inputs['source']} has moved: {digest} -> {moved}."]


def test_a_preview_goes_on_without_the_registry(source, target):
    inputs = make_inputs(source, target, "") | {"source": "127.0.0.1:1/web:1"}
    state = {**inputs, "digest": "sha256:1"}
    type_ = image_copy.ImageCopy()

    assert (
        virtual_time.run_in_real_time(
            type_.find_drift(azure.CONTEXT, "", state, inputs)
        )
        == {}
    )
    assert virtual_time.run_in_real_time(
        type_.preview_create(azure.CONTEXT, inputs)
    ) == {"digest": kit.UNKNOWN, "sourceDigest": kit.UNKNOWN}
    assert virtual_time.run_in_real_time(
        type_.preview_update(azure.CONTEXT, state, inputs)
    ) == {"digest": "sha256:1", "sourceDigest": "sha256:1"}


def test_images_with_common_layers_are_copied_at_once(source, target):
    layers = [bytes([number]) * 100 for number in range(8)]
    digest = source.add_image("shop/web", *layers)
    names = [f"shop/web-{number}" for number in range(6)]
    type_ = image_copy.ImageCopy()

    def copy_to(name):
        return copy(make_inputs(source, target, digest, name), type_)

    with futures.ThreadPoolExecutor(len(names)) as pool:
        copies = set(pool.map(copy_to, names))

    assert copies == {digest}
    assert len(target.sent) == len(source.blobs)
    assert source.pulls == [digest]


def test_layers_are_mounted_from_several_repositories_at_once(source, target):
    layers = [bytes([number]) * 100 for number in range(12)]
    type_ = image_copy.ImageCopy()
    for number, layer in enumerate(layers):
        digest = source.add_image("shop/web", layer)
        copy(make_inputs(source, target, digest, f"base/{number}"), type_)
    target.sent.clear()

    copy(make_inputs(source, target, source.add_image("shop/web", *layers)), type_)

    assert target.sent == []


def test_a_layer_is_sent_if_the_registry_refuses_to_mount_it(source, target):
    digest = source.add_image("shop/web", BASE)
    type_ = image_copy.ImageCopy()
    copy(make_inputs(source, target, digest), type_)
    target.forbidden = {"shop/web"}

    copy(make_inputs(source, target, digest, "shop/api"), type_)

    assert ("shop/api", hash_content(BASE)) in target.sent


def test_a_token_may_expire_during_an_upload(source, target, waits):
    digest = source.add_image("shop/web", BASE)
    target.add_image("shop/web")

    def expire_once(method, _path):
        if method == "PUT" and not waits:
            target.tokens.clear()

    target.on_request = expire_once

    assert copy(make_inputs(source, target, digest)) == digest
    assert waits == [1.0]


def test_a_download_that_breaks_off_is_repeated(source, target, waits):
    digest = source.add_image("shop/web", BASE)
    source.breaks[hash_content(BASE)] = [100, 0]

    copy(make_inputs(source, target, digest))

    assert target.blobs == source.blobs
    assert waits == [1.0, 2.0]


def test_a_download_that_always_breaks_off_names_the_source(source, target, waits):
    digest = source.add_image("shop/web", BASE)
    source.breaks[hash_content(BASE)] = [100] * 9

    with pytest.raises(kit.ResourceError) as caught:
        copy(make_inputs(source, target, digest))

    assert (
        str(caught.value)
        == f"Registry {source.address} closed the connection while sending shop/web."
    )


def test_an_upload_to_another_host_has_no_login(source, target):
    digest = source.add_image("shop/web", BASE)
    target.uploads_to_storage = True

    copy(make_inputs(source, target, digest))

    assert target.blobs == source.blobs


def test_a_storage_that_asks_for_a_login_gets_none(source, target):
    digest = source.add_image("shop/web", BASE)
    source.storage_status = 401
    paths = []
    source.on_request = lambda _method, path: paths.append(path)

    with pytest.raises(kit.ResourceError, match="refuses the login"):
        copy(make_inputs(source, target, digest))

    assert "/storage/token" not in paths


def test_a_foreign_layer_stays_where_it_is(source, target):
    own = source.manifests["shop/web", source.add_image("shop/web", WEB)]
    fields = json.loads(own.content)
    foreign = {
        "mediaType": "application/vnd.docker.image.rootfs.foreign.diff.tar.gzip",
        "digest": hash_content(BASE),
        "size": len(BASE),
        "urls": ["https://layers.example/base"],
    }
    fields["layers"].append(foreign)
    image = Manifest(own.kind, json.dumps(fields).encode())
    source.manifests["shop/web", image.digest] = image

    assert copy(make_inputs(source, target, image.digest)) == image.digest


def test_a_page_in_place_of_a_manifest_is_one_sentence(source, target):
    page = Manifest("text/html", b"<html>")
    source.manifests["shop/web", page.digest] = page

    with pytest.raises(kit.ResourceError, match=r"schema 2 manifest; got text/html\.$"):
        copy(make_inputs(source, target, page.digest))


def test_a_missing_token_server_does_not_mean_that_the_copy_is_gone(source, target):
    inputs = make_inputs(source, target, source.add_image("shop/web", WEB))
    state = {**inputs, "digest": copy(inputs)}
    target.token_status = 404

    with pytest.raises(kit.ResourceError, match="returned HTTP 404"):
        virtual_time.run_in_real_time(
            image_copy.ImageCopy().read(azure.CONTEXT, "shop/web", state)
        )


def test_the_limit_of_pulls_says_what_to_do_and_loses_none(source, target, waits):
    index = source.add_platforms("shop/web", "1", PLATFORMS)
    source.pull_limit = 2
    with pytest.raises(kit.ResourceError) as caught:
        copy(make_inputs(source, target, index))
    source.pull_limit = None

    copy(make_inputs(source, target, index))

    assert str(caught.value) == (
        f"Registry {source.address} is rate-limiting pulls of shop/web. Wait a few hours, "
        f'or set registryAccounts["{source.address}"] to an account with a higher limit.'
    )
    assert waits == []
    assert len(source.pulls) == 1 + len(PLATFORMS)


def test_another_machine_pulls_no_manifest_that_has_arrived(source, target, cache):
    index = source.add_platforms("shop/web", "1", PLATFORMS)
    copy(make_inputs(source, target, index))
    del target.manifests["shop/web", index]
    shutil.rmtree(cache)
    source.pulls.clear()

    copy(make_inputs(source, target, index))

    assert source.pulls == [index]


def test_the_cache_is_private_and_a_damaged_file_is_not_used(source, target, cache):
    digest = source.add_image("shop/web", WEB)
    copy(make_inputs(source, target, digest))
    (file,) = cache.iterdir()
    file.write_bytes(file.read_bytes() + b" ")

    copy(make_inputs(source, target, digest, "shop/api"))

    assert source.pulls == [digest, digest]
    assert (cache.stat().st_mode & 0o777, file.stat().st_mode & 0o777) == (0o700, 0o600)


def test_a_copy_needs_no_cache(source, target, monkeypatch):
    monkeypatch.setenv("AZURE_SWARM_CACHE", "/dev/null/cache")
    digest = source.add_image("shop/web", WEB)

    assert copy(make_inputs(source, target, digest)) == digest


class Mirror:
    """The copy of shop/web:1 through several commands, each with a new provider."""

    def __init__(self, source, target):
        self.inputs = make_inputs(source, target, "") | {
            "source": f"{source.address}/shop/web:1",
            "platforms": ["linux/amd64"],
        }
        self.said = []
        self.warned = []
        self.state = {}
        self._old_inputs = {}

    def preview(self):
        """Return the digest after the next `up`, or None if that changes nothing."""
        return self._run("preview_create", "preview_update").get("digest")

    def up(self):
        """Return the digest of the copy."""
        if outputs := self._run("create", "update"):
            self.state = self.inputs | outputs
        self._old_inputs = dict(self.inputs)
        return self.state["digest"]

    def _run(self, create, update):
        type_ = image_copy.ImageCopy()
        context = dataclasses.replace(
            azure.CONTEXT,
            info=self.said.append,
            warn=self.warned.append,
            inputs=self._old_inputs,
        )
        run = virtual_time.run_in_real_time
        if not self.state:
            created = run(getattr(type_, create)(context, self.inputs))
            return getattr(created, "outputs", created)
        state = self.state | self._old_inputs
        drift = run(type_.find_drift(context, "", state, self.inputs))
        if not drift and not type_.diff(state, self.inputs):
            return {}
        arguments = ("", self.state) if update == "update" else (self.state,)
        return run(getattr(type_, update)(context, *arguments, self.inputs))


@pytest.fixture
def mirror(source, target):
    return Mirror(source, target)


def list_layers(registry):
    """List the layers in a registry, without the configurations."""
    return sorted(blob for blob in registry.blobs.values() if blob[:1] != b"{")


def test_preview_and_up_pull_two_manifests_and_then_none(source, target, mirror, cache):
    index = source.add_platforms("shop/web", "1", PLATFORMS)
    (own,) = source.manifests["shop/web", index].platforms["linux/amd64"]

    assert (mirror.preview(), mirror.up()) == (own, own)
    shutil.rmtree(cache)
    assert (mirror.preview(), mirror.up()) == (None, own)

    assert source.pulls == [index, own]
    assert list_layers(target) == [b"x64"]
    assert ("shop/web", own.removeprefix("sha256:")[:12]) in target.manifests


def test_the_size_is_said_before_anything_is_sent(source, target, mirror):
    source.add_platforms(
        "shop/web", "1", {**PLATFORMS, "linux/amd64": b"x" * 2_500_000}
    )
    target.on_request = lambda method, _path: mirror.said.append(method)

    mirror.preview()
    mirror.up()

    image = mirror.inputs["source"]
    first = mirror.said[: mirror.said.index("POST")]
    assert f"Up to 3 MB of {image} will be copied." in first
    assert f"Copying 3 MB of {image}." in first


@pytest.mark.parametrize(
    ("platform", "offered", "copied"),
    [
        ("linux/arm64", "linux/arm/v7 linux/arm64/v8", "linux/arm64/v8"),
        ("linux/arm64/v8", "linux/amd64 linux/aarch64", "linux/aarch64"),
        ("linux/amd64", "linux/386 linux/arm64", "linux/386"),
        (
            "linux/amd64",
            "linux/386 linux/amd64 linux/amd64/v3",
            "linux/amd64 linux/amd64/v3",
        ),
    ],
)
def test_the_hosts_get_what_their_engine_could_choose(
    source, target, mirror, platform, offered, copied
):
    source.add_platforms(
        "shop/web", "1", {key: key.encode() for key in offered.split()}
    )
    mirror.inputs["platforms"] = [platform]

    mirror.up()

    assert list_layers(target) == copied.encode().split()


def test_a_digest_demands_all_platforms(source, target, mirror):
    index = source.add_platforms("shop/web", "1", PLATFORMS)
    mirror.up()
    mirror.inputs["source"] += f"@{index}"

    assert (mirror.preview(), mirror.up()) == (index, index)
    assert target.blobs == source.blobs


@pytest.mark.parametrize("has_index", [True, False])
def test_an_image_for_other_hosts_is_refused_in_the_preview(source, mirror, has_index):
    index = source.add_platforms("shop/web", "1", {"linux/arm64": WEB})
    (image,) = source.manifests["shop/web", index].images
    tagged = index if has_index else image
    source.manifests["shop/web", "1"] = source.manifests["shop/web", tagged]
    mirror.inputs["login"] = kit.UNKNOWN

    with pytest.raises(kit.ResourceError) as caught:
        mirror.preview()

    assert str(caught.value) == (
        f"Image {source.address}/shop/web must support the hosts' platform linux/amd64. "
        "Its platforms are: linux/arm64."
    )


@pytest.mark.parametrize("platforms", [[], ["linux/amd64"]])
def test_a_tag_that_moves_for_other_hosts_keeps_the_copy(source, mirror, platforms):
    source.add_platforms("shop/web", "1", PLATFORMS)
    mirror.inputs["platforms"] = platforms
    digest = mirror.up()
    mirror.inputs["platforms"] = ["linux/amd64"]
    source.add_platforms("shop/web", "1", {**PLATFORMS, "windows/amd64": b"newer"})

    assert (mirror.preview(), mirror.up(), mirror.preview()) == (digest, digest, None)
    assert mirror.warned == []


def test_a_tag_that_moves_for_the_hosts_is_copied(source, target, mirror):
    source.add_platforms("shop/web", "1", PLATFORMS)
    old = mirror.up()
    source.add_platforms("shop/web", "1", {**PLATFORMS, "linux/amd64": b"newer"})

    assert mirror.preview() == mirror.up() != old
    assert list_layers(target) == [b"newer", b"x64"]


def test_the_whole_copy_of_an_older_program_stays(source, mirror, cache):
    index = source.add_platforms("shop/web", "1", PLATFORMS)
    del mirror.inputs["platforms"]
    mirror.up()
    del mirror.state["sourceDigest"]
    shutil.rmtree(cache)
    source.pulls.clear()

    mirror.inputs["platforms"] = ["linux/amd64"]
    assert (mirror.preview(), mirror.up()) == (None, index)
    mirror.inputs["platforms"] = ["linux/arm64"]
    assert (mirror.preview(), mirror.up()) == (None, index)
    mirror.inputs["login"] = kit.UNKNOWN
    assert mirror.preview() == index
    mirror.inputs["login"] = {**mirror.state["login"], "email": "new"}
    assert (mirror.preview(), mirror.up()) == (index, index)
    assert source.pulls == []


def test_old_and_new_hosts_can_run_the_copy_when_they_change(source, target, mirror):
    source.add_platforms("shop/web", "1", PLATFORMS)
    mirror.up()
    mirror.inputs["platforms"] = ["linux/arm64"]

    digest = mirror.preview()

    assert mirror.up() == digest
    assert set(target.manifests["shop/web", digest].platforms) == {
        "linux/amd64",
        "linux/arm64",
    }
    mirror.inputs["platforms"] = ["linux/amd64"]
    assert mirror.preview() is None


def test_hosts_of_unknown_platforms_get_the_whole_image(source, mirror):
    index = source.add_platforms("shop/web", "1", PLATFORMS)
    mirror.up()
    del mirror.inputs["platforms"]

    assert (mirror.preview(), mirror.up()) == (index, index)


def test_a_registry_need_not_tell_digests(source, target, mirror):
    source.tells_digests = False
    target.tells_digests = False
    source.add_platforms("shop/web", "1", PLATFORMS)
    old = mirror.up()
    assert mirror.preview() is None

    source.add_platforms("shop/web", "1", {"linux/amd64": b"newer"})

    assert mirror.preview() == mirror.up() != old


def test_a_missing_tag_is_named(source, mirror):
    with pytest.raises(kit.ResourceError) as caught:
        mirror.up()

    assert str(caught.value) == f"Registry {source.address} has no image shop/web:1."
