"""Images are built for the hosts' processor, and anew only if that changes."""

import json
import pathlib

import pytest

from tests.edits.small_stack import SmallStack

_BUILD = "docker:index/remoteImage:RemoteImage"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return pathlib.Path(tmp_path_factory.mktemp("platforms"))


@pytest.fixture(scope="module")
def stack(folder):
    """Return an environment that runs an image which is built here. The tests run in order."""
    small = SmallStack(folder)
    site = folder / "program/site"
    site.mkdir()
    (site / "compose.yaml").write_text("services: {page: {build: .}}\n")
    (site / "Dockerfile").write_text("FROM a\n")
    with small.open():
        small.configure(applications=["site=site/compose.yaml"])
        assert small.project.up().error == ""
        yield small


def _find_build(stack):
    return next(
        resource
        for resource in stack.project.save().resources
        if resource["type"] == _BUILD
    )


@pytest.mark.long
def test_an_image_without_a_platform_gets_one_with_its_next_content(stack, folder):
    """As in the state of an older program."""
    state = stack.project.save().state
    build = next(
        resource
        for resource in state["deployment"]["resources"]
        if resource["type"] == _BUILD
    )
    for values in (build["inputs"], build["outputs"]):
        del values["build"]["platform"]
    del build["replacementTrigger"]
    stack.project._run("stack", "import", data=json.dumps(state))

    assert stack.project.preview().changes == []
    assert stack.project.up().changes == []

    (folder / "program/site/Dockerfile").write_text("FROM b\n")
    assert stack.project.up().error == ""
    assert _find_build(stack)["inputs"]["build"]["platform"] == "linux/amd64"


def test_another_processor_builds_the_image_anew(stack):
    assert _find_build(stack)["inputs"]["build"]["platform"] == "linux/amd64"
    stack.project._azure["AZURE_SWARM_PLATFORM"] = "linux/arm64"

    assert stack.project.up().error == ""

    assert _find_build(stack)["inputs"]["build"]["platform"] == "linux/arm64"
    assert stack.project.preview().changes == []
