"""A stack as Pulumi knows it: the `pulumi` command, the state, and its repair."""
