"""Hosts, a swarm and a private registry, combined without `Cluster`."""

import pulumi

import azure_swarm as az

size = pulumi.Config().get("size") or "Standard_B2als_v2"
access = az.AccessOptions(operator_networks=("203.0.113.0/24",))  # Allowed to use SSH.
notes = az.read_compose_files("notes", ["compose.yaml"]).model
port = 80  # Of the ports that compose.yaml publishes, only this one is public.

network = az.ClusterNetwork("net", {"access_options": access, "open_ports": [port]})
ingress = az.Ingress("edge", {"network": network, "ports": [port]})
registry = az.PrivateRegistry("registry", {"network": network})

# Another size replaces the hosts. The old ones leave after the new ones have joined.
manager, worker = (
    az.ContainerHost(name, {"network": network, "ingress": ingress, "size": size})
    for name in ("manager-0", "worker-0")
)
swarm = az.SwarmCluster(
    "swarm",
    {
        "managers": [manager],
        "workers": [worker],
        "applications": [notes],
        "storage_host": worker,
    },
)
# The database's volume is stored on this disk, which outlives its host.
az.VolumeDisk(
    "volumes", {"network": network, "cluster": swarm, "host": worker, "size_gib": 32}
)
az.ComposeStack("notes", {"cluster": swarm, "registry": registry, "model": notes})

pulumi.export("url", pulumi.Output.concat("http://", ingress.address, f":{port}"))
