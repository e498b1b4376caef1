"""The ways from this machine to the hosts of a stack.

Open connections.py first: a `Stack` uses it to run work on the hosts. openssh.py
sets up the operator's own `ssh`, and forwarding.py reaches a private registry.
"""
