"""The ways from this machine to the hosts of a stack.

Open connections.py first: commands use it to run their work on the hosts. openssh.py
sets up the operator's own `ssh`, and forwarding.py reaches a private registry.
"""
