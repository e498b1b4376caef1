"""What `init` does: it writes a Pulumi project for a compose file.

The tests of such projects call the two functions here. The modules are not public:

project  leads, and writes the files of `templates`
choices  finds the compose file, the name and the region
pins     pins azure-swarm to the version that runs
shapes   chooses the hosts and the public ports
ignores  keeps private files out of git and images
trial    runs a project against mocks, also if secrets, variables and env files are missing
review   says what a project costs, and what would lose requests or data
"""

import pathlib

from azure_swarm import testing
from azure_swarm.policy import network
from azure_swarm.scaffold import trial

__all__ = ["deploy", "list_open_databases"]


def deploy(folder: pathlib.Path, stack: str) -> testing.Deployment:
    """Run a project's stack against mocks, with stand-ins for what this machine lacks."""
    stand_ins = trial.make_stand_ins(folder, trial.read_settings(folder, stack))
    return testing.deploy_stack(folder, stack, stand_ins)


def list_open_databases(deployed: testing.Deployment) -> list[str]:
    """Return a sentence for each database that the internet reaches."""
    return list(network.no_databases_on_the_internet.find(deployed.resources))
