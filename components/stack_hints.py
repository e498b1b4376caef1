"""Tells a program's messages which stack and cloud their suggested commands must name."""

import dataclasses
import os

import pulumi

from azure_swarm import hints, plugins


def is_deploying_to_azure() -> bool:
    """True if Pulumi runs the program outside the sandbox, with or without our command."""
    return plugins.is_run_by_pulumi() and "SANDBOX_PULUMI" not in os.environ


def is_deploying_to_sandbox() -> bool:
    """True if Pulumi runs the program in the sandbox. With mocks, it deploys to neither cloud."""
    return plugins.is_run_by_pulumi() and not is_deploying_to_azure()


def make() -> hints.Hints:
    """Return the builder of suggested CLI commands for this stack, also under plain `pulumi`."""
    if not plugins.is_run_by_pulumi():
        return hints.current()
    cloud = "azure" if is_deploying_to_azure() else "sandbox"
    return dataclasses.replace(hints.current(), stack=pulumi.get_stack(), cloud=cloud)
