"""Adds hosts to a swarm and removes them without dropping requests or losing quorum.

Start with `planner.py`. Its pure functions turn the current state into a list of actions, following
the rules in `quorum.py`. `membership.py` performs the actions using the other modules.
"""
