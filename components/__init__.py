"""Reusable components: network, hosts, swarm, registry, images, compose stacks and ingress.

Import the module that you need, such as `from azure_swarm.components.network import
ingress`: some load an Azure SDK for seconds.
"""
