"""A stack as Pulumi knows it: the `pulumi` command, the state, and its repair.

Open pulumi_cli.py first: commands run `pulumi` through it. state.py reads an exported
state, and takeover.py repairs one that is behind the environment.
"""
