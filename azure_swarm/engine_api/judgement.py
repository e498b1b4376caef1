"""The former name of `rollout_status`, kept so that existing imports work."""

from azure_swarm.engine_api.rollout_status import *  # noqa: F403
