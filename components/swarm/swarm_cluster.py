"""A Docker swarm over hosts: the provider that reaches them, the swarm, and one membership for each host."""

import asyncio
import dataclasses
from collections.abc import Mapping, Sequence
from typing import Annotated, Any, NotRequired, Protocol, TypedDict, runtime_checkable

import pulumi

from azure_swarm import failures
from azure_swarm.boot import host_names
from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import resources
from azure_swarm.components.host import container_host, plans
from azure_swarm.components.swarm import placement
from azure_swarm.engine_api import disk
from azure_swarm.providers.swarm import sdk

Labels = Mapping[Annotated[str, validators.label], str]
Member = dict[str, pulumi.Input[str]]
BOOT_SECONDS = 300.0
"""How long services wait for workers that boot after the managers have joined."""


@runtime_checkable
class Host(Protocol):
    """What a swarm needs from a host, which is an Azure VM or a machine that exists already."""

    @property
    def host_name(self) -> str:
        """The name, known in previews: DNS name, computer name and principal of the certificate."""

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
        """The resource whose deletion deletes the machine; None if the machine outlives the stack."""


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


class SwarmClusterArgs(TypedDict):
    """Arguments of a `SwarmCluster`."""

    managers: Sequence[Host]
    """1, 3, 5 or 7 hosts. A new swarm begins on the first one."""
    workers: NotRequired[Sequence[Host]]
    """The other hosts; default none."""
    drain_seconds: NotRequired[Annotated[int, validators.at_least(0)]]
    """How long a load balancer may still send connections to a host whose probes fail; default 0, as without one."""
    ready_seconds: NotRequired[Annotated[int, validators.at_least(0)]]
    """How long a host must be ready until a load balancer sends it connections; default 0, as without one."""
    max_unavailable: NotRequired[Annotated[int, validators.at_least(1)]]
    """The number of workers that may leave at the same time; default 4.

    A worker also waits until its replacement is ready.
    """
    resolve_image: NotRequired[
        Annotated[str, validators.one_of("always", "changed", "never")]
    ]
    """When services get the digest that the tag of their image means: at every `up`
    (the default), when their image changes, or never.
    """
    moving_volumes: NotRequired[Sequence[str]]
    """The volumes that are on a disk of their own, which follows its host; default none."""
    allow_data_loss: NotRequired[Annotated[Sequence[str], validators.distinct]]
    """The data that a change may take from its service: names of volumes, such as
    shop_data, and paths of folders on hosts, such as /srv/pg; default none.
    """
    labels: NotRequired[Mapping[str, Labels]]
    """Node labels by host name, for placement constraints (`node.labels.storage == true`); default none."""
    drained: NotRequired[Sequence[str]]
    """Names of hosts that take no tasks, for example during maintenance; default none.

    Their tasks move first.
    """
    registry_authorities: NotRequired[
        Mapping[Annotated[str, validators.registry], pulumi.Input[str]]
    ]
    """By registry, the authority in PEM form that all hosts trust for it beside the system's; default none."""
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
    autolock: NotRequired[bool]
    """Whether managers need a key after a restart; default no. The next `up` unlocks them."""
    token_rotation: NotRequired[str]
    """Any string; a change rotates the join tokens and the unlock key."""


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
    """What images are built for, such as linux/amd64; empty if the hosts differ or exist already."""
    deleted_with: pulumi.Resource | None
    """The resource whose deletion deletes all hosts; None if there is no such resource."""
    disk: sdk.AttachedDisk | None = None
    """The disk with the volumes; None if they are on the hosts' own disks."""
    disk_id: pulumi.Output[str] | None = None
    """The id of that disk on Azure."""

    def __init__(
        self,
        name: str,
        args: SwarmClusterArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        _check(f"SwarmCluster '{name}'", args)
        failures.prevent_later_deletes(opts.parent if opts else None)
        managers = list(args["managers"])
        workers = list(args.get("workers", ()))
        hosts = [*managers, *workers]
        facts = {"managers": len(managers), "workers": len(workers)}
        super().__init__("azure-swarm:components:SwarmCluster", name, facts, opts)
        self.deleted_with = _find_owner(hosts)
        self.platform = _find_platform(hosts)
        manager_names = [host.host_name for host in managers]
        self.provider = _create_provider(self, name, manager_names, args)
        ready = self._await_hosts(hosts)
        self._maintain(hosts, ready)
        trusts = {
            host.host_name: self._trust(host, ready[host.host_name], args)
            for host in hosts
        }
        self.swarm = sdk.Swarm(
            name,
            _make_swarm_args(manager_names, args),
            self._make_options([ready[manager] for manager in manager_names]),
        )
        self.managers = []
        self._planned = dict[sdk.SwarmNode, plans.HostPlan]()
        for host in managers:
            # Each manager depends on the one before, because the quorum allows only one
            # change at a time. Pulumi deletes in reverse order.
            depends_on = [
                ready[host.host_name],
                *trusts[host.host_name],
                self.swarm,
                *self.managers[-1:],
            ]
            self.managers.append(self._create_node(host, "manager", args, depends_on))
        for host in workers:
            depends_on = [
                ready[host.host_name],
                *trusts[host.host_name],
                self.swarm,
                self.managers[0],
            ]
            self._create_node(host, "worker", args, depends_on)
        boots = dict(zip(self._planned, ready.values(), strict=True))
        joined = _list_joined(self.managers, boots)
        self._joined: pulumi.Output[list[pulumi.Resource]] = pulumi.Output.from_input(
            joined
        )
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
        self.register_outputs({"swarmId": self.swarm.swarm_id})

    def find_node(self, host_name: str) -> sdk.SwarmNode:
        """Return the membership of a host."""
        return next(
            node for node in self._planned if node.pulumi_resource_name == host_name
        )

    def list_needed(
        self, service: Mapping[str, Any]
    ) -> pulumi.Output[list[pulumi.Resource]]:
        """Return the nodes that a service waits for: those that joined.

        One with volumes also waits for their disk.

        If it can run on none of them, it also waits for the missing ones that it could
        run on, or fails with them.
        """
        on_disk = self.disk
        if on_disk is not None and disk.follows(service):
            return self._joined.apply(lambda joined: [*joined, on_disk])
        suitable = [
            node
            for node, host in self._planned.items()
            if placement.can_run(service, host)
        ]
        return self._joined.apply(
            lambda joined: (
                joined
                if any(node in joined for node in suitable)
                else [*joined, *suitable]
            )
        )

    def _make_options(
        self, depends_on: Sequence[pulumi.Resource]
    ) -> pulumi.ResourceOptions:
        return pulumi.ResourceOptions(
            parent=self,
            provider=self.provider,
            depends_on=list(depends_on),
            deleted_with=self.deleted_with,
        )

    def _await_hosts(self, hosts: Sequence[Host]) -> dict[str, sdk.HostReady]:
        """Wait until each host has booted."""
        access = hosts[0].access
        way = access.proxy_command or access.jump_name or access.jump_host or "direct"
        return {
            host.host_name: sdk.HostReady(
                f"{host.host_name}-ready",
                {
                    "host": host.host_name,
                    "existing": isinstance(host, ExistingHost),
                    "docker_version": host.docker_version,
                    # One host is enough to find out whether a new way works.
                    "access": way if host is hosts[0] else None,
                },
                self._make_options(host.machine),
            )
            for host in hosts
        }

    def _maintain(
        self, hosts: Sequence[Host], ready: Mapping[str, sdk.HostReady]
    ) -> None:
        """Bring the files of our own hosts up to date: if the first one fails, the others stay as they are."""
        first = list[pulumi.Resource]()
        for host in hosts:
            if isinstance(host, container_host.ContainerHost):
                software = host.maintain(
                    self._make_options([ready[host.host_name], *first])
                )
                first = first or [software]

    def _trust(
        self, host: Host, ready: sdk.HostReady, args: SwarmClusterArgs
    ) -> list[sdk.HostText]:
        """Let a host trust the authorities of registries.

        Docker's engine reads these files whenever it pulls.
        """
        opts = self._make_options([ready])
        # Not deleted one by one if the host is.
        opts.deleted_with = next(iter(host.machine), None)
        return [
            sdk.HostText(
                f"{host.host_name}-trust-{server}",
                {
                    "host": host.host_name,
                    "path": f"/etc/docker/certs.d/{server}/ca.crt",
                    "text": authority,
                },
                opts,
            )
            for server, authority in args.get("registry_authorities", {}).items()
        ]

    def _create_node(
        self,
        host: Host,
        role: str,
        args: SwarmClusterArgs,
        depends_on: Sequence[pulumi.Resource],
    ) -> sdk.SwarmNode:
        node_args: sdk.SwarmNodeArgs = {
            "host": host.host_name,
            "role": role,
            "drain_seconds": args.get("drain_seconds", 0),
            "ready_seconds": args.get("ready_seconds", 0),
        }
        labels = args.get("labels", {}).get(host.host_name)
        drained = host.host_name in args.get("drained", ())
        if labels is not None:
            node_args["labels"] = dict(labels)
        if drained:
            node_args["availability"] = "drain"
        node = sdk.SwarmNode(host.host_name, node_args, self._make_options(depends_on))
        self._planned[node] = plans.HostPlan(
            host_names.strip_generation(host.host_name),
            role,
            size="",
            labels=labels or {},
            drained=drained,
        )
        return node


def _find_owner(hosts: Sequence[Host]) -> pulumi.Resource | None:
    """Return the resource whose deletion deletes all hosts, if there is one: they need not leave the swarm first."""
    owners = {id(host.deleted_with) for host in hosts}
    return hosts[0].deleted_with if len(owners) == 1 else None


def _find_platform(hosts: Sequence[Host]) -> str:
    """Return the platform that all hosts have, or an empty string: only Azure VMs know theirs in a preview."""
    platforms = {getattr(host, "platform", "") for host in hosts}
    return platforms.pop() if len(platforms) == 1 else ""


async def _list_joined(
    managers: Sequence[sdk.SwarmNode], boots: Mapping[sdk.SwarmNode, sdk.HostReady]
) -> list[pulumi.Resource]:
    """Return the managers and the workers that joined, once each other worker has failed or had time to boot.

    Pulumi knows the outputs of every resource that did not fail. Changes of existing
    nodes, such as a drain, have no such limit: while a node drains, its services must
    not change.
    """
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
            f"Services start without {names}, which did not boot within {BOOT_SECONDS:g} s."
        )
    return [
        node
        for node in boots
        if node in managers or (node not in late and await node.node_id.is_known())
    ]


def _make_swarm_args(managers: Sequence[str], args: SwarmClusterArgs) -> sdk.SwarmArgs:
    members = {"manager": args["managers"], "worker": args.get("workers", ())}
    labels = args.get("labels", {})
    swarm_args: sdk.SwarmArgs = {
        "managers": managers,
        "nodes": {
            host.host_name: {
                "Role": role,
                "Labels": dict(labels.get(host.host_name, {})),
            }
            for role, hosts in members.items()
            for host in hosts
        },
    }
    if args.get("moving_volumes"):
        swarm_args["moving_volumes"] = list(args["moving_volumes"])
    if "address_pool" in args:
        swarm_args["default_address_pools"] = [args["address_pool"]]
    if "subnet_size" in args:
        swarm_args["subnet_size"] = args["subnet_size"]
    if "data_path_port" in args:
        swarm_args["data_path_port"] = args["data_path_port"]
    if "autolock" in args:
        swarm_args["autolock"] = args["autolock"]
    if "token_rotation" in args:
        swarm_args["token_rotation"] = args["token_rotation"]
    return swarm_args


def _list_addresses(hosts: Sequence[Host]) -> dict[str, pulumi.Output[Any]]:
    """Return the hosts' addresses by name, for a provider.

    They are no dependencies of it: a host whose network interface fails must not stop the others.
    """
    known: dict[str, pulumi.Output[Any]] = {
        host.host_name: pulumi.Output.from_input(host.private_ip) for host in hosts
    }
    return {
        name: pulumi.Output(set(), address.future(), address.is_known())
        for name, address in known.items()
    }


def _create_provider(
    parent: pulumi.Resource, name: str, managers: Sequence[str], args: SwarmClusterArgs
) -> sdk.Provider:
    """Create the provider instance of a cluster."""
    access = args["managers"][0].access
    hosts = [*args["managers"], *args.get("workers", ())]
    settings: Any = {
        **vars(access),
        "addresses": None
        if access.addresses is None
        else {**access.addresses, **_list_addresses(hosts)},
        "managers": list(managers),
        "max_unavailable": args.get("max_unavailable"),
        "resolve_image": args.get("resolve_image"),
        "allow_data_loss": args.get("allow_data_loss"),
    }
    return sdk.Provider(
        f"{name}-provider", settings, pulumi.ResourceOptions(parent=parent)
    )


def _check(owner: str, args: SwarmClusterArgs) -> None:
    with inputs.Checks(owner) as checks:
        checks.check(SwarmClusterArgs, args)
        hosts = [*args["managers"], *args.get("workers", ())]
        managers = len(args["managers"])
        if expected := validators.manager_count(managers):
            reason = "since an even number tolerates no more failures"
            checks.require("managers", managers, f"{expected} hosts, {reason}")
        names = [host.host_name for host in hosts]
        for host_name in names:
            checks.require("host_name", host_name, validators.dns_name(host_name))
        # Docker mostly knows a machine by its name without the domain.
        short = [host_name.partition(".")[0].lower() for host_name in names]
        repeated = sorted(
            {
                host_name
                for host_name in names
                if short.count(host_name.partition(".")[0].lower()) > 1
            }
        )
        expected = "hosts whose names differ before the first dot" if repeated else None
        checks.require("managers and workers", repeated, expected)
        others = [host.host_name for host in hosts if host.access != hosts[0].access]
        checks.require(
            "access",
            others,
            f"the same for every host as for {names[0]!r}" if others else None,
        )
        for field, selected in (
            ("labels", args.get("labels", {})),
            ("drained", args.get("drained", ())),
        ):
            for host_name in selected:
                checks.require(
                    field,
                    host_name,
                    None if host_name in names else f"among the hosts {names}",
                )
