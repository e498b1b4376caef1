"""Validate, convert or compare compose files."""

from collections.abc import Sequence

from azure_swarm import hints
from azure_swarm.compose import __main__ as compose


def run(words: Sequence[str]) -> int:
    """Pass the arguments to the `azure_swarm.compose` CLI."""
    return compose.main(words, f"{hints.current().program} compose")
