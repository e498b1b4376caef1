"""The former name of `behavior_changes`, kept so that existing imports work."""

from azure_swarm.compose.behavior_changes import *  # noqa: F403
