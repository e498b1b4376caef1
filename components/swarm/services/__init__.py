"""The checks and defaults that azure-swarm applies to the services of a compose file."""
