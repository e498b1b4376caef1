"""The managed disk on which volumes outlive their host, and which services use it."""

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Annotated, Any, NotRequired, TypedDict

import pulumi
import pulumi_azure_native.compute as compute

from azure_swarm import compose
from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import resources
from azure_swarm.components.host import container_host, plans, present
from azure_swarm.components.swarm import placement, storage, swarm_cluster
from azure_swarm.engine_api import Service, disk, homes
from azure_swarm.providers.swarm import sdk

# Azure keeps each in three zones.
_ZONE_REDUNDANT = {"StandardSSD_LRS": "StandardSSD_ZRS", "Premium_LRS": "Premium_ZRS"}


def find_host(hosts: Sequence[plans.HostPlan]) -> plans.HostPlan | None:
    """Return the host that is to have the disk: the only one with the label `storage`."""
    labelled = [host for host in hosts if homes.STORAGE_LABEL in host.labels]
    return labelled[0] if len(labelled) == 1 else None


def plan_disk(
    name: str,
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> tuple[Sequence[plans.HostPlan], dict[str, list[str]]]:
    """Do `put_on_disk`, and return the hosts beside its result.

    If none has the label `storage` and the disk needs one, the first gets it. But services
    that already run with their volumes on hosts wait until somebody chooses.
    """
    exists = bool(present.find_disk_gib(name))
    is_chosen = any(homes.STORAGE_LABEL in host.labels for host in hosts)
    if is_chosen or (storage.has_used_hosts(models) and not exists):
        return hosts, put_on_disk(models, hosts)

    labelled = [_add_label(hosts[0], homes.STORAGE_LABEL), *hosts[1:]]
    on_disk = put_on_disk(models, labelled)
    return labelled if on_disk or exists else hosts, on_disk


def label_host(hosts: Sequence[plans.HostPlan]) -> list[plans.HostPlan]:
    """Return the plan with the label that the disk gives to its host, for checks of placement."""
    found = find_host(hosts)
    return [_add_label(host, disk.LABEL) if host is found else host for host in hosts]


def _add_label(host: plans.HostPlan, label: str) -> plans.HostPlan:
    return dataclasses.replace(host, labels={**host.labels, label: "true"})


def put_on_disk(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> dict[str, list[str]]:
    """Let services follow the disk if they can, and return their volumes by service.

    The others keep their volumes on their hosts, and `storage` warns of them.
    """
    found = find_host(hosts)
    if found is None:
        return {}
    host = dataclasses.replace(found, drained=False)

    specs = {}
    used = {}
    for model in models.values():
        for spec in model.services.values():
            specs[spec["Name"]] = spec
            if volumes := disk.list_volumes(spec):
                used[spec["Name"]] = volumes

    # What the host has left beside the global services. Nothing limits an unknown size.
    free = placement.find_offer(host)
    for spec in specs.values():
        if Service(spec).is_daemon and placement.can_run(spec, host):
            free = _reserve(free, spec)

    followers = []
    # Those that are on the disk get their room first.
    for name in sorted(used, key=_is_new_to_disk):
        spec = specs[name]
        if not homes.can_follow_disk(spec) or storage.stays_on_hosts(spec):
            continue
        if not placement.can_run(spec, host):
            continue
        left = _reserve(free, spec)
        if all(amount >= 0 for amount in left.values()):
            free = left
            followers.append(name)

    # A volume stays if any service that uses it stays, and so do its other services.
    while True:
        staying = set().union(*(used[name] for name in used if name not in followers))
        remaining = [name for name in followers if staying.isdisjoint(used[name])]
        if remaining == followers:
            break
        followers = remaining

    if followers and found.drained:
        raise inputs.ComponentError(
            f"Host '{found.name}' must not be drained while it has the volumes of "
            f"{', '.join(followers)}; choose another storageHost, too."
        )
    for name in followers:
        disk.follow(specs[name])
    return {name: used[name] for name in used if name in followers}


def _is_new_to_disk(service: str) -> bool:
    return not any(map(disk.follows, present.list_specs(service)))


def _reserve(
    free: Mapping[str, float],
    spec: Mapping[str, Any],
) -> dict[str, float]:
    """Return what is left of processors and memory beside a service on this host."""
    service = Service(spec)
    tasks = max(service.tasks.high, 1)
    return {key: free[key] - tasks * service.get_reserved(key) for key in free}


class VolumeDiskArgs(TypedDict):
    """Arguments of a `VolumeDisk`."""

    network: resources.Network
    """The network of the host."""
    host: container_host.ContainerHost
    """The host that has the disk. Another one gets it with all data."""
    cluster: swarm_cluster.SwarmCluster
    """The swarm of the host."""
    services: Mapping[str, Sequence[str]]
    """The volumes on the disk by service; see `put_on_disk`."""
    size_gib: Annotated[int, validators.between(1, 32_767)]
    """The size in GiB. It can grow."""
    disk_type: NotRequired[str]
    """StandardSSD_LRS or Premium_LRS, fixed once it is created; default StandardSSD_LRS."""
    source: NotRequired[Annotated[str, validators.disk_source]]
    """The id of a snapshot or a disk whose data it begins with; default none."""
    zone_redundant: NotRequired[bool]
    """Whether it outlives a zone, fixed once it is created; default no."""
    registry_logins: NotRequired[Sequence[Mapping[str, pulumi.Input[str]]]]
    """The accounts with which another host pulls the services' images before they stop
    for a move, as in a registry's `pull_login`; default none.
    """


class VolumeDisk(pulumi.ComponentResource):
    """A disk that no `up` and no `destroy` deletes by itself. It goes with its resource group."""

    resource_id: pulumi.Output[str]
    """The disk's id on Azure."""
    place: sdk.AttachedDisk
    """The disk on its host. Services with volumes wait for it."""

    def __init__(
        self,
        name: str,
        args: VolumeDiskArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        present_gib = present.find_disk_gib(name)
        with inputs.Checks(f"VolumeDisk '{name}'") as checks:
            checks.check(VolumeDiskArgs, args)
            if 0 < present_gib <= disk.MOST_GROWN_GIB < args["size_gib"]:
                expected = (
                    f"at most {disk.MOST_GROWN_GIB}, since Azure grows no attached disk "
                    "past that; for more, begin a new stack with a backup as storageSource"
                )
                checks.require("size_gib", args["size_gib"], expected)
        facts = {"sizeGib": args["size_gib"]}
        super().__init__("azure-swarm:components:VolumeDisk", name, facts, opts)

        # Azure does not shrink a disk.
        size_gib = max(args["size_gib"], present_gib)
        place = args["network"].place
        disk_type = args.get("disk_type", "StandardSSD_LRS")
        if args.get("zone_redundant"):
            disk_type = _ZONE_REDUNDANT[disk_type]
        creation = {"create_option": "Empty"}
        if args.get("source"):
            creation = {"create_option": "Copy", "source_resource_id": args["source"]}
        fixed = ["sku", "zones", "creationData"]
        on_azure = resources.make_options(self, ignore_changes=fixed)
        on_azure.retain_on_delete = True
        managed = compute.Disk(
            name,
            resource_group_name=place.group_name,
            location=place.location,
            disk_name=name,
            sku={"name": disk_type},
            creation_data=creation,
            disk_size_gb=size_gib,
            # Snapshots and copies work without it.
            network_access_policy="DenyAll",
            public_network_access="Disabled",
            opts=on_azure,
        )
        self.resource_id = managed.id

        host = args["host"]
        cluster = args["cluster"]
        place_args: sdk.AttachedDiskArgs = {
            "disk_id": managed.id,
            "host": host.host_name,
            "machine_id": host.resource_id,
            "zone": host.zone,
            "size_gib": size_gib,
            "services": {
                service: list(volumes) for service, volumes in args["services"].items()
            },
            "registry_auths": _list_known(args.get("registry_logins", ())),
        }
        on_swarm = pulumi.ResourceOptions(
            parent=self,
            provider=cluster.provider,
            depends_on=[cluster.find_node(host.host_name), managed],
            retain_on_delete=True,
        )
        self.place = sdk.AttachedDisk(f"{name}-place", place_args, on_swarm)
        cluster.disk = self.place
        cluster.disk_id = managed.id
        self.register_outputs({"diskId": managed.id})


async def _list_known(logins: Sequence[Mapping[str, pulumi.Input[str]]]) -> list[Any]:
    """Return values without dependencies: the disk must move although a registry fails."""
    outputs = map(pulumi.Output.from_input, logins)
    return [await login.future() for login in outputs if await login.is_known()]
