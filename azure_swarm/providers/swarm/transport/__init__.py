"""How the provider reaches hosts, their Docker engines, image registries and Azure.

Open `swarm_client.py` first: it finds a manager that answers, and sends requests to it.
It uses the protocols in `hosts.py`, which `ssh_hosts.py` implements.
"""
