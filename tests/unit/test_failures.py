"""How Pulumi prints an error that ends a program."""

import logging

import pulumi
import pytest

from azure_swarm import testing
from azure_swarm.components import inputs


def _fail():
    """Fail in the `try` block that Pulumi runs a program in."""
    root = pulumi.runtime.get_root_resource()
    assert isinstance(root, pulumi.runtime.stack.Stack)
    try:
        raise inputs.ComponentError("One sentence.")
    finally:
        root.register_outputs({})


def test_a_refusal_is_printed_alone(caplog):
    # This exit code tells Pulumi that the user has read why, and Pulumi adds nothing.
    with pytest.raises(SystemExit, match="32"):
        testing.deploy(_fail)

    assert [
        record.message for record in caplog.records if record.levelno == logging.ERROR
    ] == ["One sentence."]
