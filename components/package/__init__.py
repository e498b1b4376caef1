"""The Pulumi package `azure-swarm`: components for programs in any language.

Their inputs are plain values, as a schema can describe them. Each is a thin layer around
the components that Python programs use directly.
"""
