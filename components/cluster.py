"""A whole cluster: network, load balancer, hosts, registry, swarm and applications.

A Pulumi program may declare several clusters.
"""

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Annotated, Any, NotRequired

import pulumi

from azure_swarm import failures, sites, transformations
from azure_swarm.arm import images
from azure_swarm.boot import automation
from azure_swarm.components import (
    inputs,
    last_update,
    options,
    part_options,
    upgrade_consent,
    validators,
)
from azure_swarm.components.azure import lock, resources
from azure_swarm.components.host import capacity, container_host, engine, plans
from azure_swarm.components.network import ingress as load_balancers
from azure_swarm.components.network import network as networks
from azure_swarm.components.registry import (
    blob_registry,
    container_image,
    private_registry,
)
from azure_swarm.components.swarm import (
    applications,
    compose_stack,
    disk_guard,
    password_check,
    port_plans,
    swarm_cluster,
    volume_disk,
)
from azure_swarm.components.swarm.loading import loader
from azure_swarm.components.swarm.ports import port_lists
from azure_swarm.components.swarm.releases import (
    deployed_versions,
    other_applications,
    promoted_images,
    shared_settings,
    update_start,
)
from azure_swarm.components.swarm.services import schedules
from azure_swarm.components.swarm.sites import built_in, prerequisites, route_changes
from azure_swarm.components.swarm.volumes import disk_volumes, failover, image_volumes
from azure_swarm.compose import env_sources
from azure_swarm.engine_api import ApiObject, disk, homes
from azure_swarm.releases import requests, updates

_URLS = {80: "http://{address}", 443: "https://{address}"}
_LONGEST_NAME = 20
# In `Cluster`, an attribute hides the name of the module.
_Applications = applications.Applications


class ClusterInputs(swarm_cluster.SwarmInputs, compose_stack.ServiceInputs):
    """The `Cluster` inputs that are also stack settings and are passed on unchanged."""

    registry_authorities: NotRequired[
        Mapping[
            Annotated[str, validators.registry], Annotated[str, validators.certificate]
        ]
    ]
    """The CA certificates that hosts trust for other registries, by server; default none.

    Give a certificate in PEM format for each registry that does not use a public CA.
    """
    variables: NotRequired[
        Mapping[
            Annotated[str, validators.variable_name],
            Annotated[str | int | pulumi.Output[Any], validators.variable_value],
        ]
    ]
    """The values of variables in the compose files, such as DOMAIN; default none.

    They override the values in a `.env` file and in an `env_file`. Previews never show a secret
    value, such as a value set with
    `pulumi config set --secret --path variables.DB_PASSWORD`. A program may also pass Pulumi
    outputs as values.
    """
    env_files: NotRequired[Mapping[str, Annotated[str, env_sources.check_value]]]
    """The contents of `.env` and of each `env_file`, used instead of local files; default none.

    Each key is a path relative to the project. `azure-swarm env` writes and encrypts the
    contents (docs/secrets.md).
    """
    secrets: NotRequired[
        Mapping[str, Annotated[pulumi.Input[str], validators.secret_value]]
    ]
    """The values of compose secrets, used instead of the secrets' files; default none.

    The key `token` applies to all applications, and `shop_token` only to the application shop.
    In a stack's config file, encrypt each value with
    `pulumi config set --secret --path secrets.token`.
    """
    replicas: NotRequired[Mapping[str, Annotated[int, validators.at_least(0)]]]
    """The number of tasks of each service, used instead of its `deploy.replicas`; default none.

    The key `web` applies to all applications, and `shop_web` only to the application shop. For
    example, run `pulumi config set --path replicas.web 4`.
    """
    public_ports: NotRequired[
        Annotated[
            Sequence[Annotated[str | int, port_lists.check_entry]],
            inputs.StackDefault((port_lists.AUTO,)),
        ]
    ]
    """The published ports to open to the internet or to `client_networks`.

    Examples are 80, 53/udp and 40000-40099. All other ports stay closed. Without a list, or with
    auto, only TCP ports 80 and 443 open, and any other port is refused unless it is bound to a
    loopback address such as 127.0.0.1.
    """
    require_digests: NotRequired[bool]
    """Whether images that the stack does not build must be pinned by digest; default no.

    A tag can move to another image, but a reference such as redis:8@sha256:… cannot.
    """
    storage_disk_gib: NotRequired[Annotated[int, validators.between(0, 32_767)]]
    """The size in GiB of the data disk, which stores the volumes; default 0.

    With 0, the data disk is as large as a host's OS disk. The size can only be increased.
    """
    storage_source: NotRequired[Annotated[str, validators.disk_source]]
    """The id of a snapshot or disk to copy when the data disk is created; default none.

    It has no effect once the environment has a data disk.
    """
    protect: NotRequired[bool]
    """Whether Pulumi refuses to destroy the cluster; default no.

    Pulumi then also refuses to delete the resource group, the registry and the public IP
    address. Without a data disk, hosts with the label `storage` are protected too, because
    their OS disks hold the volumes.
    """


class ClusterArgs(ClusterInputs, compose_stack.ImageInputs):
    """Arguments of a `Cluster`. Only `access_options` is required."""

    access_options: options.AccessOptions
    """How operators reach the hosts, and from which networks."""
    applications: NotRequired[
        Mapping[str, Annotated[str | Sequence[str], validators.paths]]
    ]
    """The path of each application's compose file, by application name; default none.

    A list of paths is merged in order, as with `docker compose -f`.
    """
    hosts: NotRequired[Sequence[plans.HostPlan]]
    """The hosts to create; default one manager, which also runs the services.

    The data disk is attached to the host with the label `storage`, or to the first host if no
    host has that label.
    """
    network_options: NotRequired[options.NetworkOptions]
    """The Azure region and the IP address ranges."""
    host_options: NotRequired[options.HostOptions]
    """The VM image, OS disk, Docker version and upgrade options for all hosts."""
    registry: NotRequired[container_image.Registry]
    """The registry for the images that the stack builds; default a private registry on Azure."""
    registry_options: NotRequired[private_registry.RegistryOptions]
    """The kind of the private registry, and its options."""
    site_options: NotRequired[built_in.SiteOptions]
    """Host names and HTTPS for services with Traefik's labels; default off."""
    zones: NotRequired[Sequence[Annotated[str, validators.one_of("1", "2", "3")]]]
    """The availability zones of the public IP address and of a Premium registry; default none.

    The zones cannot change after these resources are created.
    """
    fault_domains: NotRequired[Annotated[int, validators.between(1, 3)]]
    """The number of fault domains (racks) to spread the hosts of each role over.

    Use it in regions without availability zones. By default, no availability sets are created.
    """
    tags: NotRequired[Annotated[Mapping[str, str], validators.tags]]
    """Azure tags for all resources of the cluster; default none.

    With any tag, the resources also get the tags `project` and `environment`.
    """
    allow_outside: NotRequired[bool]
    """Whether a compose file may refer to paths outside its own directory; default no."""
    stack_lock: NotRequired[inputs.Internal[bool]]
    """Whether `protect` also adds a `StackLock` that blocks `destroy`; default yes.

    Turn it off if the program declares its own `StackLock`.
    """
    extras: NotRequired[inputs.Internal[Mapping[str, Any]]]
    """Further settings that applications share, whose change `up APPLICATION` must refuse."""


class Cluster(pulumi.ComponentResource):
    """Declares all components of a cluster and exposes them as attributes.

    Component names are prefixed with the cluster's name. With an empty name, they are `net`,
    `manager-0` and so on. The components are not children of `Cluster`, so they keep their URNs
    if a program later declares them directly. `depends_on=[cluster]` waits for all of them.

    During `up APPLICATION`, the other applications come from the previous state.
    """

    network: networks.ClusterNetwork
    """The resource group, the virtual network and SSH access to the hosts."""
    ingress: load_balancers.Ingress | None
    """The load balancer, or None if no application has a public port.

    If `public_ports` closes the last port, the load balancer and its IP address are kept.
    """
    hosts: dict[str, container_host.ContainerHost]
    """The hosts, keyed by their `HostPlan` names."""
    registry: container_image.Registry
    """The registry for the images that the stack builds."""
    swarm: swarm_cluster.SwarmCluster
    """The swarm of all hosts."""
    disk: volume_disk.VolumeDisk | None
    """The data disk, which outlives its host; None until a service stores a volume on it."""
    sites: prerequisites.Sites | None
    """Routes, networks and DNS records of the sites; None without the option `sites`."""
    applications: dict[str, compose_stack.ComposeStack]
    """The applications, by name.

    With the option `sites`, the last entry is the built-in proxy application, named `sites`.
    """

    def __init__(
        self,
        name: str,
        args: ClusterArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        args = inputs.normalize(f"Cluster '{name}'", ClusterArgs, args)
        with inputs.Checks(f"Cluster '{name}'") as checks:
            checks.check(ClusterArgs, args)
            if name:
                checks.require("name", name, validators.host_name(_LONGEST_NAME)(name))
            names = [host.name for host in args.get("hosts", ())]
            checks.require("hosts", names, validators.distinct(names))
            self._site_options = args.get("site_options", built_in.SiteOptions())
            given = list(args.get("applications", ()))
            checks.require("applications", given, self._site_options.check_names(given))
            self._public_ports = args.get("public_ports", [port_lists.AUTO])
            if self._site_options.sites:
                expected = port_lists.check_for_sites(self._public_ports)
                checks.require("public_ports", list(self._public_ports), expected)

        self._prefix = f"{name}-" if name else ""
        self._disk_name = f"{self._prefix}volumes"
        self._swarm_name = f"{self._prefix}swarm"
        self._args = args
        self._opts = part_options.make(name, args.get("tags", {}), opts)
        self._network_options = args.get("network_options", options.NetworkOptions())
        self._host_options = args.get("host_options", options.HostOptions())
        self._registry_options = args.get(
            "registry_options",
            private_registry.RegistryOptions(),
        )
        self._has_blobs = "registry" not in args and self._registry_options.has_host
        configured = [
            dataclasses.replace(host, name=f"{self._prefix}{host.name}")
            for host in args.get("hosts") or plans.make_plan()
        ]
        self._plan = failover.follow(self._disk_name, configured)

        # Validate as much as possible before the first resource is declared.
        upgrade_consent.require(args.get("defaults_version", 0))
        self._check_engine(name)
        volume_disk.refuse_empty_replacement(
            self._disk_name,
            args.get("storage_source", ""),
            args.get("allow_data_loss", ()),
        )
        _ = self._host_options.cloud_config  # Reads and checks the user's file.
        self._update = self._begin_update()
        self._has_same_hosts = shared_settings.has_same_hosts(self._update.record, args)
        self._applications = self._read_applications()
        self._plan = list(self._applications.plan)
        models = {
            key: self._applications.models[key] for key in self._applications.sources
        }
        order = compose_stack.order_stacks(models)
        self._automation = self._plan_automation()
        self._forwarding, self._readiness = port_plans.make(
            f"{self._prefix}edge-lb",
            self._applications,
            self._public_ports,
            self._site_options,
            self._network_options,
            self._update,
        )

        parent = opts.parent if opts else None
        failures.prevent_later_deletes(parent)
        declared = transformations.collect_resources(parent)
        kind = "azure-swarm:components:Cluster"
        super().__init__(kind, name or "cluster", None, self._opts)
        # Pulumi passes this attribute on to the resources whose parent is the cluster.
        self._protect: bool = args.get("protect") or part_options.is_protected(opts)

        self.network = self._create_network(name)
        # Create the load balancer before the hosts, because each host's network interface
        # refers to its backend pool.
        self.ingress = self._create_ingress()
        self.hosts = self._create_hosts()
        self.registry = self._create_registry()
        if self._update.request.application:
            other_applications.refuse_new_machines(declared)
        self.swarm = self._create_swarm()
        self.swarm.declared.resources = declared
        self.disk = self._create_disk()
        self.sites = self._create_sites()
        self._passwords = password_check.PasswordCheck(self.swarm)
        self.applications = self._create_applications(order)
        if self.sites is not None:
            self.applications[sites.APPLICATION] = self._create_proxies(self.sites)
        self._add_ready_paths()

        capacity.warn_of_refusals(self.network.place, declared)
        hashes = shared_settings.make_hashes(args)
        parts = disk_guard.omit_guards(declared)
        self.swarm.record.expect(hashes, parts, self._applications.sources)
        self._create_lock(parts)
        # Pulumi replaces a dependency on a component with dependencies on these resources.
        self._childResources.update(parts)
        self.register_outputs(
            {
                "urls": self.urls,
                "nodes": self.swarm.members,
                "registry": self.registry.server,
                "resourceGroupName": self.network.place.group_name,
            }
        )

    @property
    def specs(self) -> list[ApiObject]:
        """The ServiceSpecs of all applications."""
        return schedules.list_specs(self._applications.models)

    @property
    def urls(self) -> dict[str, pulumi.Output[str]]:
        """The URLs of the ports that the load balancer forwards, keyed by service and port.

        Example keys are `shop_edge:80` and `dns_server:53/udp`.
        """
        if self.ingress is None:
            return {}
        urls = {}
        for application in self.applications.values():
            for service, port in application.ports:
                if port not in self._forwarding.tcp_ports:
                    continue
                template = _URLS.get(port, f"http://{{address}}:{port}")
                url = pulumi.Output.format(template, address=self.ingress.address)
                urls[f"{service}:{port}"] = url
        for service, ports in self._forwarding.udp_ports.items():
            for port in ports:
                url = pulumi.Output.concat("udp://", self.ingress.address, f":{port}")
                urls[f"{service}:{port}/udp"] = url
        return urls

    def export(self, built_everywhere: Sequence[str] = ()) -> None:
        """Export the stack outputs, which other stacks need to run this cluster's images.

        Only one cluster per stack can export its outputs. `built_everywhere` names applications
        whose images each stack builds itself, as it does for the `sites` proxies. These images
        are left out of the `images` output.
        """
        access = self.network.access
        members = self.swarm.members
        addresses = {member["name"]: member["privateIp"] for member in members}

        # Operators and other stacks reach a blob registry at a different server address than
        # hosts do.
        server: pulumi.Input[str] = self.registry.server
        login = self.registry.pull_login
        forwards: pulumi.Input[dict[str, str]] = {}
        if isinstance(self.registry, blob_registry.BlobRegistry):
            login = self.registry.push_login
            server = login["serveraddress"]
            forwards = self.registry.forwards
            addresses.update(self.registry.addresses)

        if self.sites is not None:
            built_everywhere = [*built_everywhere, sites.APPLICATION]
        stacks = {}
        images = {}
        for name, stack in self.applications.items():
            stacks[name] = stack.images
            if name in built_everywhere:
                continue
            for service, image in stack.built_images.items():
                path = image.apply(lambda reference: reference.partition("/")[2])
                images[service] = pulumi.Output.concat(server, "/", path)

        pulumi.export("nodes", members)
        pulumi.export("registry", self.registry.server)
        pulumi.export("ingress", self.urls)
        pulumi.export("sites", self.sites.served if self.sites else [])
        pulumi.export("stacks", stacks)
        pulumi.export("images", images)
        pulumi.export("registryLogin", pulumi.Output.secret(login))
        pulumi.export("operatorKey", pulumi.Output.secret(access.operator_private_key))
        pulumi.export("unlockKey", pulumi.Output.secret(self.swarm.swarm.unlock_key))
        pulumi.export(
            "access",
            {
                "user": access.user,
                "caPublicKey": access.ca_public_key,
                "jumpHost": access.jump_host or "",
                "jumpName": access.jump_name or "",
                "proxyCommand": access.proxy_command or "",
                "forwards": forwards,
                "addresses": addresses,
            },
        )

    @property
    def _has_disk(self) -> bool:
        # Keep an existing data disk even if it is unused: services may need their data again.
        return bool(
            self._applications.on_disk or last_update.find_disk_gib(self._disk_name)
        )

    def _begin_update(self) -> updates.Update:
        """Read the request and the release record, once for all components of the cluster."""
        update = promoted_images.apply_settings(
            update_start.begin(self._swarm_name, requests.read()),
            self._args.get("images_from"),
            self._args.get("image_digests", {}),
        )
        if update.request.application:
            other_applications.require_listed(
                update, self._args.get("applications", {})
            )
            if change := shared_settings.describe_change(update.record, self._args):
                other_applications.refuse_settings(update.record, change)
        if self._site_options.sites:
            included = [*update.included, sites.APPLICATION]
            update = dataclasses.replace(update, included=included)
        return deployed_versions.mark_mixed_files(update, self._prefix)

    def _read_applications(self) -> _Applications:
        """Read the compose files, and refuse services that the planned hosts cannot run."""
        args = self._args
        parsed = applications.read(
            args.get("applications", {}),
            self._plan,
            self._host_options,
            self._update,
            loader.Settings(
                allow_outside=args.get("allow_outside", False),
                variables=args.get("variables", {}),
                secrets=args.get("secrets", {}),
                env_files=args.get("env_files", {}),
                replicas=args.get("replicas", {}),
            ),
            site_options=self._site_options,
            prefix=self._prefix,
            registries=image_volumes.Access(
                args.get("registry_accounts", {}),
                args.get("registry_authorities", {}),
                provider=resources.find_provider("swarm", self._opts),
                pull=self._update.request.pull,
            ),
        )
        models = parsed.models
        own = {name: models[name] for name in models if not self._update.skips(name)}
        if args.get("require_digests"):
            applications.refuse_tags(own)
        if not self._update.request.application:
            digests = args.get("image_digests", {})
            applications.refuse_unknown_digests(models, digests, self._prefix)
        parsed.check_fit(self._network_options)
        return parsed

    def _plan_automation(self) -> bool:
        """Return whether any service needs scheduled starts or autoscaling.

        Raise a `ComponentError` if so and a service publishes the port reserved for this
        purpose.
        """
        if not automation.is_needed(self.specs):
            return False

        if automation.USE_PORT in self._applications.ports:
            raise inputs.ComponentError(
                f"No service may publish port {automation.USE_PORT} while any service has "
                "a schedule or a cpu-target, because the hosts need that port for these "
                "features."
            )
        return True

    def _check_engine(self, name: str) -> None:
        hosts = [host.name for host in self._plan]
        if self._has_blobs:
            hosts.append(f"{self._prefix}registry")
        with inputs.Checks(f"Cluster '{name}'") as checks:
            checks.refuse(
                engine.list_conflicts(self._host_options.docker_version, hosts)
            )

    def _create_network(self, name: str) -> networks.ClusterNetwork:
        """Create the network, and pass it any validation errors in the cluster's plan.

        The network rejects these errors, unless the cluster is already deployed with them.
        """
        access = self._args["access_options"]
        ports = self._forwarding.tcp_ports
        udp_ports = sorted(set().union(*self._forwarding.udp_ports.values()))
        image = self._host_options.host_image
        machines = []
        if access.kind is options.AccessKind.JUMP:
            machines.append(("the jump host", access.jump_size, options.JUMP_IMAGE))
        if self._has_blobs:
            size = self._registry_options.registry_size
            machines.append(("the registry's host", size, image))
        machines += [(f"host {host.name!r}", host.size, image) for host in self._plan]

        has_traffic = bool(ports or udp_ports)
        conflicts = list(plans.list_conflicts(self._plan, has_traffic=has_traffic))
        for machine, size, image in machines:
            if other := images.check_launch(size, image):
                conflicts.append(inputs.Conflict(f"the size of {machine}", other, size))
        # Also count the jump host and, with a blob registry, the registry host.
        count = len(self._plan) + 1 + self._has_blobs
        conflicts += self._network_options.list_size_conflicts(count)
        conflicts += options.list_lockouts(access)

        inside_ports = [blob_registry.PULL_PORT] if self._has_blobs else []
        if self._automation:
            inside_ports.append(automation.USE_PORT)

        args: networks.ClusterNetworkArgs = {
            "network_options": self._network_options,
            "access_options": access,
            "host_options": self._host_options,
            "open_ports": ports,
            "open_udp_ports": udp_ports,
            "inside_ports": inside_ports,
            "protect": self._protect,
        }
        if conflicts:
            args["refusal"] = inputs.InputError(f"Cluster '{name}'", conflicts)
        return networks.ClusterNetwork(f"{self._prefix}net", args, self._opts)

    def _create_ingress(self) -> load_balancers.Ingress | None:
        name = f"{self._prefix}edge"
        is_idle = not self._forwarding.tcp_ports and not self.network.open_udp_ports
        # Closing all ports must not release the public IP address: DNS records point to it, and
        # `protect` prevents its deletion.
        is_listed = port_lists.AUTO not in self._public_ports
        if is_idle and not (is_listed and last_update.has_balancer(f"{name}-lb")):
            return None
        args: load_balancers.IngressArgs = {
            "network": self.network,
            "ports": self._forwarding.tcp_ports,
            "udp_ports": self.network.open_udp_ports,
            "udp_probes": self._forwarding.udp_probes,
            "zones": self._args.get("zones", ()),
            "idle": is_idle,
            "protect": self._protect,
        }
        return load_balancers.Ingress(name, args, self._opts)

    def _create_hosts(self) -> dict[str, container_host.ContainerHost]:
        # To spread the hosts over racks, each role has an availability set.
        sets = {}
        if "fault_domains" in self._args:
            set_args: container_host.AvailabilitySetArgs = {
                "network": self.network,
                "fault_domains": self._args["fault_domains"],
            }
            for role in dict.fromkeys(host.role for host in self._plan):
                name = f"{self._prefix}{role}s"
                sets[role] = container_host.AvailabilitySet(name, set_args, self._opts)

        hosts = {}
        for host in self._plan:
            # A host needs no protection if the volumes are on the data disk, which outlives it.
            holds_data = homes.STORAGE_LABEL in host.labels and not self._has_disk
            args: container_host.ContainerHostArgs = {
                "network": self.network,
                "size": host.size,
                "host_options": self._host_options,
                "zone": host.zone,
                "protect": self._protect and holds_data,
                "automation": self._automation,
                "compress_user_data": True,
                "has_same_settings": self._has_same_hosts,
            }
            if self.ingress is not None:
                args["ingress"] = self.ingress
                args["standby"] = host.name not in self._forwarding.pool
            if host.role in sets:
                args["availability_set"] = sets[host.role]
            name = host.name.removeprefix(self._prefix)
            hosts[name] = container_host.ContainerHost(host.name, args, self._opts)
        return hosts

    def _create_registry(self) -> container_image.Registry:
        if "registry" in self._args:
            return self._args["registry"]

        name = f"{self._prefix}registry"
        has_zones = bool(self._args.get("zones"))
        if self._has_blobs:
            host_subnet = self._network_options.host_subnet
            blob_args: blob_registry.BlobRegistryArgs = {
                "network": self.network,
                "address": validators.find_last_address(host_subnet),
                "registry_options": self._registry_options,
                "host_options": self._host_options,
                "zone_redundant": has_zones,
                "has_same_settings": self._has_same_hosts,
                "protect": self._protect,
            }
            return blob_registry.BlobRegistry(name, blob_args, self._opts)

        is_premium = self._registry_options.registry_sku == "Premium"
        args: private_registry.PrivateRegistryArgs = {
            "network": self.network,
            "registry_options": self._registry_options,
            "operator_networks": self._args["access_options"].operator_networks,
            "zone_redundant": has_zones and is_premium,
            "protect": self._protect,
        }
        return private_registry.PrivateRegistry(name, args, self._opts)

    def _create_swarm(self) -> swarm_cluster.SwarmCluster:
        hosts = list(zip(self._plan, self.hosts.values(), strict=True))
        labels = {host.host_name: plan.labels for plan, host in hosts if plan.labels}
        authorities = self._args.get("registry_authorities", {})
        models = self._applications.models
        args: swarm_cluster.SwarmClusterArgs = {
            **inputs.select(swarm_cluster.SwarmInputs, self._args),  # type: ignore[typeddict-item]
            "managers": [host for plan, host in hosts if plan.role == "manager"],
            "workers": [host for plan, host in hosts if plan.role == "worker"],
            "labels": labels,
            "readiness": self._readiness.first,
            "drained": [host.host_name for plan, host in hosts if plan.drained],
            "registry_authorities": {**authorities, **self.registry.authorities},
            "address_pool": self._network_options.swarm_address_pool,
            "subnet_size": self._network_options.swarm_subnet_size,
            "data_path_port": self._network_options.data_path_port,
            "applications": list(models.values()),
            "update": self._update,
        }
        if storage_host := self._find_storage_host():
            args["storage_host"] = storage_host
        on_disk = disk.collect_volumes(self._applications.on_disk)
        if self._applications.routes and built_in.VOLUME not in on_disk:
            # Losing this volume is safe: the proxies keep their current certificates until new
            # certificates are issued.
            allowed = {*args.get("allow_data_loss", ()), built_in.VOLUME}
            args["allow_data_loss"] = sorted(allowed)
        return swarm_cluster.SwarmCluster(self._swarm_name, args, self._opts)

    def _find_storage_host(self) -> container_host.ContainerHost | None:
        host = disk_volumes.find_host(self._plan)
        if host is None or not self._has_disk:
            return None
        return self.hosts[host.name.removeprefix(self._prefix)]

    def _create_disk(self) -> volume_disk.VolumeDisk | None:
        host = self._find_storage_host()
        if host is None:
            return None

        # Default to the size of the OS disk, so that volumes moved from a host fit.
        size = self._args.get("storage_disk_gib") or self._host_options.host_disk_gib
        args: volume_disk.VolumeDiskArgs = {
            "network": self.network,
            "host": host,
            "cluster": self.swarm,
            "size_gib": size,
            "disk_type": self._host_options.host_disk_type,
            "source": self._args.get("storage_source", ""),
        }
        return volume_disk.VolumeDisk(self._disk_name, args, self._opts)

    def _create_sites(self) -> prerequisites.Sites | None:
        name = f"{self._prefix}sites"
        if routes := self._applications.routes:
            self._applications.keep_reachable(route_changes.list_leaving(name, routes))
        if routes is None or self.ingress is None:
            return None
        args: prerequisites.SitesArgs = {
            "cluster": self.swarm,
            "routes": routes,
            "model": self._applications.models[sites.APPLICATION],
            "site_options": self._site_options,
            "address": self.ingress.address,
        }
        return prerequisites.Sites(name, args, self._opts)

    def _create_applications(
        self,
        order: Mapping[str, Sequence[str]],
    ) -> dict[str, compose_stack.ComposeStack]:
        source, digests = promoted_images.choose(
            self._update,
            self._args.get("images_from"),
            self._args.get("image_digests", {}),
        )
        stacks: dict[str, compose_stack.ComposeStack] = {}
        for application, used in order.items():
            name = f"{self._prefix}{application}"
            args: compose_stack.ComposeStackArgs = {
                **inputs.select(compose_stack.ServiceInputs, self._args),
                **inputs.select(compose_stack.ImageInputs, self._args),  # type: ignore[typeddict-item]
                "cluster": self.swarm,
                "model": self._applications.models[application],
                "registry": self.registry,
                "external_from": [stacks[other] for other in used],
                "networks": self.sites.networks if self.sites else {},
                "image_digests": digests,
                "passwords": self._passwords,
            }
            if source is not None:
                args["images_from"] = source
            stacks[application] = compose_stack.ComposeStack(name, args, self._opts)
        for application in filter(self._update.skips, self._applications.models):
            args = {
                "cluster": self.swarm,
                "model": self._applications.models[application],
            }
            name = f"{self._prefix}{application}"
            stacks[application] = compose_stack.ComposeStack(name, args, self._opts)
        return stacks

    def _add_ready_paths(self) -> None:
        """Give the hosts each new readiness path once its service has been deployed."""
        for paths in self._readiness.new:
            if service := self.applications[paths.application].services.get(
                paths.service
            ):
                self.swarm.write_readiness(paths.name, paths.text, [service])

    def _create_lock(self, declared: Sequence[pulumi.Resource]) -> None:
        lock.StackLock(
            f"{self._prefix}cluster-lock",
            self.swarm.record.as_dependency.apply(lambda entry: [*declared, entry]),
            self._opts,
            protect=self._protect and self._args.get("stack_lock", True),
        )

    def _create_proxies(self, parts: prerequisites.Sites) -> compose_stack.ComposeStack:
        """Create the `sites` application, which runs the reverse proxies.

        It is updated after the DNS records and the backend services. Until then, the
        proxies may have interim routes.
        """
        routed = {}
        for application, stack in self.applications.items():
            for key, service in stack.services.items():
                if f"{application}_{key}" in parts.routes.services:
                    routed[f"{application}_{key}"] = service

        # No `images_from`: each cluster builds these images itself.
        args: compose_stack.ComposeStackArgs = {
            "cluster": self.swarm,
            "model": parts.change.finish(routed),
            "passwords": self._passwords,
            "registry": self.registry,
            "secrets": parts.secrets,
            "networks": parts.networks,
            "after": [*parts.records, *routed.values()],
        }
        name = f"{self._prefix}{sites.APPLICATION}"
        return compose_stack.ComposeStack(name, args, self._opts)
