"""What hosts get while a service has a schedule or a target for its processor use.

It is no part of the user-data: `upkeep.py` brings it to new and running hosts alike.
"""

from collections.abc import Iterable, Mapping
from typing import Any

USE_PORT = 9181
"""Where each host tells the managers how much processor time its containers have used."""
START = "true"
"""The commands that put the files into effect; `$changed` lists those that have changed."""
REMOVE = "true"
"""The script that takes it all from a host again."""


def is_needed(specs: Iterable[Mapping[str, Any]]) -> bool:
    """Return whether the managers are to start or scale one of these services."""
    return False


def list_files() -> dict[str, str]:
    """Return the program and its units, by path."""
    return {}
