"""How the provider reaches hosts, their Docker engines, image registries and Azure.

Open `swarm_client.py` first: it finds a manager that answers, and sends requests to it.
It uses the protocols in `hosts.py`, which `ssh_hosts.py` implements. With `rounds.py`,
resources that wait at the same time share their requests.

For registries, open `image_copier.py`. It uses the repositories of `image_registry.py`,
whose requests and logins `registry_session.py` sends.
"""
