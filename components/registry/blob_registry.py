"""A private registry that runs on a dedicated host and stores images in Azure Blob Storage.

The images are not stored on the host, so it can be replaced at any time.

The host runs two registry containers. Swarm nodes pull from a read-only container through
the private IP address of a load balancer. Images are pushed through an SSH tunnel to a
second container, which listens only on localhost (docs/adr/registry.md).
"""

import hashlib
from collections.abc import Mapping
from typing import Any, NotRequired, TypedDict

import pulumi
import pulumi_docker as docker

from azure_swarm import ssh
from azure_swarm.components import inputs, options, validators
from azure_swarm.components.host import container_host
from azure_swarm.components.network import ingress, network
from azure_swarm.components.registry import (
    container_image,
    distribution,
    image_store,
    private_registry,
)
from azure_swarm.providers.swarm import sdk

PULL_PORT = distribution.PULL_PORT


class BlobRegistryArgs(TypedDict):
    """Arguments of a `BlobRegistry`."""

    network: network.ClusterNetwork
    """The network that the registry's host joins. Its `inside_ports` must include 443."""
    address: str
    """The private IP address that hosts pull images from. It must be free and in their subnet."""
    registry_options: NotRequired[private_registry.RegistryOptions]
    """The VM size of the registry's host, and the trigger for rotating both passwords."""
    host_options: NotRequired[options.HostOptions]
    """The OS image, disk, Docker Engine and upgrade options of the registry's host."""
    zone_redundant: NotRequired[bool]
    """Whether the image storage is zone-redundant, which is fixed at creation; default no."""
    protect: NotRequired[bool]
    """Whether the images are protected from `destroy`; default no."""
    has_same_settings: NotRequired[inputs.Internal[bool]]
    """The input of the registry's `ContainerHost`; default no."""


class BlobRegistry(pulumi.ComponentResource):
    """A self-hosted registry backed by Azure Blob Storage.

    It implements the `container_image.Registry` protocol.
    """

    server: pulumi.Output[str]
    """The registry's private IP address, which is the prefix of its image names."""
    push_login: Mapping[str, pulumi.Input[str]]
    """The credentials for pushing images through a forwarded port on the operator's machine."""
    pull_login: Mapping[str, pulumi.Input[str]]
    """The read-only credentials that nodes use to pull images."""
    authorities: Mapping[str, pulumi.Input[str]]
    """The CA certificate to trust, keyed by server.

    This CA signed the registry's TLS certificate and nothing else.
    """
    docker: docker.Provider
    """A Docker provider that is logged in with `push_login`."""
    resource_id: pulumi.Output[str]
    """The Azure resource ID of the storage account that holds the images.

    Its logs differ from the logs of an Azure Container Registry.
    """
    forwards: pulumi.Output[dict[str, str]]
    """The SSH port forward for pushes: maps the local address to the registry's host and port."""
    addresses: Mapping[str, pulumi.Output[str]]
    """The private IP address of the registry's host, keyed by host name."""

    def __init__(
        self,
        name: str,
        args: BlobRegistryArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        args = inputs.normalize(f"BlobRegistry '{name}'", BlobRegistryArgs, args)
        with inputs.Checks(f"BlobRegistry '{name}'") as checks:
            checks.check(BlobRegistryArgs, args)
            checks.require("name", name, validators.host_name()(name))
        address = args["address"]
        access = args["network"].access
        facts = {"server": address}
        super().__init__("azure-swarm:components:BlobRegistry", name, facts, opts)
        self._name = name
        self._child = pulumi.ResourceOptions(parent=self)

        certificate = sdk.ServerCertificate(
            f"{name}-certificate",
            {"address": address},
            self._child,
        )
        self.server = pulumi.Output.from_input(address)
        self.authorities = {address: certificate.authority}

        self._store = image_store.create_store(
            self,
            name,
            args["network"].place,
            redundant=args.get("zone_redundant", False),
            protect=args.get("protect", False),
        )
        self.resource_id = self._store.account_id

        registry_options = args.get(
            "registry_options",
            private_registry.RegistryOptions(),
        )
        self._rotation = registry_options.registry_rotation
        balancer_args: ingress.IngressArgs = {
            "network": args["network"],
            "ports": [PULL_PORT],
            "private_address": address,
        }
        self._balancer = ingress.Ingress(f"{name}-edge", balancer_args, self._child)
        host_args: container_host.ContainerHostArgs = {
            "network": args["network"],
            "size": registry_options.registry_size,
            "host_options": args.get("host_options", options.HostOptions()),
            "ingress": self._balancer,
            "identity_id": self._store.identity_id,
            "has_same_settings": args.get("has_same_settings", False),
        }
        host = container_host.ContainerHost(name, host_args, self._child)
        self._host_name = host.host_name

        authority = pulumi.Output.from_input(access.ca_public_key)
        first_authority = authority.apply(ssh.get_first_authority)
        environment = pulumi.Output.concat(name, first_authority)
        local_address = environment.apply(distribution.choose_push_address)
        end = f"{host.host_name}:{distribution.PUSH_PORT}"
        self.forwards = local_address.apply(lambda local: {local: end})
        self.addresses = {host.host_name: host.private_ip}

        # The resource names below include the host's generation, so these resources are
        # created again on a replacement host.
        settings: Any = {
            **vars(host.access),
            "addresses": self.addresses,
            "managers": [],
            "forwards": self.forwards,
        }
        connection = sdk.Provider(f"{host.host_name}-ssh", settings, self._child)
        ready = sdk.HostReady(
            f"{host.host_name}-ready",
            {
                "host": host.host_name,
                "docker_version": host.docker_version,
                "boot_config": host.boot_config,
                "drain_seconds": self._balancer.drain_seconds,
            },
            pulumi.ResourceOptions(
                parent=self,
                provider=connection,
                depends_on=list(host.machine),
                deleted_with=host.deleted_with,
            ),
        )
        self._on_host = pulumi.ResourceOptions(
            parent=self,
            provider=connection,
            depends_on=[ready],
            deleted_with=host.machine[0],
        )
        software = host.maintain(self._on_host)
        after_software = pulumi.ResourceOptions(depends_on=[software])
        host.admit_operators(
            host.host_name,
            pulumi.ResourceOptions.merge(self._on_host, after_software),
        )

        self.pull_login, reader = self._create_account("pull", address)
        self.push_login, writer = self._create_account("push", local_address)
        tls = {"CERTIFICATE": certificate.certificate, "KEY": certificate.private_key}
        servers = [self._run("pull", reader, tls), self._run("push", writer, {})]

        # Use plain HTTP, as Docker Engine does for a registry on localhost.
        plain_address = pulumi.Output.concat("http://", local_address)
        login = {**self.push_login, "serveraddress": plain_address}
        self.docker = container_image.create_provider(
            f"{name}-docker",
            login,
            self,
            [reader, writer, *servers],
        )
        self.register_outputs({"server": self.server})

    def _create_account(
        self,
        account: str,
        server: pulumi.Input[str],
    ) -> tuple[dict[str, pulumi.Input[str]], sdk.HostText]:
        """Create a registry user, and return its credentials and its htpasswd entry.

        A rotation creates a new user. Pulumi deletes the old user after all services have
        the new credentials.
        """
        digest = hashlib.sha256(self._rotation.encode()).hexdigest()
        name = f"{account}-{digest[:6]}" if self._rotation else account
        token = sdk.RandomToken(f"{self._name}-{name}", {"length": 32}, self._child)
        text = pulumi.Output.concat(name, ":", token.hash, "\n")
        args: sdk.HostTextArgs = {
            "host": self._host_name,
            "path": f"{distribution.ACCOUNTS}/{account}",
            "text": text,
        }
        line = sdk.HostText(f"{self._host_name}-{account}-account", args, self._on_host)
        login: dict[str, pulumi.Input[str]] = {
            "username": name,
            "password": token.value,
            "serveraddress": server,
        }
        return login, line

    def _run(
        self,
        account: str,
        line: sdk.HostText,
        tls: Mapping[str, pulumi.Output[str]],
    ) -> sdk.Container:
        """Declare the registry container for either the pull user or the push user.

        If `tls` is given, the container is read-only and serves the swarm's hosts.
        """
        args: sdk.ContainerArgs = {
            "host": self._host_name,
            "name": f"registry-{account}",
            "spec": distribution.make_spec(self._store, account, tls),
        }
        if tls:
            # Wait until the load balancer uses this host. Services start as soon as their
            # images are pushed, and the old host is then removed.
            args["ready_seconds"] = self._balancer.ready_seconds
        # If the htpasswd file were missing, the registry would create a default user.
        after_account = pulumi.ResourceOptions(depends_on=[line])
        opts = pulumi.ResourceOptions.merge(self._on_host, after_account)
        return sdk.Container(f"{self._host_name}-{account}", args, opts)
