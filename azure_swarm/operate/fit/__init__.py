"""What services need, and the cheapest workers for that.

`measurement` asks the hosts. The others are pure: `needs` turns services and their use
into reservations, `scheduler` places tasks as swarm does, `workers` tries numbers and
sizes with it, and `report` writes the result.
"""
