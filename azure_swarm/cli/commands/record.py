"""Print the resources that the program declares, without secrets.

Examples:
    azure-swarm record -s prod --azure
    azure-swarm record workers=5
"""

import json
from collections.abc import Sequence

import yaml

from azure_swarm import arm
from azure_swarm.cli.commands import JSON, STACK, Command, Scope, Subject, Switch
from azure_swarm.operate import environments, projects

COMMAND = Command(
    Subject.PLAN,
    options=[STACK, Switch("--azure", "only the resources of azure-native"), JSON],
    scope=Scope.PROJECT,
    words="[SETTING=VALUE...]",
)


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
