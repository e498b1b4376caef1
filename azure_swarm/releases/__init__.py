"""The release record, which the program and the commands share (docs/adr/releases.md).

Open record.py first. Nothing here imports Pulumi.
"""
