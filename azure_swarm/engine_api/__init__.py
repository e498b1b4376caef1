"""The Docker Engine API: its specs, nodes, names and placement constraints. Pure."""

from azure_swarm.engine_api.views import ApiObject, NodeFacts, Service, Task

__all__ = ["ApiObject", "NodeFacts", "Service", "Task"]
