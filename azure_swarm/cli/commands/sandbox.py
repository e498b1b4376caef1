"""Open a shell or run a command with `pulumi` set up for the sandbox."""

import os
from collections.abc import Sequence

from azure_swarm import hints, setup
from azure_swarm.operate import projects
from azure_swarm.sandbox import environment


def run(project: projects.Project, words: Sequence[str]) -> int:
    """Replace this process with a shell or the given command, in the sandbox's environment."""
    if code := setup.provide(["toolchain", "images"]):
        return code
    # The user runs Pulumi here, and chooses its stack, so advice must not assume one.
    os.environ[hints.PROGRAM] = hints.current().program
    os.environ.pop(hints.VARIABLE, None)
    return environment.run(project.folder, words[1:] if words[:1] == ["--"] else words)
