"""What `cost`, `arm`, `policy` and `record` share: the program's run against mocks.

It needs neither Pulumi nor Azure nor the sandbox.
"""

import re
from collections.abc import Sequence

import pulumi

from azure_swarm import arm, operate
from azure_swarm.operate import environments, projects, settings_files

_COMMAND_LINE = "On the command line: "


def list_resources(
    project: projects.Project,
    stack: str,
    settings: Sequence[str],
) -> Sequence[arm.Resource]:
    """Run the program with changed settings, each of the form key=value.

    As in Pulumi's config, a value that is not text is JSON. Raise a `ToolError`.
    """
    changes = {}
    for setting in settings:
        key, equals, value = setting.partition("=")
        if not equals or key.startswith("-"):
            raise operate.ToolError(
                f"{_COMMAND_LINE}a setting must be KEY=VALUE, such as workers=5; "
                f"got '{setting}'."
            )
        changes[key] = value
    settings_files.require_declared(_COMMAND_LINE, changes, project.folder)

    try:
        return environments.dry_run(project, stack, changes).resources
    except pulumi.RunError as error:
        # The program blames the stack's file, even for a setting from the command line.
        sentence = str(error)
        for key in changes:
            in_file = re.escape(f"Pulumi.{stack}.yaml: {project.name}:{key}")
            sentence = re.sub(rf"^{in_file}\b", f"{_COMMAND_LINE}{key}", sentence)
        raise operate.ToolError(sentence) from error
