"""Print the resources that the program declares, without secrets."""

import json
from collections.abc import Sequence

import yaml

from azure_swarm import arm
from azure_swarm.operate import environments, projects


def run(
    project: projects.Project,
    stack: str,
    azure: bool,
    as_json: bool,
    words: Sequence[str],
) -> int:
    """Print the declared resources with secrets masked, listing the host generations first."""
    resources = environments.list_resources(project, stack, words)
    if azure:
        resources = arm.list_azure(resources)
    text = arm.format_snapshot(resources)
    if as_json:
        print(json.dumps(yaml.safe_load(text), indent=2))
    else:
        print(text.rstrip("\n"))
    return 0
