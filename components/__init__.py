"""Reusable components: network, hosts, swarm, registry, images, compose stacks and ingress.

The top-level `azure_swarm` package exports the names that most programs need. For any other
name, import its module, as in `from azure_swarm.components.network import ingress`. Some
modules take seconds to load an Azure SDK.
"""
