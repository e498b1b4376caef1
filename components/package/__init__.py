"""The Pulumi package `azure-swarm`, which provides components to programs in any language.

Their inputs are plain values, so that a Pulumi schema can describe them. Each component is
a thin wrapper around the components that Python programs use directly.
"""
