"""The former name of `fault_injection`, kept so that existing imports work."""

from azure_swarm.sandbox.fault_injection import *  # noqa: F403
