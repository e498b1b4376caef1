"""The provider's connections to hosts, Docker engines, image registries and Azure.

Start with `swarm_client.py`, which finds a responding manager and sends requests to it. It uses the
protocols in `hosts.py`, which `ssh_hosts.py` implements. `rounds.py` batches the requests of
resources that poll at the same time.

For registries, start with `image_copier.py`. It uses the repository client in `image_registry.py`,
which relies on `registry_session.py` for HTTP and authentication.
"""
