"""Loads the applications of a cluster, from the checkout or from their deployed files."""
