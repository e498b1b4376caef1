"""The ways from this machine to the hosts of a stack."""
