"""Images that the program builds and pushes."""

import os
from typing import Any

import pytest

from azure_swarm import testing
from azure_swarm.components.registry import (
    build_context,
    container_image,
    private_registry,
)
from tests.unit.components import samples

_BUILD = "docker:index/remoteImage:RemoteImage"
_PUSH = "docker:index/registryImage:RegistryImage"


@pytest.fixture
def context(tmp_path):
    """Return a build context."""
    (tmp_path / "Dockerfile").write_text("FROM debian:bookworm-slim\n")
    (tmp_path / "run").write_text("#!/bin/sh\n")
    return tmp_path


def _program(context, /, **changes):
    args = {"repository": "shop/web", "context": str(context), **changes}
    return lambda: _create_image(args)


def _create_image(args):
    merged: Any = (
        args if "registry" in args else {**args, "registry": samples.create_registry()}
    )
    return container_image.ContainerImage("shop-web", merged)


def _tag(context, **changes):
    inputs = testing.deploy(_program(context, **changes)).one(_BUILD).inputs
    return str(inputs["name"]).rpartition(":")[2]


def test_the_tag_of_an_image_is_the_hash_of_its_content(context):
    inputs = testing.deploy(_program(context)).one(_BUILD).inputs

    content = build_context.hash_context(
        context, ["FROM debian:bookworm-slim\n", "", "[]"]
    )
    assert inputs["name"] == f"images.azurecr.io/shop/web:{content}"
    assert inputs["triggers"] == {"content": content}


def test_the_state_does_not_say_where_this_machine_has_its_docker(monkeypatch):
    monkeypatch.setenv("DOCKER_HOST", "unix:///home/ann/docker.sock")

    provider = testing.deploy(samples.create_registry).one("pulumi:providers:docker")

    assert list(provider.inputs) == ["registryAuth"]


def test_a_dockerfile_may_have_comments_in_another_encoding(context):
    tags = set()
    for letter in (b"\xfc", b"\xe9"):
        (context / "Dockerfile").write_bytes(b"FROM scratch\n# " + letter)
        tags.add(_tag(context))

    assert len(tags) == 2


def test_the_build_has_the_options_of_the_file(context):
    (context / "Other").write_text("FROM scratch\n")
    build = testing.deploy(
        _program(context, dockerfile="Other", target="last", build_args={"A_B": "c"})
    ).one(_BUILD)

    assert build.inputs["build"] == {
        "context": os.path.relpath(context),
        "dockerfile": "Other",
        "target": "last",
        "buildArgs": {"A_B": "c"},
        "buildLogFile": ".dockerfiles/shop-web.log",
    }


def test_an_inline_dockerfile_is_written_into_the_project(tmp_path, monkeypatch):
    (tmp_path / "app").mkdir()
    monkeypatch.chdir(tmp_path)
    build = (
        testing.deploy(_program(tmp_path / "app", dockerfile_inline="FROM scratch\n"))
        .one(_BUILD)
        .inputs["build"]
    )

    assert build["dockerfile"].startswith("../.dockerfiles/")
    assert (tmp_path / "app" / build["dockerfile"]).read_text() == "FROM scratch\n"


def test_the_build_has_other_options_with_relative_paths(context):
    options = {
        "network_mode": "host",
        "additional_contexts": {
            "lib": str(context),
            "web": "https://example.com/x.git",
        },
        "secrets": [{"id": "s", "src": str(context / "run")}],
    }
    build = (
        testing.deploy(_program(context, options=options)).one(_BUILD).inputs["build"]
    )

    assert build["networkMode"] == "host"
    assert build["additionalContexts"] == [
        f"lib={os.path.relpath(context)}",
        "web=https://example.com/x.git",
    ]
    assert build["secrets"] == [{"id": "s", "src": os.path.relpath(context / "run")}]


def test_another_content_of_an_additional_context_changes_the_tag(context):
    (context / "lib").mkdir()
    (context / "app").mkdir()
    (context / "app/Dockerfile").write_text("FROM scratch\n")
    options = {"additional_contexts": {"lib": str(context / "lib")}}
    before = _tag(context / "app", options=options)
    (context / "lib/file").write_text("x")

    assert _tag(context / "app", options=options) != before


def test_pushed_images_are_kept_for_a_rollback(context):
    push = testing.deploy(_program(context)).one(_PUSH)

    assert push.inputs["keepRemotely"] is True
    assert push.inputs["triggers"]["image"] == "image-shop-web-build"
    assert push.provider == "registry-docker"


def test_the_reference_has_the_pushed_digest(context):
    references: list[str] = []
    program = _program(context)

    testing.deploy(lambda: program().reference.apply(references.append))

    assert references == [f"images.azurecr.io/shop/web@{testing.DIGEST}"]


def test_inline_dockerfiles_of_other_images_do_not_change_the_tag(context, monkeypatch):
    monkeypatch.chdir(context)
    before = _tag(context, dockerfile_inline="FROM a")
    _tag(context, dockerfile_inline="FROM b")

    assert _tag(context, dockerfile_inline="FROM a") == before


@pytest.mark.parametrize(
    "changes",
    [{"target": "last"}, {"build_args": {"A": "b"}}, {"dockerfile_inline": "FROM a"}],
)
def test_other_build_options_change_the_tag(context, changes, monkeypatch):
    monkeypatch.chdir(context.parent)

    assert _tag(context, **changes) != _tag(context)


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        ({"registry": "r"}, "registry must be a Registry; got 'r'."),
        (
            {"context": "nowhere"},
            "context must be a folder with a Dockerfile; got 'nowhere'.",
        ),
        ({"build_args": "A=b"}, "build_args must be a map; got 'A=b'."),
        ({"target": 5}, "target must be a string; got 5."),
        ({"dockerfile": 5}, "dockerfile must be a string; got 5."),
        ({"after": "shop-api"}, "after must be a ContainerImage; got 'shop-api'."),
        ({"context": 5}, "context must be a string; got 5."),
        (
            {"repository": "Shop"},
            "repository must be lowercase words joined by '/', '-', '_' or '.', "
            "such as 'shop/web'; got 'Shop'.",
        ),
        (
            {"tag": "1"},
            "every input must be one of after, build_args, context, dockerfile, "
            "dockerfile_inline, options, "
            "platform, registry, repository, target; got 'tag'.",
        ),
    ],
)
def test_a_wrong_input_is_refused(context, change, refusal):
    attributes = (
        "server",
        "push_login",
        "pull_login",
        "authorities",
        "docker",
        "resource_id",
    )
    registry = samples.make_blank(
        private_registry.PrivateRegistry, **dict.fromkeys(attributes)
    )
    sentence = samples.refusal_of(_program(context, **{"registry": registry, **change}))

    assert sentence == f"ContainerImage 'shop-web': {refusal}"


@pytest.mark.parametrize("token", [_BUILD, _PUSH])
def test_a_build_and_a_push_may_take_hours(context, token):
    resource = testing.deploy(_program(context)).one(token)

    assert resource.custom_timeouts == {"create": "3h", "update": "3h"}
