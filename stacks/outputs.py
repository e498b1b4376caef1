"""Reads the outputs of another stack. Programs import `read_images` from here."""

from azure_swarm.components.registry.stack_images import read_images

__all__ = ["read_images"]
