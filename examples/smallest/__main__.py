"""The smallest cluster: one host, which runs the services of compose.yaml."""

import pulumi

from azure_swarm import AccessOptions, Cluster

# SSH is allowed from these networks only.
access = AccessOptions(operator_networks=("203.0.113.0/24",))
web = Cluster(
    "web",
    {
        "access_options": access,
        "applications": {"site": "compose.yaml"},
    },
)

pulumi.export("urls", web.urls)
