"""Declares the data disk, where volumes outlive their host."""

import json
from collections.abc import Collection, Mapping, Sequence
from typing import Annotated, Any, NotRequired, TypedDict

import pulumi
import pulumi_azure_native.compute as compute

from azure_swarm import (
    compose,
    failures,
    plugins,
    program_runs,
    transformations,
    wording,
)
from azure_swarm.arm import shares
from azure_swarm.components import (
    inputs,
    last_update,
    part_options,
    stack_hints,
    validators,
)
from azure_swarm.components.azure import names, resources
from azure_swarm.components.host import container_host, plans
from azure_swarm.components.swarm import disk_guard, swarm_cluster
from azure_swarm.components.swarm.volumes import disk_volumes, failover, storage
from azure_swarm.engine_api import disk, homes
from azure_swarm.providers.swarm import sdk

# The zone-redundant variant of each disk type, which Azure replicates across three zones.
_ZONE_REDUNDANT = {"StandardSSD_LRS": "StandardSSD_ZRS", "Premium_LRS": "Premium_ZRS"}


def plan_disk(
    name: str,
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
    fixed: Collection[str] = (),
) -> tuple[Sequence[plans.HostPlan], dict[str, list[str]]]:
    """Choose the storage host and put eligible volumes on the data disk.

    Return the hosts, and the disk's volumes by service. If the disk needs a host and no
    host has the `storage` label, the first host is labelled. However, if there is no disk
    yet and services already run with host-local volumes, the user must choose the host.
    """
    exists = bool(last_update.find_disk_gib(name) or _list_lost(name))
    is_chosen = any(homes.STORAGE_LABEL in host.labels for host in hosts)
    if is_chosen or (storage.has_used_hosts(models) and not exists):
        return hosts, disk_volumes.put_on_disk(models, hosts, fixed)

    labelled = [disk_volumes.add_label(hosts[0], homes.STORAGE_LABEL), *hosts[1:]]
    on_disk = disk_volumes.put_on_disk(models, labelled, fixed)
    return labelled if on_disk or exists else hosts, on_disk


def refuse_empty_replacement(name: str, source: str, allowed: Sequence[str]) -> None:
    """Raise a `ComponentError` if an empty disk would replace a deleted disk without consent."""
    lost = _list_lost(name)
    if not source and not set(lost).issubset(allowed):
        raise inputs.ComponentError(
            "The data disk has been deleted. To recreate it from a backup, set the "
            f"{wording.spell('storageSource')} that '{stack_hints.make().make('backups')}' "
            f"prints. To start with empty volumes, set {wording.spell('allowDataLoss')} to "
            f"{json.dumps(lost)} for one update."
        )


def _refuse_uncopied(
    name: str,
    services: Mapping[str, Sequence[str]],
    cluster: swarm_cluster.SwarmCluster,
) -> None:
    """Raise a `ComponentError` if a lost service would return without a volume that it had.

    The provider compares and copies only the mounts of services that exist.
    """
    mounted = disk.collect_volumes(services)
    for service, volumes in failover.find_attachment(name).get("services", {}).items():
        has_run = cluster.update.record.list_working(service)
        is_declared = service in (*services, *cluster.service_names)
        is_lost = is_declared and not last_update.list_specs(service)
        left = sorted({*volumes} - mounted - {*cluster.allow_data_loss})
        if has_run and is_lost and left:
            raise inputs.ComponentError(
                f"Service '{service}' would be recreated without {', '.join(left)}, which may "
                "have its newest files. Mount the volumes that it last used. If a failed update "
                f"added them but never used them, add {json.dumps(left)} to "
                f"{wording.spell('allowDataLoss')} for one update, which deletes no files."
            )


@program_runs.once
def _get_declared_disks() -> set[str]:
    return set()


def _refuse_rename(name: str, args: VolumeDiskArgs) -> None:
    """Refuse a new, empty data disk if the program stops declaring a disk that has volumes.

    A disk in a new network is a new disk, even if it has the same name.
    """
    places = last_update.list_states(sdk.AttachedDisk.token)
    disk_ids = [shares.strip_suffix(place["diskId"]) for place in places]
    existing = {disk_id.rpartition("/")[2] for disk_id in disk_ids}
    if not existing:
        return
    declared = _get_declared_disks()
    is_moved = name in existing and resources.is_new_network(args["network"])
    kind = "network" if is_moved else "cluster"
    if not is_moved:
        declared.add(name)

    def find_refusal() -> str:
        for old in filter(last_update.find_disk_gib, sorted(existing - declared)):
            volumes = _list_stored(old)
            if source := args.get("source"):
                pulumi.warn(
                    f"A copy of {source} replaces the data disk '{old}', because a renamed "
                    f"{kind} is a new {kind}. The copy lacks everything that was written later."
                )
            elif not set(volumes).issubset(args["cluster"].allow_data_loss):
                return (
                    f"The empty data disk '{name}' would replace '{old}', because a renamed "
                    f"{kind} is a new {kind}. Keep the old name. To start from a backup, set "
                    f"{wording.spell('storageSource')}. To start with empty volumes, set "
                    f"{wording.spell('allowDataLoss')} to {json.dumps(volumes)} for one update."
                )
        return ""

    if is_moved or name not in existing:
        failures.check_at_end(find_refusal)


def _list_lost(name: str) -> list[str]:
    """List the volumes of a data disk that a refresh has removed from the previous state."""
    return [] if last_update.find_disk_gib(name) else _list_stored(name)


def _list_stored(name: str) -> list[str]:
    """List the data disk's volumes in the previous state."""
    return sorted(
        disk.collect_volumes(failover.find_attachment(name).get("services", {}))
    )


class VolumeDiskArgs(TypedDict):
    """Arguments of a `VolumeDisk`."""

    network: resources.Network
    """The network of the host."""
    host: container_host.ContainerHost
    """The host that the data disk is attached to. Changing it moves the disk with all its data.

    If the swarm has a `storage_host`, it must be that host.
    """
    cluster: swarm_cluster.SwarmCluster
    """The swarm of the host."""
    services: NotRequired[Mapping[str, Sequence[str]]]
    """The volumes to store, keyed by service, such as {"shop_db": ["shop_data"]}.

    Give it only for a swarm without `applications`, which otherwise selects the volumes.
    """
    size_gib: Annotated[int, validators.between(1, 32_767)]
    """The size of the data disk in GiB. The disk can grow but not shrink."""
    disk_type: NotRequired[str]
    """StandardSSD_LRS or Premium_LRS, fixed when the disk is created; default StandardSSD_LRS."""
    source: NotRequired[Annotated[str, validators.disk_source]]
    """The resource ID of a snapshot or disk to copy the initial data from; default none."""
    zone_redundant: NotRequired[bool]
    """Whether the disk survives a zone failure, which is fixed at creation.

    By default, it does if the host has a zone. Such a host cannot attach any other disk.
    """
    registry_logins: NotRequired[Sequence[Mapping[str, pulumi.Input[str]]]]
    """More registry credentials, in the format of a registry's `pull_login`; default none.

    When the disk moves, the new host pulls the services' images before the services stop. It
    uses these credentials and those of the swarm's `applications`.
    """


class VolumeDisk(pulumi.ComponentResource):
    """An Azure managed disk that stores the swarm's volumes.

    `up` and `destroy` never delete it directly. It is deleted with its resource group, or
    with the network's `GroupShare` in an existing group. A last snapshot outlives it, unless the
    cluster's `allow_data_loss` lists all volumes that it has stored.
    If the previous state contains the disk, it keeps its type and does not shrink, and
    services wait for its snapshot. An update does not return the disk to a host that
    `recover` has moved it away from. If the disk was deleted outside Pulumi, its replacement
    needs a `source`, or the cluster's `allow_data_loss` for each of its volumes.
    """

    resource_id: pulumi.Output[str]
    """The data disk's Azure resource ID."""
    place: sdk.AttachedDisk
    """The attachment of the data disk to its host. Services with volumes depend on it."""

    def __init__(
        self,
        name: str,
        args: VolumeDiskArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        args = inputs.normalize(f"VolumeDisk '{name}'", VolumeDiskArgs, args)
        present_gib = last_update.find_disk_gib(name)
        with inputs.Checks(f"VolumeDisk '{name}'") as checks:
            checks.check(VolumeDiskArgs, args)
            _check_cluster(checks, args)
            disk_type = _choose_type(args)
            zone = args["host"].zone
            if zone and not present_gib and not disk_type.endswith("_ZRS"):
                expected = (
                    f"True, because the host is in zone {zone} and cannot attach any other "
                    "disk (the disk_type must be StandardSSD_LRS or Premium_LRS)"
                )
                checks.require("zone_redundant", args.get("zone_redundant"), expected)
            if 0 < present_gib <= disk.MOST_GROWN_GIB < args["size_gib"]:
                expected = (
                    f"at most {disk.MOST_GROWN_GIB}, because Azure cannot grow an attached "
                    "disk beyond that (for more, create a new stack with a backup as "
                    f"{wording.spell('storageSource')})"
                )
                checks.require("size_gib", args["size_gib"], expected)
        former_hosts = failover.list_former_hosts(name, args["host"].host_name)
        cluster = args["cluster"]
        services = args.get("services", cluster.on_disk)
        allowed = cluster.allow_data_loss
        creation = _choose_creation(name, args.get("source", ""), allowed)
        _refuse_rename(name, args)
        if present_gib:
            _refuse_uncopied(name, services, cluster)
        others = transformations.collect_resources(opts.parent if opts else None)
        others += disk_guard.omit_guards(args["network"].place.declared)
        facts = {"sizeGib": args["size_gib"]}
        super().__init__("azure-swarm:components:VolumeDisk", name, facts, opts)

        previous = failover.find_attachment(name)
        # Azure does not shrink a disk, or the copy of a deleted disk's backup.
        size_gib = max(args["size_gib"], present_gib or int(previous.get("sizeGib", 0)))
        place = args["network"].place
        fixed = ["sku", "zones", "creationData"]
        on_azure = resources.make_options(self, ignore_changes=fixed)
        on_azure.retain_on_delete = True
        if present_gib and "diskId" in previous and plugins.is_run_by_pulumi():
            check = _refuse_deleted(previous["diskId"], cluster.provider)
            checked: pulumi.Output[None] = pulumi.Output.from_input(check)
            on_azure.depends_on = checked.apply(lambda _: [])
        disk_name = names.make_local_name(name, place.group)
        managed = compute.Disk(
            name,
            resource_group_name=place.group_name,
            location=place.location,
            disk_name=disk_name,
            tags={shares.DISK_TAG: disk_name} if names.is_shared(place.group) else None,
            sku={"name": disk_type},
            creation_data=creation,
            disk_size_gb=size_gib,
            # Snapshots and copies work without network access to the disk.
            network_access_policy="DenyAll",
            public_network_access="Disabled",
            opts=on_azure,
        )
        self.resource_id = managed.id

        host = args["host"]
        node = cluster.find_node(host.host_name)
        logins = _list_known(node, cluster, args.get("registry_logins", ()))
        place_args: sdk.AttachedDiskArgs = {
            "disk_id": managed.id,
            "host": host.host_name,
            "machine_id": host.resource_id,
            "zone": host.zone,
            "size_gib": size_gib,
            "services": {
                service: list(volumes) for service, volumes in services.items()
            },
            "registry_auths": logins,
        }
        if former_hosts:
            place_args["former_hosts"] = former_hosts
        on_swarm = pulumi.ResourceOptions(
            parent=self,
            provider=cluster.provider,
            depends_on=[node, managed],
            retain_on_delete=True,
        )
        self.place = sdk.AttachedDisk(f"{name}-place", place_args, on_swarm)
        protect = part_options.is_protected(pulumi.ResourceOptions(parent=place.group))
        disk_guard.declare(
            self, managed, node, cluster, services, others, protect=protect
        )
        earlier_id: pulumi.Output[str] | None = None
        if "diskId" in previous:
            earlier_id = pulumi.Output.from_input(
                _wait_for_disk(managed, previous["diskId"])
            )
            _warn_of_kept_type(name, previous["diskId"], disk_type, host.host_name)
        cluster.add_disk(self.place, host, services, managed.id, earlier_id)
        self.register_outputs({"diskId": managed.id})


def _check_cluster(checks: inputs.Checks, args: VolumeDiskArgs) -> None:
    """Check that the swarm agrees on the host and the volumes, and has not deployed them."""
    cluster = args["cluster"]
    if "services" not in args and cluster.storage_host is None:
        checks.require("services", None, "given, unless the swarm has a storage_host")
    if "services" in args and cluster.applications:
        expected = "absent, since the swarm selects them if it has a storage_host"
        checks.require("services", args["services"], expected)
    if cluster.storage_host not in (None, args["host"]):
        checks.require("host", args["host"].host_name, "the swarm's storage_host")
    for name in cluster.declared.services.keys() & args.get("services", {}).keys():
        spec: Any = cluster.declared.services[name].spec
        if not disk.follows(spec):
            checks.require("services", name, "declared after the VolumeDisk")


def _choose_type(args: VolumeDiskArgs) -> str:
    """Return the SKU that Azure uses if it has to create the data disk."""
    disk_type = args.get("disk_type", "StandardSSD_LRS")
    if args.get("zone_redundant"):
        return _ZONE_REDUNDANT[disk_type]
    if args["host"].zone and "zone_redundant" not in args:
        return _ZONE_REDUNDANT.get(disk_type, disk_type)
    return disk_type


def _choose_creation(name: str, source: str, allowed: Sequence[str]) -> dict[str, str]:
    """Return the `creationData` that Azure uses if it has to create the data disk."""
    refuse_empty_replacement(name, source, allowed)
    if source:
        if _list_lost(name):
            pulumi.warn(f"The deleted data disk is replaced with a copy of {source}.")
        _warn_of_ignored_source(name, source)
        return {"create_option": "Copy", "source_resource_id": source}
    if set(_list_stored(name)).issubset(allowed):
        return {"create_option": "Empty"}
    # Pulumi ignores this value while the disk exists. If `pulumi up --refresh` finds the disk
    # deleted, Azure rejects this copy instead of creating an empty disk.
    disk_id = failover.find_attachment(name)["diskId"]
    return {"create_option": "Copy", "source_resource_id": disk_id}


def _warn_of_ignored_source(name: str, source: str) -> None:
    """Warn if the previous state has the data disk, unless it is a copy of `source`."""
    creation = last_update.find("azure-native:compute:Disk", name).get("creationData")
    if not creation or creation.get("sourceResourceId", "").lower() == source.lower():
        return
    restore = stack_hints.make().make(
        "restore",
        VOLUME=" ".join(_list_stored(name)),
        FROM=source if "/snapshots/" in source.lower() else "SNAPSHOT_ID",
    )
    pulumi.warn(
        f"{wording.spell('storageSource')} has no effect, because the data disk already "
        f"exists. Remove it. To replace the volumes' files, run: {restore}"
    )


async def _refuse_deleted(disk_id: str, provider: pulumi.ProviderResource) -> None:
    """End the program if the data disk was deleted since the last refresh.

    To change the disk's size or tags, azure-native sends a request that would create it again.
    """
    # The cluster's provider logs in to Azure anyway, but has no ID if its dependency fails.
    options = pulumi.InvokeOptions(
        provider=provider if await provider.id.future() else None
    )
    function = "swarm:index:checkDataDisk"
    if result := await pulumi.runtime.invoke_async(
        function, {"diskId": disk_id}, options
    ):
        failures.explain(result["refusal"])


def _warn_of_kept_type(name: str, disk_id: str, wanted: str, host: str) -> None:
    """Warn if the disk in the previous state has another tier, such as StandardSSD."""
    sku = last_update.find("azure-native:compute:Disk", name).get("sku") or {}
    current = sku.get("name", wanted)
    # The conversion keeps the redundancy, which is LRS or ZRS.
    converted = f"{wanted.partition('_')[0]}_{current.partition('_')[2]}"
    if converted == current:
        return
    machine_id = f"{disk_id.rpartition('/disks/')[0]}/virtualMachines/{host}"
    commands = stack_hints.make()
    pulumi.warn(
        f"The data disk keeps its type {current}, because Azure converts a disk only while "
        f"its VM is stopped. To convert it, with downtime for {host}, run this after the "
        f"update: az vm deallocate --ids {machine_id} && "
        f"az disk update --ids {disk_id} --sku {converted}; "
        f"{commands.make('wake')} && {commands.make('refresh')}"
    )


async def _wait_for_disk(managed: compute.Disk, disk_id: str) -> str:
    """Return `disk_id` when the disk's own update has ended, without a Pulumi dependency.

    A snapshot must not overlap a resize, and a failed resize must not block every service.
    """
    await managed.id.is_known()
    return disk_id


async def _list_known(
    node: sdk.SwarmNode,
    cluster: swarm_cluster.SwarmCluster,
    given: Sequence[Mapping[str, pulumi.Input[str]]],
) -> list[Any]:
    """Return the registry credentials that are known, without their Pulumi dependencies.

    The data disk must be able to move even if a registry resource fails.
    """
    # By the time the host has joined, the program has declared its applications.
    await node.urn.future()
    own = [login for one in cluster.declared.applications for login in one.logins]
    outputs = map(pulumi.Output.from_input, [*own, *given])
    logins = [await login.future() for login in outputs if await login.is_known()]
    return list({login["serveraddress"]: login for login in logins if login}.values())
