"""The Pulumi program of the simulation: a cluster on Azure with two services, of which
one has data.
"""

import dataclasses
import json
import pathlib

import pulumi

from azure_swarm import transformations
from azure_swarm.components import options
from azure_swarm.components.host import container_host
from azure_swarm.components.network import network
from azure_swarm.components.swarm import compose_stack, swarm_cluster

VOLUME = "shop_data"
_SIZES = ("Standard_B2als_v2", "Standard_B2as_v2")
_ACCESS = options.AccessOptions(
    operator_networks=("198.51.100.0/24",), access="private"
)


@dataclasses.dataclass(frozen=True)
class Plan:
    """What somebody wants. The first worker has the data."""

    managers: int = 3
    workers: int = 2
    manager_size: int = 0
    worker_size: int = 0
    """The size of the workers without data, as an index."""
    disk: int = 64
    """The size of all disks. A change replaces every host."""
    image: int = 1
    autolock: bool = False
    drained: bool = False
    """Whether the last worker runs no tasks."""
    swarm: str = "swarm"
    """The name of the `SwarmCluster`."""
    moved: str = ""
    """What has a component of the user's as its parent: nothing, the `swarm`, or `all`."""

    def __str__(self) -> str:
        locked = " with autolock" * self.autolock
        return f"{self.managers} managers{locked}, {self.workers} workers"


class _Platform(pulumi.ComponentResource):
    def __init__(self) -> None:
        super().__init__("my:index:Platform", "platform")
        self.register_outputs({})


def declare(plan: Plan, folder: pathlib.Path) -> None:
    """Declare the resources of a plan. The compose file is written to the folder."""
    transformations.drop_version_aliases()
    outer = pulumi.ResourceOptions(parent=_Platform()) if plan.moved else None
    others = outer if plan.moved == "all" else None
    net = network.ClusterNetwork("net", {"access_options": _ACCESS}, others)
    host_options = options.HostOptions(host_disk_gib=plan.disk)
    sizes = {f"manager-{number}": plan.manager_size for number in range(plan.managers)}
    sizes |= {
        f"worker-{number}": plan.worker_size if number else 0
        for number in range(plan.workers)
    }
    hosts = {
        name: container_host.ContainerHost(
            name,
            {"network": net, "size": _SIZES[size], "host_options": host_options},
            others,
        )
        for name, size in sizes.items()
    }
    cluster = swarm_cluster.SwarmCluster(
        plan.swarm,
        {
            "managers": [
                host for name, host in hosts.items() if name.startswith("manager")
            ],
            "workers": [
                host for name, host in hosts.items() if name.startswith("worker")
            ],
            "labels": {hosts["worker-0"].host_name: {"storage": "true"}},
            "drained": [hosts[f"worker-{plan.workers - 1}"].host_name]
            if plan.drained
            else [],
            "autolock": plan.autolock,
            "drain_seconds": 15,
            "ready_seconds": 15,
        },
        outer,
    )
    read = compose_stack.read_compose_files("shop", [_write_compose_file(plan, folder)])
    compose_stack.ComposeStack(
        "shop", {"cluster": cluster, "model": read.model}, others
    )
    pulumi.export("nodes", cluster.members)


def _write_compose_file(plan: Plan, folder: pathlib.Path) -> str:
    update = {"update_config": {"monitor": "1s", "order": "start-first"}, "replicas": 2}
    storage = {"placement": {"constraints": ["node.labels.storage == true"]}}
    services = {
        "web": {
            "image": f"box:{plan.image}",
            "stop_grace_period": "1s",
            "deploy": update,
        },
        "store": {"image": "box:1", "volumes": ["data:/data"], "deploy": storage},
    }
    path = folder / "compose.yaml"
    path.write_text(json.dumps({"services": services, "volumes": {"data": {}}}))
    return str(path)
