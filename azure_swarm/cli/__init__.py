"""The command `azure-swarm`. Open main.py first; each command is a file in commands/."""
