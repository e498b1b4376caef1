"""The history of releases and rollbacks, shared by the Pulumi program and the CLI.

Start with record.py and docs/adr/releases.md. Nothing here imports Pulumi.
"""
