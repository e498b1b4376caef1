"""Steps shared by the commands that change a stack with Pulumi."""
