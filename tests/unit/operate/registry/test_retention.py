"""What stays and what goes, in registries that are hard to get from real programs."""

import datetime
import json

import pytest

from azure_swarm.operate.registry import entries, retention
from azure_swarm.providers.swarm.transport import image_registry

LIMIT = datetime.datetime(2026, 12, 1, tzinfo=datetime.UTC)
OLD = "2026-01-01T00:00:00Z"
OLDER = "2025-01-01T00:00:00Z"
NEW = "2026-12-30T00:00:00Z"
UNKNOWN = f"sha256:{'0' * 64}"
CONFIG = "application/vnd.oci.image.config.v1+json"
LAYER = "application/vnd.oci.image.layer.v1.tar+gzip"
IN_TOTO = "application/vnd.in-toto+json"
CACHE = "application/vnd.buildkit.cacheconfig.v0"


def make_entry(fields, *tags, config=b""):
    manifest = image_registry.Manifest("", json.dumps(fields).encode())
    return entries.Entry("shop/web", manifest, set(tags), config)


def make_image(created, *tags, config=CONFIG, layer=LAYER, **fields):
    fields["config"] = {"mediaType": config, "digest": str(created)}
    fields["layers"] = [{"mediaType": layer}]
    return make_entry(fields, *tags, config=json.dumps({"created": created}).encode())


def make_attestation(*tags, **fields):
    """Return an attestation as BuildKit documents it, but with a date."""
    return make_image(NEW, *tags, layer=IN_TOTO, **fields)


def make_list(parts, *tags):
    return make_entry({"manifests": [{"digest": part.digest} for part in parts]}, *tags)


def make_tag(owner, suffix=".att"):
    return owner.digest.replace(":", "-") + suffix


def make_plan(*found, needed=()):
    return retention.make_plan(found, [entry.digest for entry in needed], LIMIT)


def list_doomed(*found, needed=()):
    return [deletion.entry for deletion in make_plan(*found, needed=needed).deletions]


@pytest.mark.parametrize(
    "created",
    [
        None,
        "",
        1767225600,
        "yesterday",
        "2026-13-01T00:00:00Z",
        "2026-01-01",
        "2026-01-01T00:00:00",
        "0001-01-01T00:00:00+01:00",
        "1970-01-01T00:00:01Z",
        "1980-01-01T00:00:01Z",
    ],
)
def test_an_image_without_a_real_date_stays_and_is_counted(created):
    assert make_plan(make_image(created, "1")) == retention.Plan([], 1, 0)


@pytest.mark.parametrize("config", [b"", b"{}", b"[]", b"null", b"\xff", b"text"])
def test_an_image_with_a_strange_configuration_stays(config):
    image = make_image(OLD, "1")
    image.config = config

    assert make_plan(image) == retention.Plan([], 1, 0)


@pytest.mark.parametrize(
    "created",
    [
        "1990-01-01T00:00:00Z",
        "2026-01-01T00:00:00.123456789Z",
        "2026-12-01T00:30:00+01:00",
    ],
)
def test_an_old_image_of_docker_goes(created):
    image = make_image(
        created,
        config="application/vnd.docker.container.image.v1+json",
        layer="application/vnd.docker.image.rootfs.diff.tar.gzip",
    )

    assert list_doomed(image) == [image]


def test_what_is_needed_is_not_counted_as_a_doubt():
    image = make_image(None)

    assert make_plan(image, needed=[image]) == retention.Plan([], 0, 0)


@pytest.mark.parametrize(
    "artifact",
    [
        make_image(OLD, "cache", config=CACHE),
        make_entry({"manifests": [{"mediaType": CACHE, "digest": UNKNOWN}]}, "cache"),
        make_image(OLD, artifactType="application/x.model"),
        make_image(OLD, layer="application/wasm"),
        make_entry({"schemaVersion": 1, "fsLayers": []}, "1"),
        make_entry({"config": None, "layers": None, "annotations": None}, "1"),
        make_entry({"manifests": None}, "1"),
        # Its image may be in another registry.
        make_attestation(subject={"digest": UNKNOWN}),
        make_attestation(UNKNOWN.replace(":", "-") + ".att"),
    ],
)
def test_an_artifact_without_an_image_here_stays_and_is_counted(artifact):
    assert make_plan(artifact) == retention.Plan([], 0, 1)


@pytest.mark.parametrize(("second", "undated"), [(NEW, 0), (None, 1)])
def test_a_list_stays_unless_all_its_images_are_old(second, undated):
    parts = [make_image(OLD), make_image(second)]
    inner = make_list(parts)

    plan = make_plan(make_list([inner], "1"), inner, *parts)

    assert plan == retention.Plan([], undated, 0)


def test_nested_lists_go_from_the_outside_and_attestations_give_no_date():
    attestation = make_attestation()
    image = make_image(OLD)
    inner = make_list([attestation, image])
    outer = make_list([inner], "1")

    doomed = list_doomed(attestation, image, inner, outer)

    assert doomed == [outer, inner, attestation, image]


def test_a_running_part_keeps_its_old_lists_and_their_attachments():
    parts = [make_attestation(), make_image(OLD), make_image(OLDER)]
    inner = make_list(parts)
    outer = make_list([inner], "1")
    attached = make_attestation(make_tag(outer), name="of the list")

    assert list_doomed(*parts, inner, outer, attached, needed=[parts[1]]) == []


def test_a_shared_part_stays_with_its_attachments_when_the_old_list_goes():
    shared = make_image(OLD)
    attestation = make_attestation(subject={"digest": shared.digest})
    fresh = make_image(NEW)
    old = make_list([shared, attestation], "1")
    new = make_list([shared, fresh], "2")

    assert list_doomed(shared, attestation, fresh, old, new) == [old]


def test_an_attachment_of_two_images_stays_and_keeps_neither():
    old = make_image(OLD)
    new = make_image(NEW)
    shared = make_attestation(make_tag(old), make_tag(new))

    assert list_doomed(old, new, shared) == [old]


def test_an_attachment_with_a_prefix_goes_before_its_image():
    image = make_image(OLD)
    attached = make_attestation("team-" + make_tag(image))

    assert list_doomed(image, attached) == [attached, image]


def test_a_referrer_with_a_name_of_its_own_stays_and_keeps_its_subject():
    image = make_image(OLD)
    named = make_attestation("audit", subject={"digest": image.digest})

    assert make_plan(image, named) == retention.Plan([], 0, 1)


def test_a_new_image_is_no_attachment_whatever_its_tag():
    old = make_image(OLD)

    assert list_doomed(old, make_image(NEW, make_tag(old, ""))) == [old]


def test_an_artifact_is_not_attached_to_itself():
    chart = make_image(OLD, config="application/vnd.cncf.helm.config.v1+json")
    chart.tags.add(make_tag(chart, ""))

    assert list_doomed(chart) == []


def test_tags_that_form_a_circle_do_not_stop_the_plan():
    image = make_image(OLD)
    index = make_list([image], "1")
    image.tags.add(make_tag(index, ""))

    assert len(list_doomed(index, image)) == 2


def test_an_attestation_that_an_interrupted_run_has_marked_goes():
    attestation = make_attestation(f"{entries.DELETING}1")

    assert list_doomed(attestation) == [attestation]
