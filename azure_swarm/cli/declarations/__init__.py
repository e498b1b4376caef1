"""Declares every command's help and options, with one module for each section of the help.

These modules use only the standard library, so the help is quick and needs no setup.
"""

from azure_swarm.cli.declarations import (
    backups,
    connect,
    deploy,
    inspect,
    maintain,
    plan,
    start,
    tools,
)

COMMANDS = {
    **start.COMMANDS,
    **deploy.COMMANDS,
    **inspect.COMMANDS,
    **connect.COMMANDS,
    **backups.COMMANDS,
    **maintain.COMMANDS,
    **plan.COMMANDS,
    **tools.COMMANDS,
}
