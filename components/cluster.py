"""A whole cluster: network, load balancer, hosts, registry, swarm and applications.

A program may have several.
"""

import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, NotRequired, TypedDict

import pulumi

from azure_swarm import compose, failures, transformations
from azure_swarm.arm import images
from azure_swarm.components import inputs, options, validators
from azure_swarm.components.azure import lock
from azure_swarm.components.host import capacity, container_host, plans, present
from azure_swarm.components.network import ingress as load_balancers
from azure_swarm.components.network import network as networks
from azure_swarm.components.registry import (
    blob_registry,
    container_image,
    copied_image,
    private_registry,
)
from azure_swarm.components.swarm import (
    addresses,
    compose_stack,
    placement,
    swarm_cluster,
    volume_disk,
)
from azure_swarm.engine_api import disk
from azure_swarm.providers.swarm import sdk

_READY_LABEL = "azure-swarm.ready"
_URLS = {80: "http://{address}", 443: "https://{address}"}
_LONGEST_NAME = 20


class ClusterArgs(TypedDict):
    """Arguments of a `Cluster`. Only the first is required."""

    access_options: options.AccessOptions
    """How operators reach the hosts, and from which networks."""
    applications: NotRequired[Mapping[str, str]]
    """The compose files of the applications, by name; default none."""
    hosts: NotRequired[Sequence[plans.HostPlan]]
    """The plan of the hosts; default one manager, which also runs the services."""
    network_options: NotRequired[options.NetworkOptions]
    """Region and addresses."""
    host_options: NotRequired[options.HostOptions]
    """Image, disk, engine and upgrades of all hosts."""
    registry: NotRequired[container_image.Registry]
    """The registry for images that are built here; default a private one on Azure."""
    registry_options: NotRequired[private_registry.RegistryOptions]
    """The kind of the private registry, and its options."""
    image_digests: NotRequired[Mapping[str, Annotated[str, validators.digest]]]
    """The digests of images that run in place of builds, by service such as `shop_web`; default none."""
    images_from: NotRequired[copied_image.ImageSource]
    """The cluster whose images run in place of builds; default none."""
    registry_accounts: NotRequired[
        Mapping[Annotated[str, validators.registry], pulumi.Input[str]]
    ]
    """The accounts that nodes pull with from other registries, as user:password by server; default none."""
    mirrored_images: NotRequired[Sequence[Annotated[str, validators.image_pattern]]]
    """Which images of other registries nodes pull from copies in the private one, such as docker.io/*; default none."""
    registry_authorities: NotRequired[
        Mapping[
            Annotated[str, validators.registry], Annotated[str, validators.certificate]
        ]
    ]
    """By server, the authority in PEM form that hosts trust for another registry; default none."""
    zones: NotRequired[Sequence[Annotated[str, validators.one_of("1", "2", "3")]]]
    """The zones of the public address and of a Premium registry, fixed when these are created; default none."""
    fault_domains: NotRequired[Annotated[int, validators.between(1, 3)]]
    """How many racks the hosts of a role are spread over, in regions without zones; default no matter which."""
    max_unavailable: NotRequired[Annotated[int, validators.at_least(1)]]
    """The number of workers that may leave at the same time; default 4."""
    resolve_image: NotRequired[
        Annotated[str, validators.one_of("always", "changed", "never")]
    ]
    """When services get the digest that the tag of their image means; default always, at every `up`."""
    require_digests: NotRequired[bool]
    """Whether each image that is not built here must be given with its digest; default no."""
    storage_disk_gib: NotRequired[Annotated[int, validators.between(0, 32_767)]]
    """The size of the disk for volumes in GiB, which can only grow; default 0, as large as the disk of a host."""
    storage_source: NotRequired[Annotated[str, validators.disk_source]]
    """The id of a snapshot or a disk whose data the disk for volumes begins with; default none."""
    allow_data_loss: NotRequired[Annotated[Sequence[str], validators.distinct]]
    """The data that a change may take from its service: names of volumes, such as
    shop_data, and paths of folders on hosts, such as /srv/pg; default none.
    """
    autolock: NotRequired[bool]
    """Whether managers need a key after a restart; default no. The next `up` unlocks them."""
    token_rotation: NotRequired[str]
    """Any string; a change rotates the join tokens and the unlock key."""
    tcp_keepalive: NotRequired[bool]
    """Whether services with a virtual address keep idle connections alive, which Docker forgets; default yes."""
    allow_outside: NotRequired[bool]
    """Whether paths in a compose file may lead out of its folder; default no."""
    protect: NotRequired[bool]
    """Whether the cluster is protected from `destroy`, and resource group, registry,
    public address and the hosts with the label `storage` from every deletion, unless
    volumes are on a disk of their own; default no.
    """
    stack_lock: NotRequired[bool]
    """Whether `protect` adds a lock against `destroy`; default yes.

    A program may have a `StackLock` of its own.
    """


class Cluster:
    """The components of a cluster.

    Their names begin with its name; without a name, they are `net`, `manager-0`, ….

    It is no Pulumi component itself, so its parts keep their identity when a program
    takes them over.
    """

    network: networks.ClusterNetwork
    """Resource group, virtual network and access."""
    ingress: load_balancers.Ingress | None
    """The load balancer; None if no application publishes a port."""
    hosts: dict[str, container_host.ContainerHost]
    """The hosts, by their names in the plan."""
    registry: container_image.Registry
    """The registry for images that are built here."""
    swarm: swarm_cluster.SwarmCluster
    """The swarm of all hosts."""
    disk: volume_disk.VolumeDisk | None
    """The disk that outlives its host; None until a service has its volumes there."""
    applications: dict[str, compose_stack.ComposeStack]
    """The applications, by name."""

    def __init__(
        self, name: str, args: ClusterArgs, opts: pulumi.ResourceOptions | None = None
    ) -> None:
        with inputs.Checks(f"Cluster '{name}'") as checks:
            checks.check(ClusterArgs, args)
            checks.require(
                "name",
                name,
                validators.host_name(_LONGEST_NAME)(name) if name else None,
            )
            hosts = [host.name for host in args.get("hosts", ())]
            checks.require("hosts", hosts, validators.distinct(hosts))
        self._prefix = f"{name}-" if name else ""
        self._args = args
        self._opts = opts
        self._plan = [
            dataclasses.replace(host, name=f"{self._prefix}{host.name}")
            for host in args.get("hosts") or plans.make_plan()
        ]
        files = self._read_applications()
        models = {application: read.model for application, read in files.items()}
        self._on_disk = volume_disk.put_on_disk(models, self._plan)
        ports = list_published_ports(models)
        if args.get("require_digests"):
            compose_stack.refuse_tags(models)
        self._check_placement(models)
        self._refuse_unknown_digests(models)
        order = compose_stack.order_stacks(models)
        parent = opts.parent if opts else None
        failures.prevent_later_deletes(parent)
        declared = transformations.collect_resources(parent)
        self.network = self._create_network(ports, f"Cluster '{name}'")
        # Before the hosts: membership in its pool is a property of a host's interface.
        self.ingress = self._create_ingress(ports, models) if ports else None
        self.hosts = self._create_hosts()
        self.registry = (
            args["registry"] if "registry" in args else self._create_registry()
        )
        self.swarm = self._create_swarm()
        self.disk = self._create_disk()
        self.applications = {}
        for application, used in order.items():
            external = [self.applications[other] for other in used]
            self.applications[application] = self._create_application(
                application, files[application], external
            )
        capacity.warn_of_refusals(self.network.place, declared)
        locked = args.get("protect", False) and args.get("stack_lock", True)
        lock.StackLock(f"{self._prefix}cluster-lock", declared, opts, protect=locked)

    @property
    def urls(self) -> dict[str, pulumi.Output[str]]:
        """The addresses of the published ports by service, such as `shop_edge:80`."""
        if self.ingress is None:
            return {}
        return {
            f"{service}:{port}": pulumi.Output.format(
                _URLS.get(port, f"http://{{address}}:{port}"),
                address=self.ingress.address,
            )
            for application in self.applications.values()
            for service, port in application.ports
        }

    def _read_applications(self) -> dict[str, compose_stack.ComposeFiles]:
        host_options = self._args.get("host_options", options.HostOptions())
        engine = images.find_engine(
            host_options.host_image, host_options.docker_version
        )
        allow_outside = self._args.get("allow_outside", False)
        return {
            name: compose_stack.read_compose_files(
                name, [file], allow_outside=allow_outside, engine=engine
            )
            for name, file in self._args.get("applications", {}).items()
        }

    def _check_placement(self, models: Mapping[str, compose.StackSpec]) -> None:
        """Refuse, before anything is created, services that can never run on these hosts."""
        size = self._args.get(
            "network_options", options.NetworkOptions()
        ).swarm_subnet_size
        hosts = volume_disk.label_host(self._plan)
        placement.refuse_unplaceable(models, hosts)
        addresses.refuse_full_networks(models, hosts, size)
        warnings = placement.list_warnings(models, hosts) + addresses.list_warnings(
            models, hosts, size
        )
        for warning in warnings:
            pulumi.warn(warning)

    def _refuse_unknown_digests(self, models: Mapping[str, compose.StackSpec]) -> None:
        """Refuse digests of images that no service builds: a misspelt name would have no effect."""
        built = [
            f"{self._prefix}{name}_{service}"
            for name, model in models.items()
            for service in model.builds
        ]
        for service in self._args.get("image_digests", {}):
            if service not in built:
                expected = f"a service whose image is built ({', '.join(built) or 'there is none'})"
                raise inputs.ComponentError(
                    f"Each image digest must be that of {expected}; got '{service}'."
                )

    def _list_conflicts(self, ports: Sequence[int]) -> Iterator[inputs.Conflict]:
        """List what is wrong with the plan of the hosts.

        A cluster that runs already may have it.
        """
        for host in self._plan:
            if host.role not in plans.ROLES:
                expected = "manager or worker, or the host would not join the swarm"
                yield inputs.Conflict(
                    f"the role of host {host.name!r}", expected, host.role
                )
        idle = plans.list_idle_entries(self._plan)
        if ports and idle:
            expected = (
                f"a plan that leaves at least one of {', '.join(idle)} undrained: "
                "they receive traffic"
            )
            yield inputs.Conflict("hosts", expected, idle)
        for machine, size, image in self._list_machines():
            if other := images.check_launch(size, image):
                yield inputs.Conflict(f"the size of {machine}", other, size)
        network_options = self._args.get("network_options", options.NetworkOptions())
        # One more for the jump host, and one for the registry's.
        yield from network_options.list_size_conflicts(
            len(self._plan) + 1 + self._has_blobs
        )
        yield from options.list_lockouts(self._args["access_options"])

    def _list_machines(self) -> Iterator[tuple[str, str, str]]:
        """List all virtual machines, each with its size and image."""
        image = self._args.get("host_options", options.HostOptions()).host_image
        access = self._args["access_options"]
        if access.kind is options.AccessKind.JUMP:
            yield "the jump host", access.jump_size, options.JUMP_IMAGE
        if self._has_blobs:
            yield "the registry's host", self._registry_options.registry_size, image
        for host in self._plan:
            yield f"host {host.name!r}", host.size, image

    def _create_network(
        self, ports: Sequence[int], owner: str
    ) -> networks.ClusterNetwork:
        args: networks.ClusterNetworkArgs = {
            "network_options": self._args.get(
                "network_options", options.NetworkOptions()
            ),
            "access_options": self._args["access_options"],
            "host_options": self._args.get("host_options", options.HostOptions()),
            "open_ports": ports,
            "inside_ports": [blob_registry.PULL_PORT] if self._has_blobs else [],
            "protect": self._args.get("protect", False),
        }
        if conflicts := list(self._list_conflicts(ports)):
            args["refusal"] = inputs.InputError(owner, conflicts)
        return networks.ClusterNetwork(f"{self._prefix}net", args, self._opts)

    def _create_ingress(
        self, ports: Sequence[int], models: Mapping[str, compose.StackSpec]
    ) -> load_balancers.Ingress:
        """Create the load balancer.

        A service can name its readiness path in the label azure-swarm.ready.
        """
        ready_paths = {
            port.published: model.services[port.service]["Labels"][_READY_LABEL]
            for model in models.values()
            for port in model.published
            if _READY_LABEL in model.services[port.service].get("Labels", {})
        }
        args: load_balancers.IngressArgs = {
            "network": self.network,
            "ports": ports,
            "zones": self._args.get("zones", ()),
            "ready_paths": ready_paths,
            "protect": self._args.get("protect", False),
        }
        return load_balancers.Ingress(f"{self._prefix}edge", args, self._opts)

    def _create_sets(self) -> dict[str, container_host.AvailabilitySet]:
        """Create the availability set of each role, if the hosts are to be spread over racks."""
        if "fault_domains" not in self._args:
            return {}
        args: container_host.AvailabilitySetArgs = {
            "network": self.network,
            "fault_domains": self._args["fault_domains"],
        }
        return {
            role: container_host.AvailabilitySet(
                f"{self._prefix}{role}s", args, self._opts
            )
            for role in dict.fromkeys(host.role for host in self._plan)
        }

    def _create_hosts(self) -> dict[str, container_host.ContainerHost]:
        sets = self._create_sets()
        balanced_role = plans.find_balanced_role(self._plan)
        hosts = {}
        for host in self._plan:
            args: container_host.ContainerHostArgs = {
                "network": self.network,
                "size": host.size,
                "host_options": self._args.get("host_options", options.HostOptions()),
                "zone": host.zone,
                # What is on the disk for volumes outlives the host.
                "protect": self._args.get("protect", False)
                and "storage" in host.labels
                and not self._on_disk,
            }
            if self.ingress is not None:
                args["ingress"] = self.ingress
                args["standby"] = host.role != balanced_role
            if host.role in sets:
                args["availability_set"] = sets[host.role]
            hosts[host.name.removeprefix(self._prefix)] = container_host.ContainerHost(
                host.name, args, self._opts
            )
        return hosts

    @property
    def _registry_options(self) -> private_registry.RegistryOptions:
        return self._args.get("registry_options", private_registry.RegistryOptions())

    @property
    def _has_blobs(self) -> bool:
        """True if the cluster has a registry of its own whose images are blobs."""
        return "registry" not in self._args and self._registry_options.has_host

    def _create_registry(self) -> container_image.Registry:
        registry_options = self._registry_options
        protect = self._args.get("protect", False)
        if self._has_blobs:
            host_subnet = self._args.get(
                "network_options", options.NetworkOptions()
            ).host_subnet
            blob_args: blob_registry.BlobRegistryArgs = {
                "network": self.network,
                "address": validators.find_last_address(host_subnet),
                "registry_options": registry_options,
                "host_options": self._args.get("host_options", options.HostOptions()),
                "zone_redundant": bool(self._args.get("zones")),
                "protect": protect,
            }
            return blob_registry.BlobRegistry(
                f"{self._prefix}registry", blob_args, self._opts
            )
        args: private_registry.PrivateRegistryArgs = {
            "network": self.network,
            "registry_options": registry_options,
            "operator_networks": self._args["access_options"].operator_networks,
            "zone_redundant": bool(self._args.get("zones"))
            and registry_options.registry_sku == "Premium",
            "protect": protect,
        }
        return private_registry.PrivateRegistry(
            f"{self._prefix}registry", args, self._opts
        )

    def _create_swarm(self) -> swarm_cluster.SwarmCluster:
        hosts = dict(zip(self._plan, self.hosts.values(), strict=True))
        network_options = self._args.get("network_options", options.NetworkOptions())
        args: swarm_cluster.SwarmClusterArgs = {
            "managers": [
                host for plan, host in hosts.items() if plan.role == "manager"
            ],
            "workers": [host for plan, host in hosts.items() if plan.role == "worker"],
            "drain_seconds": self.ingress.drain_seconds if self.ingress else 0,
            "ready_seconds": self.ingress.ready_seconds if self.ingress else 0,
            "labels": {
                host.host_name: plan.labels
                for plan, host in hosts.items()
                if plan.labels
            },
            "drained": [host.host_name for plan, host in hosts.items() if plan.drained],
            "registry_authorities": {
                **self._args.get("registry_authorities", {}),
                **self.registry.authorities,
            },
            "address_pool": network_options.swarm_address_pool,
            "subnet_size": network_options.swarm_subnet_size,
            "data_path_port": network_options.data_path_port,
        }
        if "max_unavailable" in self._args:
            args["max_unavailable"] = self._args["max_unavailable"]
        if "resolve_image" in self._args:
            args["resolve_image"] = self._args["resolve_image"]
        if self._on_disk:
            args["moving_volumes"] = sorted(disk.collect_volumes(self._on_disk))
        if "allow_data_loss" in self._args:
            args["allow_data_loss"] = self._args["allow_data_loss"]
        if "autolock" in self._args:
            args["autolock"] = self._args["autolock"]
        if "token_rotation" in self._args:
            args["token_rotation"] = self._args["token_rotation"]
        return swarm_cluster.SwarmCluster(f"{self._prefix}swarm", args, self._opts)

    def _create_disk(self) -> volume_disk.VolumeDisk | None:
        """Create the disk that volumes are on.

        Once there is one, it stays: services may come back to their data.
        """
        name = f"{self._prefix}volumes"
        host = volume_disk.find_host(self._plan)
        if host is None or not (self._on_disk or present.find_disk_gib(name)):
            return None
        host_options = self._args.get("host_options", options.HostOptions())
        args: volume_disk.VolumeDiskArgs = {
            "network": self.network,
            "host": self.hosts[host.name.removeprefix(self._prefix)],
            "cluster": self.swarm,
            "services": self._on_disk,
            # What was on a host's own disk fits.
            "size_gib": self._args.get("storage_disk_gib", 0)
            or host_options.host_disk_gib,
            "disk_type": host_options.host_disk_type,
            "source": self._args.get("storage_source", ""),
            "zone_redundant": bool(host.zone),
        }
        return volume_disk.VolumeDisk(name, args, self._opts)

    def _create_application(
        self,
        name: str,
        files: compose_stack.ComposeFiles,
        external_from: Sequence[compose_stack.ComposeStack],
    ) -> compose_stack.ComposeStack:
        """Create an application. Secrets whose file is only an example get random values."""
        full_name = f"{self._prefix}{name}"
        args: compose_stack.ComposeStackArgs = {
            "cluster": self.swarm,
            "model": files.model,
            "registry": self.registry,
            "registry_accounts": self._args.get("registry_accounts", {}),
            "mirrored_images": self._args.get("mirrored_images", ()),
            "secrets": {
                key: sdk.RandomToken(
                    f"{full_name}_{key}", {"length": 32}, self._opts
                ).value
                for key in sorted(files.example_secrets)
            },
            "external_from": external_from,
            "image_digests": self._args.get("image_digests", {}),
            "tcp_keepalive": self._args.get("tcp_keepalive", True),
        }
        if "images_from" in self._args:
            args["images_from"] = self._args["images_from"]
        return compose_stack.ComposeStack(full_name, args, self._opts)


def list_published_ports(models: Mapping[str, compose.StackSpec]) -> list[int]:
    """List the published TCP ports, the single source of load-balancer rules, openings and probes.

    Raise a `ComponentError` if two services publish the same one: the second could never start.
    """
    publishers: dict[int, str] = {}
    for service, port in (
        pair for model in models.values() for pair in compose_stack.list_ports(model)
    ):
        if port in publishers:
            sentence = (
                f"Port {port} must be published by one service; "
                f"got {publishers[port]!r} and {service!r}."
            )
            raise inputs.ComponentError(sentence)
        publishers[port] = service
    return sorted(publishers)
