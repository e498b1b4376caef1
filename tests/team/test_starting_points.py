"""Tests share a starting point only if they would reach the same one, and never its changes."""

import contextlib
import shutil
from unittest import mock

import pytest

from azure_swarm.releases import record
from tests.team import starting_points
from tests.team.fast_lab import FastLab
from tests.team.lab import FAST


@pytest.fixture
def open_lab(tmp_path):
    """A function that opens a new lab, always in the same folder."""

    @contextlib.contextmanager
    def open_():
        with FastLab(tmp_path / "lab") as lab:
            yield lab
        shutil.rmtree(lab.folder)

    return open_


def make_start():
    """Return a shared function, and a list that gets the image of each real deployment."""
    deployed = []

    @starting_points.shared
    def start(lab, image):
        deployed.append(image)
        ada = lab.start({"web": {"image": image, "deploy": FAST}})
        ada.must("up --yes")
        return ada

    return start, deployed


def test_a_copy_has_none_of_the_changes_of_an_earlier_test(open_lab):
    start, deployed = make_start()
    with open_lab() as lab:
        ada = start(lab, "app:1")
        ada.compose({"other": {"image": "app:2", "deploy": FAST}})
        ada.set("dev", workers=1)
        lab.tags["app:1"] = "second"
        ada.must("up --yes")

    with open_lab() as lab:
        ada = start(lab, "app:1")

        assert "Nothing changed." in ada.must("up --pull --yes").text
        assert lab.running() == {"web": "app:1=first"}
    assert deployed == ["app:1"]


def test_another_argument_or_tag_is_another_starting_point(open_lab):
    start, _ = make_start()
    running = []
    for image, tags in (("app:1", {}), ("app:2", {}), ("app:1", {"app:1": "second"})):
        with open_lab() as lab:
            lab.tags.update(tags)
            start(lab, image)
            running.append(lab.running()["web"])

    assert running == ["app:1=first", "app:2=first", "app:1=second"]


def test_a_test_with_a_patch_deploys_by_itself(open_lab):
    start, deployed = make_start()
    with open_lab() as lab, mock.patch.object(record, "_KEPT", 2):
        start(lab, "app:1")
    with open_lab() as lab, pytest.MonkeyPatch.context() as patch:
        patch.setattr(record, "_KEPT", 2)
        start(lab, "app:1")
    with open_lab() as lab:
        lab.fails = lambda _container: False
        start(lab, "app:1")
    with open_lab() as lab:
        start(lab, "app:1")

    assert deployed == ["app:1"] * 4
