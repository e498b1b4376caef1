"""The values that reach a compose file: variables, env files, secrets and outputs."""
