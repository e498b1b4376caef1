"""Implements the `branch` command, which manages preview environments.

Preview environments are recorded only on the swarm (docs/adr/branches.md).
"""
