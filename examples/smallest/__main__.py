"""The smallest cluster: one host, which runs the services of compose.yaml."""

import pulumi

from azure_swarm.components import cluster, options

# SSH is allowed from these networks only.
access = options.AccessOptions(operator_networks=("203.0.113.0/24",))
web = cluster.Cluster(
    "web", {"access_options": access, "applications": {"site": "compose.yaml"}}
)

pulumi.export("urls", web.urls)
