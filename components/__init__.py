"""Reusable components: network, hosts, swarm, registry, images, compose stacks and ingress.

`azure_swarm` itself has the names that most programs need. For others, import the module,
such as `from azure_swarm.components.network import ingress`: some load an Azure SDK for
seconds.
"""
