"""Estimates the services' CPU and memory needs, and finds the cheapest workers that meet them.

`measurement` queries the hosts. The other modules do no I/O: `needs` turns service specs and
measured usage into reservations, `scheduler` simulates swarm's task placement, `workers` runs that
simulation for different worker counts and VM sizes, and `report` formats the result.
"""
