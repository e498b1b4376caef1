"""Runs the Pulumi CLI for a stack, and reads and repairs the stack's state.

Start reading at pulumi_cli.py, through which commands run `pulumi`. state.py reads an
exported state, and takeover.py repairs a state that is out of date.
"""
