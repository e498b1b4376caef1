"""A private registry on a host of its own.

Its images are blobs, so the host can be replaced at any time.

Hosts pull by a private address, which a load balancer holds, from a registry that is
read-only. Images are pushed to a second one, which only the host itself can reach: the
connection goes through SSH (docs/adr/0028).
"""

import hashlib
import json
from collections.abc import Mapping
from typing import Any, NotRequired, TypedDict

import pulumi
import pulumi_docker as docker

from azure_swarm.components import inputs, options, validators
from azure_swarm.components.host import container_host
from azure_swarm.components.network import ingress, network
from azure_swarm.components.registry import (
    container_image,
    image_store,
    private_registry,
)
from azure_swarm.providers.swarm import sdk

PULL_PORT = 443
_PUSH_PORT = 5000
# The official image, with the same program for every architecture.
_IMAGE = "registry:3.1.2@sha256:852b3e4d378c426dda6b318fe9d9bfe8e92a0eccb9926671ec3d3ea17a196696"
_FOLDER = "/etc/distribution"
# What the host trusts. On Flatcar, the first folder has only links to the second.
_AUTHORITIES = ("/etc/ssl/certs", "/usr/share/ca-certificates")
# On the host. The registry reads the files of accounts again whenever they change.
_ACCOUNTS = "/var/lib/azure-swarm/registry"
# On Sundays, this refuses pushes for half an hour and deletes what no image uses any
# more. The time is fixed, not how long it takes: while a host is being replaced, the
# other one's registry must not accept pushes either. A deletion that meets a push could
# take its layers. The arguments are the configurations for pushes and for that half
# hour.
SERVE = """\
mode= server= week=
trap 'kill $server; wait $server || true; exit' TERM
while :; do
    case $(date -u +%u%H%M) in 703[0-2]?) wanted=$2 ;; *) wanted=$1 ;; esac
    if [ "$mode" != "$wanted" ]; then
        [ -z "$mode" ] || { kill $server; wait $server || true; }
        mode=$wanted
        registry serve "$mode" &
        server=$!
    fi
    kill -0 $server
    # Late enough for uploads that were running, and early enough to end in time.
    case $(date -u +%u%H%M) in 7030[2-4])
        if [ "$week" != "$(date -u +%V)" ]; then
            week=$(date -u +%V)
            timeout 1440 registry garbage-collect --quiet "$mode" || true
        fi ;;
    esac
    sleep 5
done
"""
_SERVE_HOSTS = 'exec registry serve "$1"'
# The engine's API takes files only as archives, so the container writes them from its variables.
_WRITE = f"""\
umask 077
mkdir -p {_FOLDER}
cd {_FOLDER}
printf '%s\\n' "$CONFIG" >CONFIG
printf '%s\\n' "$CLEANING" >CLEANING
printf '%s\\n' "$CERTIFICATE" >CERTIFICATE
printf '%s\\n' "$KEY" >KEY
"""
# Local ports of the operator's machine that no program gets by chance.
_FIRST_PORT = 20_000
_PORTS = 10_000


class BlobRegistryArgs(TypedDict):
    """Arguments of a `BlobRegistry`."""

    network: network.ClusterNetwork
    """The network that it joins; port 443 must be one of its `inside_ports`."""
    address: str
    """The address by which hosts pull images: free, and in their subnet."""
    registry_options: NotRequired[private_registry.RegistryOptions]
    """The size of its host, and a text whose changes give both accounts new passwords."""
    host_options: NotRequired[options.HostOptions]
    """Image, disk, engine and upgrades of its host."""
    zone_redundant: NotRequired[bool]
    """Whether images are kept in several zones; fixed when they are created, default no."""
    protect: NotRequired[bool]
    """Whether the images are protected from `destroy`; default no."""


class BlobRegistry(pulumi.ComponentResource):
    """The registry, as `container_image.Registry` describes it."""

    server: pulumi.Output[str]
    """The address that the names of its images begin with."""
    push_login: Mapping[str, pulumi.Input[str]]
    """The account that pushes images, at an address of the operator's own machine."""
    pull_login: Mapping[str, pulumi.Input[str]]
    """The account that nodes pull images with. It cannot push."""
    authorities: Mapping[str, pulumi.Input[str]]
    """The authority that signed the registry's certificate and nothing else."""
    docker: docker.Provider
    """A Docker provider that is logged in with `push_login`."""
    resource_id: pulumi.Output[str]
    """The id on Azure of the storage account with the images, whose logs differ from those of a registry there."""
    forwards: pulumi.Output[dict[str, str]]
    """Where that address of the operator's machine ends: the registry's host and a port."""
    addresses: Mapping[str, pulumi.Output[str]]
    """The private address of that host, by its name."""

    def __init__(
        self,
        name: str,
        args: BlobRegistryArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        with inputs.Checks(f"BlobRegistry '{name}'") as checks:
            checks.check(BlobRegistryArgs, args)
            checks.require("name", name, validators.host_name()(name))
        address = args["address"]
        access = args["network"].access
        super().__init__(
            "azure-swarm:components:BlobRegistry", name, {"server": address}, opts
        )
        self._name = name
        self._child = pulumi.ResourceOptions(parent=self)
        self._local_address = pulumi.Output.concat(name, access.ca_public_key).apply(
            _choose_local_address
        )
        certificate = sdk.ServerCertificate(
            f"{name}-certificate", {"address": address}, self._child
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
            "registry_options", private_registry.RegistryOptions()
        )
        self._rotation = registry_options.registry_rotation
        self._balancer = ingress.Ingress(
            f"{name}-edge",
            {
                "network": args["network"],
                "ports": [PULL_PORT],
                "private_address": address,
            },
            self._child,
        )
        self._host = self._create_host(args, registry_options.registry_size)
        end = f"{self._host.host_name}:{_PUSH_PORT}"
        self.forwards = self._local_address.apply(lambda local: {local: end})
        self.addresses = {self._host.host_name: self._host.private_ip}
        self._on_host = self._connect()
        self.pull_login, reader = self._create_account("pull", address)
        self.push_login, writer = self._create_account("push", self._local_address)
        tls = {"CERTIFICATE": certificate.certificate, "KEY": certificate.private_key}
        servers = [self._run("pull", reader, tls), self._run("push", writer, {})]
        # Docker's engine uses no TLS on this machine either.
        login = {
            **self.push_login,
            "serveraddress": pulumi.Output.concat("http://", self._local_address),
        }
        self.docker = container_image.create_provider(
            f"{name}-docker", login, self, [reader, writer, *servers]
        )
        self.register_outputs({"server": self.server})

    def _create_host(
        self, args: BlobRegistryArgs, size: str
    ) -> container_host.ContainerHost:
        host_args: container_host.ContainerHostArgs = {
            "network": args["network"],
            "size": size,
            "host_options": args.get("host_options", options.HostOptions()),
            "ingress": self._balancer,
            "identity_id": self._store.identity_id,
        }
        return container_host.ContainerHost(self._name, host_args, self._child)

    def _connect(self) -> pulumi.ResourceOptions:
        """Return the options of what is on the host, once that has booted.

        All names have the host's generation: what is on a new host is new.
        """
        host = self._host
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
                "drain_seconds": self._balancer.drain_seconds,
            },
            pulumi.ResourceOptions(
                parent=self,
                provider=connection,
                depends_on=list(host.machine),
                deleted_with=host.deleted_with,
            ),
        )
        on_host = pulumi.ResourceOptions(
            parent=self,
            provider=connection,
            depends_on=[ready],
            deleted_with=host.machine[0],
        )
        host.maintain(on_host)
        return on_host

    def _create_account(
        self, account: str, server: pulumi.Input[str]
    ) -> tuple[dict[str, pulumi.Input[str]], sdk.HostText]:
        """Create an account for pulls or pushes, and return its login and where the registry finds it.

        A rotation makes another one. Pulumi deletes the old one when all services have the new one.
        """
        digest = hashlib.sha256(self._rotation.encode()).hexdigest()
        name = f"{account}-{digest[:6]}" if self._rotation else account
        token = sdk.RandomToken(f"{self._name}-{name}", {"length": 32}, self._child)
        text = pulumi.Output.concat(name, ":", token.hash, "\n")
        args: sdk.HostTextArgs = {
            "host": self._host.host_name,
            "path": f"{_ACCOUNTS}/{account}",
            "text": text,
        }
        line = sdk.HostText(
            f"{self._host.host_name}-{account}-account", args, self._on_host
        )
        return {
            "username": name,
            "password": token.value,
            "serveraddress": server,
        }, line

    def _run(
        self, account: str, line: sdk.HostText, tls: Mapping[str, pulumi.Output[str]]
    ) -> sdk.Container:
        """Run the registry for an account.

        The one with a certificate is for hosts, and read-only.
        """
        for_hosts = bool(tls)

        def configure(*, read_only: bool) -> pulumi.Output[str]:
            return self._store.make_driver_config().apply(
                lambda driver: json.dumps(
                    _make_config(
                        driver, account, for_hosts=for_hosts, read_only=read_only
                    )
                )
            )

        files: dict[str, pulumi.Input[str]] = {"CERTIFICATE": "", "KEY": "", **tls}
        files |= {
            "CONFIG": configure(read_only=for_hosts),
            "CLEANING": configure(read_only=True),
        }
        spec = {
            "Image": _IMAGE,
            "Entrypoint": [
                "sh",
                "-euc",
                _WRITE + (_SERVE_HOSTS if for_hosts else SERVE),
                "sh",
                "CONFIG",
                "CLEANING",
            ],
            "Env": [
                pulumi.Output.concat("AZURE_CLIENT_ID=", self._store.client_id),
                "OTEL_TRACES_EXPORTER=none",
                *(pulumi.Output.concat(key, "=", text) for key, text in files.items()),
            ],
            "HostConfig": {
                "Binds": [
                    f"{folder}:{folder}:ro" for folder in (*_AUTHORITIES, _ACCOUNTS)
                ],
                # Containers with a network of their own cannot reach the service that
                # gives tokens for the identity.
                "NetworkMode": "host",
                "RestartPolicy": {"Name": "always"},
            },
        }
        args: sdk.ContainerArgs = {
            "host": self._host.host_name,
            "name": f"registry-{account}",
            "spec": spec,
        }
        if for_hosts:
            # Services start as soon as their images are pushed, and the old host leaves.
            args["ready_seconds"] = self._balancer.ready_seconds
        # Without accounts, the registry would create one.
        opts = pulumi.ResourceOptions.merge(
            self._on_host, pulumi.ResourceOptions(depends_on=[line])
        )
        return sdk.Container(f"{self._host.host_name}-{account}", args, opts)


def _choose_local_address(environment: str) -> str:
    """Return the address on the operator's machine that ends at the registry's host; each environment has its own."""
    return f"127.0.0.1:{_FIRST_PORT + int(hashlib.sha256(environment.encode()).hexdigest(), 16) % _PORTS}"


def _make_config(
    driver: Mapping[str, Any], account: str, *, for_hosts: bool, read_only: bool
) -> dict[str, Any]:
    """Return a registry's configuration (https://distribution.github.io/distribution/about/configuration)."""
    # Uploads that are running have some time to end.
    http: dict[str, Any] = {"addr": f"127.0.0.1:{_PUSH_PORT}", "draintimeout": "60s"}
    if for_hosts:
        http = {
            "addr": f":{PULL_PORT}",
            "tls": {"certificate": f"{_FOLDER}/CERTIFICATE", "key": f"{_FOLDER}/KEY"},
        }
    return {
        "version": "0.1",
        "log": {"level": "warn", "accesslog": {"disabled": True}},
        "storage": {
            "azure": driver,
            "delete": {"enabled": True},
            # Hosts need no way to the storage account.
            "redirect": {"disable": True},
            "maintenance": {"readonly": {"enabled": read_only}},
        },
        "auth": {"htpasswd": {"realm": "registry", "path": f"{_ACCOUNTS}/{account}"}},
        "http": http,
    }
