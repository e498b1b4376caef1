"""The ways from this machine to the hosts of a stack.

Open openssh.py first: it runs and sets up the operator's own `ssh`. forwarding.py
reaches a private registry.
"""
