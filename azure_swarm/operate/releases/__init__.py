"""Reads and changes the release record of a deployed stack: history, promotions, rollbacks."""
