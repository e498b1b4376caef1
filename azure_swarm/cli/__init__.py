"""The command `azure-swarm`.

launcher.py starts the version that the project pins, main.py reads the command line,
and running.py prepares a stack. Each command is declared in declarations/, and
implemented by a module in commands/.
"""
