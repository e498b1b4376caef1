"""The names of Azure's regions."""

DEFAULT = "westeurope"
"""The region of a new stack for which nothing names another."""


def normalize(region: object) -> str:
    """Return a region's name as in Azure's API, which also accepts `East US`; empty for None."""
    return str(region or "").replace(" ", "").lower()
