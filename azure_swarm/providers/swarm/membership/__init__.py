"""How hosts join and leave a swarm, without losing a request or the quorum.

Open `planner.py` first: its pure functions turn the present state into a list of
actions, by the rules of `quorum.py`. `membership.py` performs these actions, with the
help of the other modules.
"""
