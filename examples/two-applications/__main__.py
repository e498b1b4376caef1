"""Two applications on five hosts, and a registry with the images that are built for them."""

import pulumi

from azure_swarm import AccessOptions, Cluster, RegistryOptions, make_plan

apps = Cluster(
    "apps",
    {
        "access_options": AccessOptions(operator_networks=("203.0.113.0/24",)),
        "applications": {"blog": "blog/compose.yaml", "status": "status/compose.yaml"},
        "public_ports": [80, 8080],
        # One manager may fail. Services run on the workers.
        "hosts": make_plan(managers=3, workers=2, zones=("1", "2", "3")),
        "zones": ("1", "2", "3"),
        "registry_options": RegistryOptions(registry_sku="Standard"),
    },
)

pulumi.export("urls", apps.urls)
pulumi.export("registry", apps.registry.server)
