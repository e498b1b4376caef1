"""The former name of `manager_errors`, kept so that existing imports work."""

from azure_swarm.providers.swarm.transport.manager_errors import *  # noqa: F403
