"""A cluster in a company's landing zone, whose parts come from the stack in hub/."""

import pulumi

from azure_swarm import AccessOptions, Cluster, ClusterArgs, HostOptions, NetworkOptions

hub = pulumi.StackReference(pulumi.Config().require("hub"))

network = NetworkOptions(
    location="swedencentral",
    existing_resource_group=hub.require_output("resourceGroup"),
    subnet_id=hub.require_output("subnetId"),
    # The range of that subnet. It cannot be an output.
    address_space="10.20.1.0/24",
    private_load_balancer=True,
    client_networks=hub.require_output("clientNetworks"),
)
hosts = HostOptions(
    host_identity=hub.require_output("identityId"),
    # Every container of this cluster can then act as the identity.
    metadata_for_containers=True,
)
args: ClusterArgs = {
    "tags": {"cost-center": "4711", "team": "notes"},
    "network_options": network,
    "host_options": hosts,
    "access_options": AccessOptions(operator_networks=("203.0.113.0/24",)),
    "applications": {"notes": "compose.yaml"},
    "variables": {
        "BLOBS": hub.require_output("blobs"),
        "AZURE_CLIENT_ID": hub.require_output("identityClientId"),
    },
    "public_ports": [80],
}
pulumi.export("urls", Cluster("app", args).urls)
