"""Declares a Docker swarm, its nodes, and the provider that connects to its hosts."""

import asyncio
import collections
import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Any, NotRequired, Protocol, TypedDict, runtime_checkable

import pulumi

from azure_swarm import boot, compose, failures
from azure_swarm.arm import images
from azure_swarm.components import inputs, options, upgrade_consent, validators
from azure_swarm.components.azure import resources
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import workloads
from azure_swarm.components.swarm.releases import (
    declarations,
    other_applications,
    release_record,
    update_start,
)
from azure_swarm.components.swarm.services import host_changes, placement
from azure_swarm.components.swarm.volumes import disk_volumes, storage
from azure_swarm.engine_api import disk, homes
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import requests, updates

Labels = Mapping[Annotated[str, validators.label], str]
Member = dict[str, pulumi.Input[str]]
BOOT_SECONDS = 300.0
"""How long services wait for workers that boot after the managers have joined."""
_SUBNET_SIZE = 24


@runtime_checkable
class Host(Protocol):
    """The interface of a swarm host, which is either an Azure VM or an existing machine."""

    @property
    def host_name(self) -> str:
        """The host's DNS name, hostname and SSH certificate principal, known in previews."""

    @property
    def zone(self) -> str:
        """The availability zone; empty for none."""

    @property
    def private_ip(self) -> pulumi.Input[str]:
        """The host's private IP address."""

    @property
    def access(self) -> resources.Access:
        """The settings and keys for connecting to the host over SSH."""

    @property
    def docker_version(self) -> str:
        """The required Docker Engine version, or empty to accept any version."""

    @property
    def machine(self) -> Sequence[pulumi.Resource]:
        """The resources that must exist before the host is reachable."""

    @property
    def deleted_with(self) -> pulumi.Resource | None:
        """The resource whose deletion deletes the machine, or None if it outlives the stack."""


@runtime_checkable
class _MaintainedHost(Protocol):
    """A host whose files the program keeps up to date, such as a `ContainerHost`."""

    boot_config: Mapping[str, str] | None
    host_options: options.HostOptions

    def maintain(self, opts: pulumi.ResourceOptions) -> sdk.HostSoftware: ...

    def admit_operators(self, host_name: str, opts: pulumi.ResourceOptions) -> None: ...


@dataclasses.dataclass(frozen=True, kw_only=True)
class ExistingHost(inputs.Options):
    """An existing machine to use as a swarm host.

    Its sshd must present a host certificate signed by the CA in `access`. The machine joins
    the swarm even if its cloud-init has failed.
    """

    host_name: str
    """The machine's DNS name, which is also its hostname and SSH certificate principal."""
    private_ip: pulumi.Input[str]
    """The IP address at which the other hosts reach this machine."""
    access: resources.Access
    """The settings and keys for connecting to the machine over SSH."""
    zone: str = ""
    """The availability zone; empty for none."""
    docker_version: str = ""
    """The required Docker Engine version, or empty to accept any version."""
    machine: Sequence[pulumi.Resource] = ()
    """The resources that must exist before the machine is reachable."""
    deleted_with: pulumi.Resource | None = None
    """The resource whose deletion deletes the machine; None if it outlives the stack."""

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List a validation error for each required SSH key that is missing from `access`."""
        for field in ("ca_public_key", "operator_private_key"):
            if getattr(self.access, field) is None:
                yield inputs.Conflict(f"access.{field}", "given", None)


class SwarmInputs(TypedDict):
    """Options that control how a swarm is updated and locked.

    Each field is a stack setting and an input of `Cluster` and `SwarmCluster`.
    `SwarmCluster` passes it to `sdk.Provider` or `sdk.Swarm`, whichever has an input of the
    same name.
    """

    defaults_version: NotRequired[Annotated[int, upgrade_consent.check_version]]
    """The consent to the restarts of one upgrade; default 0.

    If an earlier release deployed the stack with 1, 2 or without this value, updates wait until
    it is 3 (CHANGELOG.md). It has no other effect, and 1 and 2 are refused.
    """
    max_unavailable: NotRequired[
        Annotated[int, validators.at_least(1), inputs.StackDefault(4)]
    ]
    """The number of workers that may leave the swarm at the same time; default 4.

    A worker leaves only when its replacement is ready, and at least as many workers stay as
    leave.
    """
    resolve_image: NotRequired[
        Annotated[
            str,
            validators.one_of("auto", "always", "changed", "never"),
            inputs.StackDefault("auto"),
        ]
    ]
    """When image tags are resolved to digests, as in `docker stack deploy`; default auto.

    `always` resolves tags at every `up`. `changed` resolves a tag when the image in the
    compose file changes, and with `up --pull`. With `never`, each node pulls the image that
    the tag points to at that moment, and tasks are placed regardless of the image's
    platforms. `auto` means `changed`.

    Checking an unchanged tag does not count as a pull if your machine can reach the
    registry.
    """
    allow_data_loss: NotRequired[Annotated[Sequence[str], validators.distinct]]
    """The volumes and bind mounts whose data a service may lose in an update; default none.

    List volume names such as shop_data, and host paths such as /srv/pg. An update that
    would lose any other data, for example by replacing its host, is refused (docs/data.md). If
    the list has all volumes of the data disk, a deletion keeps no last snapshot of it.
    """
    autolock: NotRequired[bool]
    """Whether managers need an unlock key after a restart; default no.

    This keeps a copy of a manager's disk from revealing the swarm's secrets. `up` and
    `unlock` unlock the managers. The key is stored in Pulumi's state.
    """
    token_rotation: NotRequired[str]
    """Any text, such as a date. Changing it rotates the join tokens and the `autolock` key."""


class SwarmClusterArgs(SwarmInputs):
    """Arguments of a `SwarmCluster`."""

    managers: Sequence[Host]
    """The 1, 3, 5 or 7 manager hosts. A new swarm is initialized on the first host."""
    workers: NotRequired[Sequence[Host]]
    """The worker hosts; default none."""
    applications: NotRequired[Sequence[compose.StackSpec]]
    """The model of each `ComposeStack` that will run on the swarm; default none.

    The swarm edits the models: it applies the defaults of services, and puts volumes on the data
    disk. It also checks their placement, and their mounts for data loss, before anything changes.
    """
    storage_host: NotRequired[Host]
    """The host of the `VolumeDisk` for the volumes of `applications`; default none.

    Its node gets the label `storage`.
    """
    update: NotRequired[inputs.Internal[updates.Update]]
    """The update for which `Cluster` has already edited `applications`; default none."""
    drain_seconds: NotRequired[Annotated[int, validators.at_least(0)]]
    """How long a load balancer may keep sending connections after a host's health probes fail.

    The default is the time of the hosts' `ingress`, or 0 without one.
    """
    ready_seconds: NotRequired[Annotated[int, validators.at_least(0)]]
    """How long a host must be healthy before a load balancer sends it connections.

    The default is the time of the hosts' `ingress`, or 0 without one.
    """
    moving_volumes: NotRequired[Sequence[str]]
    """The volumes on the data disk, which moves to a new host; default those of `applications`."""
    mounts: NotRequired[Mapping[str, Any]]
    """A ServiceSpec with the mounts of each service, by name; default those of `applications`.

    With the mounts, `up` copies a container path's files to its new volume. Without them, such
    a change is refused.
    """
    labels: NotRequired[Mapping[str, Labels]]
    """Node labels, keyed by host name; default none.

    Use them in placement constraints such as `node.labels.storage == true`.
    """
    drained: NotRequired[Sequence[str]]
    """The names of hosts to drain, for example during maintenance; default none.

    Their tasks first move to other hosts.
    """
    registry_authorities: NotRequired[
        Mapping[Annotated[str, validators.registry], pulumi.Input[str]]
    ]
    """CA certificates in PEM format, keyed by registry server; default none.

    All hosts trust each certificate for its registry, in addition to the system's CAs.
    """
    readiness: NotRequired[inputs.Internal[Mapping[str, str]]]
    """Fragments of the hosts' file of readiness paths, by name; default none.

    They are written before any service changes. `Cluster` derives them from the label
    `azure-swarm.ready`.
    """
    address_pool: NotRequired[Annotated[str, validators.network]]
    """The IPv4 range from which overlay network subnets are allocated; default 10.0.0.0/8.

    This input, `subnet_size` and `data_path_port` are fixed once the swarm exists. If you
    omit them, the values of an existing swarm are accepted.
    """
    subnet_size: NotRequired[Annotated[int, validators.subnet_size]]
    """The prefix length of each overlay network's subnet; default 24."""
    data_path_port: NotRequired[Annotated[int, validators.data_path_port]]
    """The UDP port for overlay network traffic; default 4789.

    Hosts must be able to reach each other on this port.
    """


class SwarmCluster(pulumi.ComponentResource):
    """A Docker swarm whose managers join and leave one at a time, and workers in parallel.

    `members` lists the name, role, privateIp and zone of every host. All of these except
    the IP address are known in a preview.
    """

    provider: sdk.Provider
    """The Pulumi provider that connects to the swarm."""
    swarm: sdk.Swarm
    """The resource that initializes and configures the swarm."""
    managers: list[sdk.SwarmNode]
    """The node resources of the managers."""
    members: list[Member]
    """Name, role, privateIp and zone of every host."""
    platform: str
    """The platform that images are built for, such as linux/amd64.

    It is empty if the hosts have different platforms or are existing machines.
    """
    engine: int | None
    """The hosts' oldest major Docker version; None unless it is known for every host."""
    deleted_with: pulumi.Resource | None
    """The resource whose deletion deletes all hosts; None if there is no such resource."""
    applications: workloads.Models = {}
    """The models of the input `applications`, by name."""
    storage_host: Host | None = None
    """The host of the data disk, or None without a data disk."""
    on_disk: Mapping[str, Sequence[str]] = {}
    """The names of the volumes on the data disk, keyed by service."""
    disk: sdk.AttachedDisk | None = None
    """The attached data disk, or None if volumes are stored on the hosts' local disks."""
    disk_id: pulumi.Output[str] | None = None
    """The data disk's Azure resource ID."""
    snapshot_disk_id: pulumi.Output[str] | None = None
    """The data disk's ID if it existed before this update. Services wait for its snapshot."""
    allow_data_loss: Sequence[str] = ()
    """The volumes and bind mounts whose data this update may lose."""
    follows_tags = False
    """Whether every update gives a pulled image the current digest of its tag."""
    pins_tags = False
    """Whether mirrored images keep their digests when their tags move."""

    def __init__(
        self,
        name: str,
        args: SwarmClusterArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        args = inputs.normalize(f"SwarmCluster '{name}'", SwarmClusterArgs, args)
        _check(f"SwarmCluster '{name}'", args)
        self.update = args.get("update") or _begin_update(name, args)
        self.declared = declarations.Declarations()
        failures.prevent_later_deletes(opts.parent if opts else None)
        managers = list(args["managers"])
        workers = list(args.get("workers", ()))
        hosts = [*managers, *workers]
        facts = {"managers": len(managers), "workers": len(workers)}
        super().__init__("azure-swarm:components:SwarmCluster", name, facts, opts)
        self._args = args
        self.allow_data_loss = args.get("allow_data_loss", ())
        update_settings = self._configure_updates(args)

        self.storage_host = args.get("storage_host")
        self._node_args = {
            host.host_name: self._make_node_args(host, hosts) for host in hosts
        }
        self._hosts = hosts
        engines = [_find_engine(host) or 0 for host in hosts]
        self.engine = min(engines) or None
        mounts = self._add_applications()

        # If deleting one resource deletes all hosts, they need not leave the swarm first.
        owners = {id(host.deleted_with) for host in hosts}
        self.deleted_with = hosts[0].deleted_with if len(owners) == 1 else None
        # In a preview, the platform is known only for Azure VMs.
        platforms = {getattr(host, "platform", "") for host in hosts}
        self.platform = platforms.pop() if len(platforms) == 1 else ""
        roles = ["manager"] * len(managers) + ["worker"] * len(workers)
        self.members = [
            {
                "name": host.host_name,
                "role": role,
                "privateIp": host.private_ip,
                "zone": host.zone,
            }
            for host, role in zip(hosts, roles, strict=True)
        ]

        # The provider must not depend on the IP addresses, so that one host's failed
        # network interface does not block the other hosts.
        access = managers[0].access
        addresses: dict[str, Any] | None = None
        if access.addresses is not None:
            addresses = dict(access.addresses)
            for host in hosts:
                ip: pulumi.Output[Any] = pulumi.Output.from_input(host.private_ip)
                alone = pulumi.Output(set(), ip.future(), ip.is_known())
                addresses[host.host_name] = alone
        shared = inputs.select(SwarmInputs, args)
        manager_names = [host.host_name for host in managers]
        settings: Any = {
            **vars(access),
            **update_settings,
            "addresses": addresses,
            "managers": manager_names,
        }
        child = pulumi.ResourceOptions(parent=self)
        self.provider = sdk.Provider(f"{name}-provider", settings, child)

        self._maintained: list[tuple[Host, sdk.HostSoftware]] = []
        ready, prepared = self._prepare_hosts(hosts)
        for fragment, text in args.get("readiness", {}).items():
            for host_name, written in self.write_readiness(fragment, text).items():
                prepared[host_name].append(written)

        nodes = {}
        for host, role in zip(hosts, roles, strict=True):
            own_labels = self.plan_host(host).labels
            nodes[host.host_name] = {"Role": role, "Labels": own_labels}
        swarm_args = inputs.select(sdk.SwarmArgs, shared)
        swarm_args["managers"] = manager_names
        swarm_args["nodes"] = nodes
        moving = args.get("moving_volumes", sorted(disk.collect_volumes(self.on_disk)))
        if moving:
            swarm_args["moving_volumes"] = list(moving)
        if mounts:
            swarm_args["mounts"] = dict(mounts)
        if "address_pool" in args:
            swarm_args["default_address_pools"] = [args["address_pool"]]
        swarm_args["subnet_size"] = args.get("subnet_size")
        swarm_args["data_path_port"] = args.get("data_path_port")
        booted = [ready[manager] for manager in manager_names]
        self.swarm = sdk.Swarm(name, swarm_args, self.make_options(self, booted))

        self.managers = []
        self._planned: dict[sdk.SwarmNode, plans.HostPlan] = {}
        for host in managers:
            # Each manager depends on the one before, because the quorum allows only one
            # change at a time. Pulumi deletes in reverse order.
            needs = [*prepared[host.host_name], self.swarm, *self.managers[-1:]]
            self.managers.append(self._create_node(host, needs))
        drained = args.get("drained", ())
        for host in sorted(workers, key=lambda host: host.host_name in drained):
            needs = [*prepared[host.host_name], self.swarm, self.managers[0]]
            if host.host_name in drained:
                # Its tasks and traffic may need a host that this update adds or reactivates.
                needs += [
                    one for one, plan in self._planned.items() if not plan.drained
                ]
            self._create_node(host, needs)

        planned = {
            node.pulumi_resource_name: plan for node, plan in self._planned.items()
        }
        self.host_change = host_changes.HostChange(name, planned)
        boots = {node: ready[node.pulumi_resource_name] for node in self._planned}
        self._joined: pulumi.Output[_Joined] = pulumi.Output.from_input(
            _wait_for_nodes(self, boots)
        )
        self.record = release_record.ReleaseRecord(
            self, self.update, self.declared, self.platform, self._joined
        )
        self.register_outputs({"swarmId": self.swarm.swarm_id})

    def find_node(self, host_name: str) -> sdk.SwarmNode:
        """Return the swarm node resource of a host."""
        nodes = self._planned
        return next(node for node in nodes if node.pulumi_resource_name == host_name)

    def add_disk(
        self,
        place: sdk.AttachedDisk,
        host: Host,
        services: Mapping[str, Sequence[str]],
        disk_id: pulumi.Output[str],
        snapshot_disk_id: pulumi.Output[str] | None,
    ) -> None:
        """Let the services that are declared from now on use a data disk. `VolumeDisk` calls it."""
        self.disk = place
        self.storage_host = host
        self.on_disk = services
        self.disk_id = disk_id
        self.snapshot_disk_id = snapshot_disk_id

    def plan_host(self, host: Host) -> plans.HostPlan:
        """Return a host's role, size and labels in the form that placement checks need."""
        plan = host_changes.make_plan(self._node_args[host.host_name])
        return dataclasses.replace(plan, size=getattr(host, "size", ""))

    def apply_defaults(
        self, models: workloads.Models, hosts: Sequence[plans.HostPlan]
    ) -> None:
        """Give services the defaults that suit this swarm; see `workloads.apply_defaults`."""
        configs = [
            host.host_options.cloud_config
            if isinstance(host, _MaintainedHost)
            else None
            for host in self._hosts
        ]
        workloads.apply_defaults(
            models, hosts, self.engine, configs, self.update, pulumi.warn
        )

    def check_fit(self, models: workloads.Models, missing_disk: str) -> None:
        """Refuse services that can never run on this swarm; see `workloads.check_fit`."""
        planned = list(map(self.plan_host, self._hosts))
        subnet_size = self._args.get("subnet_size", _SUBNET_SIZE)
        workloads.check_fit(models, planned, subnet_size, missing_disk)

    def write_readiness(
        self,
        name: str,
        text: str,
        after: Sequence[pulumi.Resource] = (),
    ) -> dict[str, sdk.HostText]:
        """Add a fragment to each host's file of readiness paths, and return them by host name."""
        fragments = {}
        for host, software in self._maintained:
            args: sdk.HostTextArgs = {
                "host": host.host_name,
                "path": boot.READY_PATHS,
                "text": text,
            }
            opts = self.make_options(self, [software, *after])
            opts.deleted_with = next(iter(host.machine), None)
            # Otherwise the previous text would apply until the update has ended.
            opts.delete_before_replace = True
            fragment = sdk.HostText(f"{host.host_name}-{name}", args, opts)
            fragments[host.host_name] = fragment
        return fragments

    def list_needed(
        self,
        service: Mapping[str, Any],
    ) -> pulumi.Output[list[pulumi.Resource]]:
        """Return a service's Pulumi dependencies: the joined nodes and, if used, the data disk.

        If no joined node can run the service, it also depends on the suitable nodes that
        have not joined, and fails if they fail. A service whose volumes change depends on
        the data disk too, because the disk's update may stop the service, and the disk's
        contents are known only after it is mounted.
        """
        follows = self.disk is not None and disk.follows(service)
        needs_disk = follows or storage.changes_volumes(service)
        disks = [self.disk] if self.disk and needs_disk else []

        def suits(node: sdk.SwarmNode) -> bool:
            return placement.can_run(service, self._planned[node])

        def add_missing(joined: _Joined) -> list[pulumi.Resource]:
            needed = [joined.cluster, *self.managers, *disks]
            if follows or any(map(suits, joined.nodes)):
                return needed
            return [*needed, *filter(suits, self._planned)]

        return self._joined.apply(add_missing)

    def make_options(
        self,
        parent: pulumi.Resource,
        depends_on: pulumi.Input[Sequence[pulumi.Resource]],
    ) -> pulumi.ResourceOptions:
        """Return the Pulumi options for a swarm object, which is deleted with the hosts."""
        return pulumi.ResourceOptions(
            parent=parent,
            provider=self.provider,
            depends_on=depends_on,
            deleted_with=self.deleted_with,
        )

    def _configure_updates(self, args: Mapping[str, Any]) -> dict[str, Any]:
        """Set the policies for image tags and failed updates, and return the provider settings."""
        resolution = args.get("resolve_image", "auto")
        if resolution == "auto":
            resolution = "changed"
        self.follows_tags = resolution == "always"
        self.pins_tags = resolution == "changed"
        return {
            **inputs.select(sdk.ProviderArgs, inputs.select(SwarmInputs, args)),
            "resolve_image": resolution,
            "restore_failed_updates": True,
        }

    def _add_applications(self) -> Mapping[str, Any]:
        """Prepare the applications, and return the mounts of their services."""
        args = self._args
        models = {model.name: model for model in args.get("applications", ())}
        if "update" not in args:
            planned = list(map(self.plan_host, self._hosts))
            if self.storage_host:
                disk_volumes.put_on_disk(models, planned)
            self.apply_defaults(models, planned)
            advice = "" if self.storage_host else "give the swarm a storage_host"
            self.check_fit(models, advice)
        self.applications = models
        self.on_disk = disk_volumes.index_volumes(models)
        mounts = args.get("mounts") or workloads.collect_mounts(models, self.update)
        self.service_names = list(mounts)
        return mounts

    def _prepare_hosts(
        self,
        hosts: Sequence[Host],
    ) -> tuple[dict[str, sdk.HostReady], dict[str, list[pulumi.Resource]]]:
        """Declare the resources that wait for each host to boot and then update its files.

        Return two maps keyed by host name: the `HostReady` resource, and all resources that
        must succeed before the host joins the swarm.
        """
        access = hosts[0].access
        way = access.proxy_command or access.jump_name or access.jump_host or "direct"
        ready = {}
        for host in hosts:
            name = host.host_name
            ready_args: sdk.HostReadyArgs = {
                "host": name,
                "existing": isinstance(host, ExistingHost),
                "docker_version": host.docker_version,
                # One host is enough to verify that a new SSH route works.
                "access": way if host is hosts[0] else None,
            }
            if isinstance(host, _MaintainedHost):
                ready_args["boot_config"] = host.boot_config
            opts = self.make_options(self, list(host.machine))
            ready[name] = sdk.HostReady(f"{name}-ready", ready_args, opts)

        # Update one host first. If the new files fail there, the other hosts stay
        # unchanged.
        first: list[pulumi.Resource] = []
        prepared: dict[str, list[pulumi.Resource]] = {
            name: [ready[name]] for name in ready
        }
        for host in hosts:
            if isinstance(host, _MaintainedHost):
                opts = self.make_options(self, [ready[host.host_name], *first])
                software = host.maintain(opts)
                self._maintained.append((host, software))
                # A task cannot start before these files have opened its log socket.
                prepared[host.host_name].append(software)
                opts = self.make_options(self, [software])
                host.admit_operators(host.host_name, opts)
                if not first:
                    first.append(software)
                    if isinstance(access.jump_name, str):
                        host.admit_operators(access.jump_name, opts)

        # Docker's engine reads these files whenever it pulls.
        authorities = self._args.get("registry_authorities", {})
        for host in hosts:
            name = host.host_name
            opts = self.make_options(self, [ready[name]])
            # When the host is deleted, its files need not be deleted individually.
            opts.deleted_with = next(iter(host.machine), None)
            for server, authority in authorities.items():
                text_args: sdk.HostTextArgs = {
                    "host": name,
                    "path": f"/etc/docker/certs.d/{server}/ca.crt",
                    "text": authority,
                }
                trust = sdk.HostText(f"{name}-trust-{server}", text_args, opts)
                prepared[name].append(trust)
        return ready, prepared

    def _make_node_args(self, host: Host, hosts: Sequence[Host]) -> sdk.SwarmNodeArgs:
        name = host.host_name
        balancers = [getattr(other, "ingress", None) for other in hosts]
        drain = max(getattr(one, "drain_seconds", 0) for one in balancers)
        ready = max(getattr(one, "ready_seconds", 0) for one in balancers)
        args: sdk.SwarmNodeArgs = {
            "host": name,
            "role": "manager" if host in self._args["managers"] else "worker",
            "drain_seconds": self._args.get("drain_seconds", drain),
            "ready_seconds": self._args.get("ready_seconds", ready),
        }
        labels = self._args.get("labels", {}).get(name)
        if host == self.storage_host:
            labels = {homes.STORAGE_LABEL: "true", **(labels or {})}
        if labels is not None:
            args["labels"] = dict(labels)
        if name in self._args.get("drained", ()):
            args["availability"] = "drain"
        return args

    def _create_node(self, host: Host, needs: list[pulumi.Resource]) -> sdk.SwarmNode:
        args = self._node_args[host.host_name]
        node = sdk.SwarmNode(host.host_name, args, self.make_options(self, needs))
        self._planned[node] = host_changes.make_plan(args)
        return node


@dataclasses.dataclass(frozen=True)
class _Joined:
    """The nodes that have joined the swarm."""

    nodes: Sequence[sdk.SwarmNode]
    cluster: pulumi.Resource
    """A single Pulumi dependency, the cluster's URN, that represents all joined nodes.

    Given the component itself, the SDK would store a list of all its children in each
    service's state. Given only the URN, the engine still deletes services before nodes.
    """


async def _wait_for_nodes(
    cluster: SwarmCluster,
    boots: Mapping[sdk.SwarmNode, sdk.HostReady],
) -> _Joined:
    """Wait until each node has joined, failed or timed out booting, and return the joined nodes.

    A node has failed if its outputs are unknown. The timeout does not apply to changes of
    existing nodes, such as a drain, because services must not change while their node
    drains.
    """
    managers = cluster.managers
    for node in managers:
        await node.node_id.is_known()

    ready = {
        node: asyncio.ensure_future(host.engine_version.is_known())
        for node, host in boots.items()
    }
    await asyncio.wait(ready.values(), timeout=BOOT_SECONDS)
    late = [node for node, boot in ready.items() if not boot.done()]
    if late:
        names = ", ".join(node.pulumi_resource_name for node in late)
        pulumi.warn(
            f"Services start without {names}, "
            f"which did not boot within {BOOT_SECONDS:g} s."
        )

    nodes = [
        node
        for node in boots
        if node in managers or (node not in late and await node.node_id.is_known())
    ]
    urn = await cluster.urn.future()
    assert urn is not None
    return _Joined(nodes, pulumi.resource.DependencyResource(urn))


def _find_engine(host: Host) -> int | None:
    if isinstance(host, _MaintainedHost):
        return images.find_engine(host.host_options.host_image, host.docker_version)
    major = host.docker_version.partition(".")[0]
    return int(major) if major.isdecimal() else None


def _begin_update(name: str, args: SwarmClusterArgs) -> updates.Update:
    upgrade_consent.require(args.get("defaults_version", 0))
    update = update_start.begin(name, requests.read())
    if update.request.application:
        other_applications.refuse(f"SwarmCluster '{name}' belongs to no Cluster")
    # A `ComposeStack` may yet replace a build with `images_from` or `image_digests`.
    return dataclasses.replace(update, copies_images=True)


def _check(owner: str, args: SwarmClusterArgs) -> None:
    with inputs.Checks(owner) as checks:
        checks.check(SwarmClusterArgs, args)
        hosts = [*args["managers"], *args.get("workers", ())]
        managers = len(args["managers"])
        if expected := validators.manager_count(managers):
            reason = "since an even number does not improve fault tolerance"
            checks.require("managers", managers, f"{expected} hosts, {reason}")

        names = [host.host_name for host in hosts]
        for name in names:
            checks.require("host_name", name, validators.dns_name(name))

        # Docker usually identifies a machine by its hostname without the domain.
        short = {name: name.partition(".")[0].lower() for name in names}
        counts = collections.Counter(short[name] for name in names)
        if repeated := sorted(name for name in short if counts[short[name]] > 1):
            expected = "hosts whose names differ before the first dot"
            checks.require("managers and workers", repeated, expected)

        others = [host.host_name for host in hosts if host.access != hosts[0].access]
        if others:
            expected = f"the same for every host as for {names[0]!r}"
            checks.require("access", others, expected)

        selections = {
            "labels": args.get("labels", {}),
            "drained": args.get("drained", ()),
        }
        for field, selected in selections.items():
            for name in selected:
                if name not in names:
                    checks.require(field, name, f"among the hosts {names}")

        if host := args.get("storage_host"):
            if host not in hosts or "applications" not in args:
                expected = "a manager or worker of a swarm with applications"
                checks.require("storage_host", host.host_name, expected)
            for name, labels in args.get("labels", {}).items():
                if homes.STORAGE_LABEL in labels and name != host.host_name:
                    expected = f"{name}, which has the label storage"
                    checks.require("storage_host", host.host_name, expected)
