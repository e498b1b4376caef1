"""Chooses the settings of a new project's stacks, and fills in the templates of its files."""

import importlib.metadata
import json
import pathlib
import string
from collections.abc import Mapping
from typing import Any

import yaml

from azure_swarm import compose
from azure_swarm.scaffold import choices, shapes

STACKS = ("dev", "test", "prod")
SMALL = "small"
"""The value of `init --prod` that selects a prod with one host."""
_TEMPLATES = pathlib.Path(__file__).with_name("templates")
_PACKAGES = ("pulumi", "pulumi-azure-native", "pulumi-docker")
_OUTSIDE = """\
  composeAllowOutside:
    description: Whether paths in the compose file may lead out of its folder.
    default: true
"""


def choose_hosts(
    name: str, model: compose.StackSpec, location: str
) -> dict[str, dict[str, Any]]:
    """Return the host settings of each stack."""
    # Zones and availability sets cannot be added later, so even one host gets them.
    spread: dict[str, Any] = {"availabilitySets": True}
    if choices.read_regions().get(location):
        spread = {"zones": ["1", "2", "3"]}
    return {
        "dev": shapes.choose_hosts(name, model, 1, shapes.CHEAPEST) | spread,
        "test": shapes.choose_hosts(name, model, 1, shapes.STEADY) | spread,
        "prod": shapes.choose_hosts(name, model, 3, shapes.STEADY) | spread,
    }


def make_values(
    name: str,
    settings: Mapping[str, Any],
    hosts: Mapping[str, Mapping[str, Any]],
) -> dict[str, str]:
    """Return the values for the templates, given the project's and the stacks' settings."""
    return {
        "name": name,
        "location": settings["location"],
        "applications": json.dumps(settings["applications"], ensure_ascii=False),
        "ports": json.dumps(settings["publicPorts"]),
        "outside": _OUTSIDE if settings.get("composeAllowOutside") else "",
        **{stack: _format(name, chosen) for stack, chosen in hosts.items()},
        "packages": "\n".join(
            f"{package}=={importlib.metadata.version(package)}" for package in _PACKAGES
        ),
    }


def fill(template: str, values: Mapping[str, str]) -> str:
    """Return the text of a template, such as Pulumi.yaml, with its values."""
    text = (_TEMPLATES / f"{template}.template").read_text(encoding="utf-8")
    return string.Template(text).substitute(values)


def _format(name: str, settings: Mapping[str, Any]) -> str:
    """Write settings as Pulumi does. Otherwise the first `up` would change the file."""
    config = {}
    for key, value in settings.items():
        config[f"{name}:{key}"] = json.dumps(value) if isinstance(value, int) else value
    text = yaml.safe_dump({"config": config}, sort_keys=False)
    return text.removeprefix("config:\n").replace("\n  - ", "\n    - ").rstrip()
