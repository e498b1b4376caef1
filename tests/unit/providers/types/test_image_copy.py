"""ImageCopy between two registries on this machine."""

import dataclasses
import ssl
import time

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.types import image_copy
from sandbox import certificates
from tests.doubles import memory_registry, virtual_time
from tests.doubles.memory_registry import hash_content
from tests.unit.sandbox import azure

BASE = b"base" * 1000
WEB = b"web"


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
        match=r"^Registry 127\..* answers 404 about shop/web: not found\.$",
    ):
        copy(make_inputs(source, target, digest))
    before = len(target.sent)
    source.blobs["shop/web", hash_content(WEB)] = layer

    copy(make_inputs(source, target, digest))

    assert before == 2
    assert target.sent[before:] == [("shop/web", hash_content(WEB))]


@pytest.mark.parametrize(
    ("status", "said"), [(403, "refuses the login for"), (429, "answers 429 about")]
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
        kit.ResourceError, match=r"^Registry 127.0.0.1:1 does not answer: .*refused\.$"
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
        "login": {},
    }
    state = {**inputs, "digest": digest}

    moved = {
        **inputs,
        "source": f"b.io/web@{digest}",
        "sourceLogin": {"password": "new"},
    }
    newer = {**inputs, "source": f"a.io/web@{digest[:-1]}2"}

    assert type_.diff(state, moved) == {}
    assert list(type_.diff(state, newer)) == ["source"]
    previewed = virtual_time.run_in_real_time(
        type_.preview_update(azure.CONTEXT, state, newer)
    )
    assert previewed == {"digest": f"{digest[:-1]}2"}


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

    assert (first, second) == ({"digest": digest}, {"digest": moved})
    assert (before, list(after)) == ({}, ["source"])
    assert said == [f"The tag of {inputs['source']} means {digest}."]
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
    ) == {"digest": kit.UNKNOWN}
    assert virtual_time.run_in_real_time(
        type_.preview_update(azure.CONTEXT, state, inputs)
    ) == {"digest": "sha256:1"}
