"""The steps that the commands share which change a stack with Pulumi."""
