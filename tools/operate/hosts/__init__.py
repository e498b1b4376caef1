"""Stops, starts and restarts the hosts of a stack."""
