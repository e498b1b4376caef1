"""Access from the local machine to a stack's hosts.

Start reading at openssh.py, which configures and runs the user's `ssh` client.
forwarding.py forwards local ports to a private registry.
"""
