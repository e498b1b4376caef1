"""Virtual machines, a Docker swarm, a private registry and its containers, with Pulumi."""

__version__ = "0.2.0"
