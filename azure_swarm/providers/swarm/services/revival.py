"""The former name of `restart_stopped`, kept so that existing imports work."""

from azure_swarm.providers.swarm.services.restart_stopped import *  # noqa: F403
