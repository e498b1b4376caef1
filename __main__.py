"""The Pulumi program: the environment that the settings of the selected stack describe."""

from azure_swarm import stacks

cluster = stacks.main()
