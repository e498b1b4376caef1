"""Turns compose files into the Engine API specs that `docker stack deploy` makes.

Needs neither Docker nor Pulumi.
"""

from azure_swarm.compose.conversion import Build, PublishedPort, StackSpec, convert
from azure_swarm.compose.errors import ComposeError, FileError, KeyRefused, StrictError
from azure_swarm.compose.loader import load
from azure_swarm.compose.local_files import attach as attach_local_files
from azure_swarm.compose.model import STACK_NAME, Dialect, Notice, Project

__all__ = [
    "STACK_NAME",
    "Build",
    "ComposeError",
    "Dialect",
    "FileError",
    "KeyRefused",
    "Notice",
    "Project",
    "PublishedPort",
    "StackSpec",
    "StrictError",
    "attach_local_files",
    "convert",
    "load",
]
