"""Preview environments: copies of a stack's applications on its hosts (docs/adr/branches.md)."""
