"""A change goes from dev to test to prod, and back. The three environments share a sandbox."""

import dataclasses
import json
import os
import pathlib

import pytest

from tests.e2e import environment

pytestmark = pytest.mark.long

COMPOSE = """
services:
  web:
    build: .
    init: true
    command: [sleep, infinity]
    deploy: {update_config: {monitor: 5s}}
"""
DOCKERFILE = "FROM debian:trixie-slim\nCOPY version /version\n"
STACKS = {"dev": "10.71.0.0/16", "test": "10.72.0.0/16", "prod": "10.73.0.0/16"}


@pytest.fixture(scope="module")
def stacks(tmp_path_factory):
    """Three environments of one host each, which are not deployed yet."""
    folder = pathlib.Path(tmp_path_factory.mktemp("promotion"))
    with environment.create(folder, f"azsw-promote-{os.getpid()}", {}) as dev:
        application = dev.folder / "examples/versions"
        application.mkdir()
        for name, text in {
            "compose.yaml": COMPOSE,
            "Dockerfile": DOCKERFILE,
            "version": "one",
        }.items():
            (application / name).write_text(text)
        for name, network in STACKS.items():
            settings = {
                "addressSpace": network,
                "workers": "0",
                "applications": ["app=examples/versions/compose.yaml"],
            }
            lines = [
                f"  azure-swarm:{key}: {json.dumps(value)}\n"
                for key, value in settings.items()
            ]
            (dev.folder / f"Pulumi.{name}.yaml").write_text(
                f"config:\n{''.join(lines)}"
            )
        environments = {name: dataclasses.replace(dev, stack=name) for name in STACKS}
        try:
            yield environments
        finally:
            for other in ("test", "prod"):
                environments[other].run("down", check=False)


def read_version(env):
    """Return the version in a stack's container."""
    return env.run("exec", "web", "--", "cat /version").splitlines()[0]


def test_a_change_is_built_once_and_goes_to_prod_and_back(stacks):
    dev, test, prod = stacks.values()
    dev.run("up")
    test.run("promote", "--from=dev")
    prod.run("promote", "--from=test")
    assert read_version(prod) == "one"
    dev.edit("examples/versions/version", lambda _text: "two")
    dev.run("up")
    with pytest.raises(
        AssertionError, match="take its images from test; got --from dev"
    ):
        prod.run("promote", "--from=dev")

    test.run("promote", "--from=dev")
    plan = prod.run("promote", "--from=test")

    digests = {
        env.outputs["images"]["app_web"].partition("@")[2] for env in stacks.values()
    }
    assert len(digests) == 1
    assert digests.pop().partition(":")[2][:12] in plan
    assert read_version(prod) == "two"

    output = prod.run("rollback")

    assert "Data, mounts and secret values are not rolled back" in output
    assert [read_version(test), read_version(prod)] == ["two", "one"]
    # After a promotion, a preview no longer reads the other stack.
    assert list(prod.changes()) == []
    assert "runs release 1 already" in prod.run("rollback")
    prod.run("up")
    assert read_version(prod) == "one"
