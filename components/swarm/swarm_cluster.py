"""A Docker swarm: the provider that reaches its hosts, the swarm, and each membership."""

import asyncio
import collections
import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Any, NotRequired, Protocol, TypedDict, runtime_checkable

import pulumi

from azure_swarm import defaults, failures
from azure_swarm.boot import host_names
from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import resources
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import placement, release_record, storage
from azure_swarm.engine_api import disk
from azure_swarm.providers.swarm import sdk

Labels = Mapping[Annotated[str, validators.label], str]
Member = dict[str, pulumi.Input[str]]
BOOT_SECONDS = 300.0
"""How long services wait for workers that boot after the managers have joined."""


@runtime_checkable
class Host(Protocol):
    """What a swarm needs from a host: an Azure VM, or a machine that exists already."""

    @property
    def host_name(self) -> str:
        """The DNS name, computer name and principal of the certificate; known in previews."""

    @property
    def zone(self) -> str:
        """The availability zone; empty for none."""

    @property
    def private_ip(self) -> pulumi.Input[str]:
        """The address on the subnet."""

    @property
    def access(self) -> resources.Access:
        """How to reach it over SSH."""

    @property
    def docker_version(self) -> str:
        """The version that Docker's engine must have; empty for any."""

    @property
    def machine(self) -> Sequence[pulumi.Resource]:
        """The resources that must exist before the host is reachable."""

    @property
    def deleted_with(self) -> pulumi.Resource | None:
        """The resource that takes the machine with it; None if that outlives the stack."""


@runtime_checkable
class _MaintainedHost(Protocol):
    """A host whose files the program keeps up to date, such as a `ContainerHost`."""

    boot_config: Mapping[str, str] | None

    def maintain(self, opts: pulumi.ResourceOptions) -> sdk.HostSoftware: ...

    def admit_operators(self, host_name: str, opts: pulumi.ResourceOptions) -> None: ...


@dataclasses.dataclass(frozen=True, kw_only=True)
class ExistingHost(inputs.Options):
    """A machine that exists already.

    Its sshd must show a host certificate of the authority in `access`.

    It joins even if its cloud-init has failed.
    """

    host_name: str
    """The name: DNS name, hostname and principal of the certificate."""
    private_ip: pulumi.Input[str]
    """The address by which other hosts reach it."""
    access: resources.Access
    """How to reach it over SSH."""
    zone: str = ""
    """The availability zone; empty for none."""
    docker_version: str = ""
    """The version that Docker's engine must have; empty for any."""
    machine: Sequence[pulumi.Resource] = ()
    """The resources that must exist before it is reachable."""
    deleted_with: pulumi.Resource | None = None
    """The resource whose deletion deletes the machine; None if it outlives the stack."""

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List the keys that `access` lacks."""
        for field in ("ca_public_key", "operator_private_key"):
            if getattr(self.access, field) is None:
                yield inputs.Conflict(f"access.{field}", "given", None)


class SwarmInputs(TypedDict):
    """How a swarm is changed and locked.

    Each is a setting, and an input of `Cluster` and of `SwarmCluster`. That hands it to
    the one of `sdk.Provider` and `sdk.Swarm` that has an input of its name.
    """

    defaults_version: NotRequired[
        Annotated[
            int,
            validators.between(defaults.OLDEST, defaults.LATEST),
            inputs.StackDefault(defaults.OLDEST),
        ]
    ]
    """The version of the default behaviour; default 1. New projects use 2.

    With 2, a failed update restores the previous version of the service, image tags keep
    their digests, `variables` override each `env_file`, the project records its state
    backend, and a deployment to Azure refuses values from untracked files.
    `variables` then also override the entries of an `env_file`.
    """
    max_unavailable: NotRequired[
        Annotated[int, validators.at_least(1), inputs.StackDefault(4)]
    ]
    """The number of workers that may leave at the same time; default 4.

    A worker leaves only when its replacement is ready, and at least as many workers
    stay as leave.
    """
    resolve_image: NotRequired[
        Annotated[
            str,
            validators.one_of("auto", "always", "changed", "never"),
            inputs.StackDefault("auto"),
        ]
    ]
    """When services get the digest that the tag of their image means, as in `docker
    stack deploy`; default auto, which is always with `defaults_version` 1, and changed
    with later versions.

    always: at every `up`; changed: when the image in the file changes, and with `up
    --pull`; never: each node pulls what the tag means at that moment, and tasks are
    placed without regard to the image's platforms. A tag that has not moved costs no
    pull if your machine reaches the registry. With `defaults_version` 1, copies of
    `mirrored_images` always follow their tag.
    """
    allow_data_loss: NotRequired[Annotated[Sequence[str], validators.distinct]]
    """The data that a change may take from its service: names of volumes, such as
    shop_data, and paths of folders on hosts, such as /srv/pg; default none.

    A change that takes other data is refused, for example if it replaces the host
    (docs/data.md).
    """
    autolock: NotRequired[bool]
    """Whether managers need a key after a restart, so that a copy of their disks does
    not give away the swarm's secrets; default no.

    `up` and `unlock` unlock them. The key is in Pulumi's state.
    """
    token_rotation: NotRequired[str]
    """Any text, such as a date. A change rotates the join tokens and the key of `autolock`."""


class SwarmClusterArgs(SwarmInputs):
    """Arguments of a `SwarmCluster`."""

    managers: Sequence[Host]
    """1, 3, 5 or 7 hosts. A new swarm begins on the first one."""
    workers: NotRequired[Sequence[Host]]
    """The other hosts; default none."""
    drain_seconds: NotRequired[Annotated[int, validators.at_least(0)]]
    """How long a load balancer may still send connections to a host whose probes fail;
    default 0, as without one.
    """
    ready_seconds: NotRequired[Annotated[int, validators.at_least(0)]]
    """How long a host must be ready until a load balancer sends it connections; default
    0, as without one.
    """
    moving_volumes: NotRequired[Sequence[str]]
    """The volumes that are on a disk of their own, which follows its host; default none."""
    labels: NotRequired[Mapping[str, Labels]]
    """Node labels by host name, for placement constraints (`node.labels.storage ==
    true`); default none.
    """
    drained: NotRequired[Sequence[str]]
    """Names of hosts that take no tasks, for example during maintenance; default none.

    Their tasks move first.
    """
    registry_authorities: NotRequired[
        Mapping[Annotated[str, validators.registry], pulumi.Input[str]]
    ]
    """By registry, the authority in PEM form that all hosts trust for it beside the
    system's; default none.
    """
    address_pool: NotRequired[Annotated[str, validators.network]]
    """The IPv4 network that holds the subnets of the swarm's networks; default 10.0.0.0/8.

    This and the next two are fixed once the swarm runs. An existing swarm may have any
    if you leave them out.
    """
    subnet_size: NotRequired[Annotated[int, validators.subnet_size]]
    """The prefix length of these subnets; default 24."""
    data_path_port: NotRequired[Annotated[int, validators.data_path_port]]
    """The UDP port of these networks; default 4789.

    Hosts must be able to reach each other there.
    """


class SwarmCluster(pulumi.ComponentResource):
    """The swarm. Managers join and leave one at a time, workers in parallel.

    `members` lists name, role, privateIp and zone of every host. A preview knows all
    but the address.
    """

    provider: sdk.Provider
    """The provider that reaches the swarm."""
    swarm: sdk.Swarm
    """The swarm."""
    managers: list[sdk.SwarmNode]
    """The managers' memberships."""
    members: list[Member]
    """Name, role, privateIp and zone of every host."""
    platform: str
    """What images are built for, such as linux/amd64; empty if the hosts differ or
    exist already.
    """
    deleted_with: pulumi.Resource | None
    """The resource whose deletion deletes all hosts; None if there is no such resource."""
    disk: sdk.AttachedDisk | None = None
    """The disk with the volumes; None if they are on the hosts' own disks."""
    disk_id: pulumi.Output[str] | None = None
    """The id of that disk on Azure."""
    defaults = defaults.Defaults()
    """The default behaviour that `defaults_version` selects."""
    pins_tags = False
    """Whether mirrored images keep their digests when their tags move."""

    def __init__(
        self,
        name: str,
        args: SwarmClusterArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        _check(f"SwarmCluster '{name}'", args)
        self.update = release_record.begin_update(name)
        failures.prevent_later_deletes(opts.parent if opts else None)
        managers = list(args["managers"])
        workers = list(args.get("workers", ()))
        hosts = [*managers, *workers]
        facts = {"managers": len(managers), "workers": len(workers)}
        super().__init__("azure-swarm:components:SwarmCluster", name, facts, opts)
        self._args = args
        self.defaults = defaults.Defaults(args.get("defaults_version", defaults.OLDEST))
        self.pins_tags = (
            self.defaults.pins_tags and self._choose_resolution() == "changed"
        )

        # If one resource takes all hosts with it, they need not leave the swarm first.
        owners = {id(host.deleted_with) for host in hosts}
        self.deleted_with = hosts[0].deleted_with if len(owners) == 1 else None
        # Only Azure's machines know their platform in a preview.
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

        # The addresses are no dependencies of the provider: a host whose network
        # interface fails must not stop the others.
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
            **inputs.select(sdk.ProviderArgs, shared),
            "addresses": addresses,
            "managers": manager_names,
            "resolve_image": self._choose_resolution(),
            # None keeps the provider's configuration of older projects unchanged.
            "restore_failed_updates": self.defaults.restores_failed_updates or None,
        }
        child = pulumi.ResourceOptions(parent=self)
        self.provider = sdk.Provider(f"{name}-provider", settings, child)

        ready, prepared = self._prepare_hosts(hosts)

        labels = args.get("labels", {})
        nodes = {}
        for host, role in zip(hosts, roles, strict=True):
            own_labels = dict(labels.get(host.host_name, {}))
            nodes[host.host_name] = {"Role": role, "Labels": own_labels}
        swarm_args = inputs.select(sdk.SwarmArgs, shared)
        swarm_args["managers"] = manager_names
        swarm_args["nodes"] = nodes
        if args.get("moving_volumes"):
            swarm_args["moving_volumes"] = list(args["moving_volumes"])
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
            self.managers.append(self._create_node(host, "manager", needs))
        for host in workers:
            needs = [*prepared[host.host_name], self.swarm, self.managers[0]]
            self._create_node(host, "worker", needs)

        boots = dict(zip(self._planned, ready.values(), strict=True))
        self._joined: pulumi.Output[_Joined] = pulumi.Output.from_input(
            _wait_for_nodes(self, boots)
        )
        release_record.ReleaseRecord(self, self.update, self.platform, self._joined)
        self.register_outputs({"swarmId": self.swarm.swarm_id})

    def find_node(self, host_name: str) -> sdk.SwarmNode:
        """Return the membership of a host."""
        nodes = self._planned
        return next(node for node in nodes if node.pulumi_resource_name == host_name)

    def list_needed(
        self,
        service: Mapping[str, Any],
    ) -> pulumi.Output[list[pulumi.Resource]]:
        """Return what a service waits for: the nodes that joined, and its volumes' disk.

        If it can run on none of these nodes, it also waits for the missing ones that it
        could run on, or fails with them. One whose volumes change waits for the disk,
        too: that may stop it, and tells what it holds only once it is mounted.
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
        """Return the options of a resource that is on this swarm, and goes with its hosts."""
        return pulumi.ResourceOptions(
            parent=parent,
            provider=self.provider,
            depends_on=depends_on,
            deleted_with=self.deleted_with,
        )

    def _choose_resolution(self) -> str | None:
        """Return the provider's `resolve_image`; None selects the provider's default."""
        setting = self._args.get("resolve_image")
        if setting in ("auto", None) and self.defaults.pins_tags:
            return "changed"
        return "always" if setting == "auto" else setting

    def _prepare_hosts(
        self,
        hosts: Sequence[Host],
    ) -> tuple[dict[str, sdk.HostReady], dict[str, list[pulumi.Resource]]]:
        """Wait until the hosts have booted, and bring their files up to date.

        Return by host name the wait for its boot, and all that it needs before it joins.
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
                # One host is enough to find out whether a new way works.
                "access": way if host is hosts[0] else None,
            }
            if isinstance(host, _MaintainedHost):
                ready_args["boot_config"] = host.boot_config
            opts = self.make_options(self, list(host.machine))
            ready[name] = sdk.HostReady(f"{name}-ready", ready_args, opts)

        # If the new files fail on the first host, the other hosts stay as they are.
        first: list[pulumi.Resource] = []
        for host in hosts:
            if isinstance(host, _MaintainedHost):
                opts = self.make_options(self, [ready[host.host_name], *first])
                software = host.maintain(opts)
                opts = self.make_options(self, [software])
                host.admit_operators(host.host_name, opts)
                if not first:
                    first.append(software)
                    if isinstance(access.jump_name, str):
                        host.admit_operators(access.jump_name, opts)

        # Docker's engine reads these files whenever it pulls.
        authorities = self._args.get("registry_authorities", {})
        prepared: dict[str, list[pulumi.Resource]] = {}
        for host in hosts:
            name = host.host_name
            opts = self.make_options(self, [ready[name]])
            # Not deleted one by one if the host is.
            opts.deleted_with = next(iter(host.machine), None)
            prepared[name] = [ready[name]]
            for server, authority in authorities.items():
                text_args: sdk.HostTextArgs = {
                    "host": name,
                    "path": f"/etc/docker/certs.d/{server}/ca.crt",
                    "text": authority,
                }
                trust = sdk.HostText(f"{name}-trust-{server}", text_args, opts)
                prepared[name].append(trust)
        return ready, prepared

    def _create_node(
        self,
        host: Host,
        role: str,
        depends_on: list[pulumi.Resource],
    ) -> sdk.SwarmNode:
        name = host.host_name
        labels = self._args.get("labels", {}).get(name)
        drained = name in self._args.get("drained", ())
        args: sdk.SwarmNodeArgs = {
            "host": name,
            "role": role,
            "drain_seconds": self._args.get("drain_seconds", 0),
            "ready_seconds": self._args.get("ready_seconds", 0),
        }
        if labels is not None:
            args["labels"] = dict(labels)
        if drained:
            args["availability"] = "drain"
        node = sdk.SwarmNode(name, args, self.make_options(self, depends_on))

        logical_name = host_names.strip_generation(name)
        self._planned[node] = plans.HostPlan(
            logical_name,
            role,
            size="",
            labels=labels or {},
            drained=drained,
        )
        return node


@dataclasses.dataclass(frozen=True)
class _Joined:
    """The nodes that have joined."""

    nodes: Sequence[sdk.SwarmNode]
    cluster: pulumi.Resource
    """One dependency that stands for all of them.

    The SDK would replace the component itself by a list of its children, in the state of
    each service. Given only its URN, the engine still deletes a service before them.
    """


async def _wait_for_nodes(
    cluster: SwarmCluster,
    boots: Mapping[sdk.SwarmNode, sdk.HostReady],
) -> _Joined:
    """Return the nodes that joined, once every other one has failed or had time to boot.

    Pulumi knows the outputs of every resource that did not fail. Changes of existing
    nodes, such as a drain, have no such limit: while a node drains, its services must
    not change.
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


def _check(owner: str, args: SwarmClusterArgs) -> None:
    with inputs.Checks(owner) as checks:
        checks.check(SwarmClusterArgs, args)
        hosts = [*args["managers"], *args.get("workers", ())]
        managers = len(args["managers"])
        if expected := validators.manager_count(managers):
            reason = "since an even number tolerates no more failures"
            checks.require("managers", managers, f"{expected} hosts, {reason}")

        names = [host.host_name for host in hosts]
        for name in names:
            checks.require("host_name", name, validators.dns_name(name))

        # Docker mostly knows a machine by its name without the domain.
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
