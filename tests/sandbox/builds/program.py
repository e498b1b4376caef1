"""A Pulumi program that builds and pushes the images of compose.yaml, and needs no swarm."""

import os
import pathlib

import pulumi

from azure_swarm import compose
from azure_swarm.components.registry import existing_registry
from azure_swarm.components.swarm.releases import build_sources

registry = existing_registry.ExistingRegistry(
    "registry", {"server": os.environ["REGISTRY"], "account": "user:password"}
)
project = compose.load(
    [pathlib.Path("compose.yaml")], "test", environment=os.environ, strict=True
)
model = compose.convert(project)
# In a deployment, the swarm's provider reads from the registry that a base has no ONBUILD.
model.image_volumes.has_triggers[os.environ["BASE"]] = False
for service in model.builds:
    sources = build_sources.BuildSources(model, service)
    args = sources.make_args(registry, f"test/{service}")
    if platform := os.environ.get("HOST_PLATFORM"):
        args["platform"] = platform
    image = sources.declare(service, args, pulumi.ResourceOptions())
    pulumi.export(service, image.reference)
