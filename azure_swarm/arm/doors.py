"""The former name of `temporary_rules`, kept so that existing imports work."""

from azure_swarm.arm.temporary_rules import *  # noqa: F403
from azure_swarm.arm.temporary_rules import TemporaryRule, list_rules

Door = TemporaryRule
list_doors = list_rules
