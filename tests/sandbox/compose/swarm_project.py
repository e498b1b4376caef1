"""A Pulumi project whose swarm is the engine of these tests, reached over SSH like a
host on Azure.
"""

import pathlib
from typing import Any

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.types import keys
from tests.doubles import virtual_time
from tests.sandbox import pulumi_project
from tests.sandbox.compose import real_engine


def create(
    engine: real_engine.RealEngine, folder: pathlib.Path
) -> pulumi_project.Project:
    """Create the project in a folder, and give it access to the engine's machine."""
    authority = _create_resource(keys.SshAuthority(), {"comment": "test"})
    inputs = {
        "name": "manager-0",
        "principals": ["manager-0"],
        "caPrivateKey": authority["caPrivateKey"],
    }
    identity = _create_resource(keys.HostIdentity(), inputs)
    address = engine.serve_ssh(
        identity["privateKey"], identity["certificate"], authority["operatorPublicKey"]
    )
    environment = {
        "CA_PUBLIC_KEY": authority["caPublicKey"],
        "OPERATOR_PRIVATE_KEY": authority["operatorPrivateKey"],
        "JUMP_ADDRESS": address,
    }
    return pulumi_project.Project(folder, "compose/swarm_program.py", environment)


def _create_resource(
    resource_type: kit.ResourceType, inputs: dict[str, Any]
) -> dict[str, Any]:
    context = kit.Context("it", "urn:it", 0, print, print)
    return virtual_time.run_in_real_time(resource_type.create(context, inputs)).outputs
