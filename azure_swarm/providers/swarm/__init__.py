"""The Pulumi provider `swarm`: hosts, their membership in a swarm, and what runs in it.

Open `plugin.py` first: it lists the configuration and the resource types, which are in
`types/`. Programs use the provider through `sdk.py` only.
"""
