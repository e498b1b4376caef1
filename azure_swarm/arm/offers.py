"""The former name of `quotas`, kept so that existing imports work."""

from azure_swarm.arm.quotas import *  # noqa: F403
