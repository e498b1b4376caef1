"""Options that several components share.

Options for a single component are in that component's module. Each field is declared once, with
its type and validation rule. As a stack setting, its key is the field name in camelCase.
"""

import dataclasses
import enum
import functools
import json
import pathlib
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated

import pulumi

from azure_swarm import wording
from azure_swarm.arm import images, regions, sizes
from azure_swarm.boot import host_config as configs
from azure_swarm.boot import host_config_file, ssh_keys
from azure_swarm.components import inputs, stack_hints, validators
from azure_swarm.components.azure import resources

JUMP_IMAGE = images.DEBIAN
_DISK_TYPES = ("StandardSSD_LRS", "Premium_LRS")
# Azure reserves the first four IP addresses of a subnet and the last one.
_AZURE_ADDRESSES = 5
_INTERNET = ([validators.INTERNET], (validators.INTERNET,))
_HOST_KEY = "BEGIN PRIVATE KEY"
_PRIVATE_KEY = re.compile("PRIVATE KEY-----|PuTTY-User-Key-File")
_PUBLIC_KEY = "a complete public key, such as the line in ~/.ssh/id_ed25519.pub"
_OPERATOR_NAMES = (
    "a map whose keys are names of at most 64 letters, digits and @._-, such as alice"
)
_group_name = validators.optional(validators.group_name)


class UnnamedRegion(str):
    """A region that azure-swarm has chosen, because the program does not name one."""


class WholeInternet(tuple[str, ...]):
    """An empty list of client networks that the program has chosen by naming 0.0.0.0/0."""


class AccessKind(enum.StrEnum):
    """How operators and the swarm provider reach the hosts over SSH."""

    JUMP = "jump"
    """Through a jump host: a small VM with a public IP address."""
    BASTION = "bastion"
    """Through Azure Bastion, using tunnels that the Azure CLI opens."""
    PRIVATE = "private"
    """From inside the network, over peering or a VPN, or with a proxy command."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class NetworkOptions(inputs.Options):
    """The Azure region and IP address ranges of an environment."""

    location: Annotated[
        str, validators.optional(validators.location), inputs.StackDefault("")
    ] = UnnamedRegion(regions.DEFAULT)
    """The Azure region of all resources. It cannot change later.

    By default, a deployed stack keeps its region, and a new stack uses azure-native:location.
    Without that, it is westeurope, which does not accept new customers.
    """
    address_space: Annotated[str, validators.address_space] = "10.80.0.0/16"
    """The IPv4 address space of the virtual network, in CIDR notation.

    The hosts' subnet uses the first half. With `subnet_id`, set this to the range of that
    subnet.
    """
    subnet_id: inputs.OrOutput[Annotated[str, validators.subnet_id]] = ""
    """The id of an existing subnet for the hosts.

    If it is set, no virtual network is created, and the subnet's owner must provide outbound
    internet access. It cannot change later.
    """
    resource_group: Annotated[str, _group_name] = ""
    """The name of the resource group that the stack creates; empty for a derived name.

    The group must not exist yet. `down` deletes it with all its contents. It cannot change later.
    """
    existing_resource_group: inputs.OrOutput[Annotated[str, _group_name]] = ""
    """The name of a resource group to deploy into, which the stack does not own.

    `down` deletes the stack's resources and its data disk, but keeps the group, the backups and
    everything else. It cannot change later.
    """
    private_load_balancer: bool = False
    """Whether the load balancer has a private IP address in the hosts' subnet.

    Applications then have no public IP address, and `client_networks` is required. It cannot
    change later.
    """
    client_networks: inputs.OrOutput[
        Annotated[
            tuple[Annotated[str, validators.client_network], ...],
            validators.distinct,
            validators.disjoint,
        ]
    ] = ()
    """The only networks from which clients may reach the load balancer, in CIDR notation.

    If empty, a public load balancer admits the whole internet. Otherwise commands probe the
    ports through the hosts. To open a stack that has such networks, name only 0.0.0.0/0.
    """
    swarm_address_pool: Annotated[str, validators.network] = "10.0.0.0/8"
    """The IPv4 range from which the swarm allocates subnets for ingress and overlay networks.

    It cannot change later.
    """
    swarm_subnet_size: Annotated[int, validators.subnet_size] = 24
    """The prefix length of each subnet in `swarm_address_pool`, from 16 to 29.

    It cannot change later. With 24, a network has 253 IP addresses for tasks, services and
    nodes.
    """
    data_path_port: Annotated[int, validators.data_path_port] = 4789
    """The UDP port for overlay network traffic between hosts. It cannot change later."""

    def __post_init__(self) -> None:
        if self.location == "":
            vars(self)["location"] = NetworkOptions.location
        super().__post_init__()
        if self.client_networks in _INTERNET:
            vars(self)["client_networks"] = WholeInternet()

    @property
    def host_subnet(self) -> str:
        """The IP range of the hosts' subnet, in CIDR notation."""
        if self.subnet_id:
            return self.address_space
        return validators.find_host_subnet(self.address_space)

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """Report two resource groups, missing clients, a small pool, or overlapping IP ranges.

        The virtual network's address space must not overlap the swarm's overlay networks.
        """
        if self.resource_group and self.existing_resource_group:
            reason = f"empty if {wording.spell('existingResourceGroup')} is set"
            yield inputs.Conflict("resource_group", reason, self.resource_group)
        clients = self.client_networks
        if self.private_load_balancer and (not clients or clients in _INTERNET):
            reason = "the networks that may reach the private load balancer"
            yield inputs.Conflict("client_networks", reason, clients or [])
        pool = self.swarm_address_pool
        size = self.swarm_subnet_size
        if size < int(pool.partition("/")[2]):
            reason = f"the size of a subnet in {pool}"
            yield inputs.Conflict("swarm_subnet_size", reason, size)
        elif expected := validators.outside_overlays(self.address_space, pool, size):
            yield inputs.Conflict("address_space", expected, self.address_space)

    def list_size_conflicts(self, hosts: int) -> Iterator[inputs.Conflict]:
        """Report a conflict if the subnet is too small for the hosts and their replacements."""
        bits = int(self.host_subnet.partition("/")[2])
        if 2 ** (32 - bits) < 2 * hosts + _AZURE_ADDRESSES + self.private_load_balancer:
            expected = (
                f"large enough for {hosts} hosts and their replacements in "
                f"{self.host_subnet}"
            )
            yield inputs.Conflict("address_space", expected, self.address_space)


@dataclasses.dataclass(frozen=True, kw_only=True)
class AccessOptions(inputs.Options):
    """How operators reach the hosts."""

    operator_networks: inputs.OrOutput[
        Annotated[
            tuple[Annotated[str, validators.operator_network], ...],
            validators.not_empty,
            validators.distinct,
            validators.disjoint,
            inputs.StackDefault(("203.0.113.0/24",)),
        ]
    ]
    """The networks from which SSH is allowed, in CIDR notation.

    In the sandbox, you connect from 203.0.113.10. On Azure, set your own public IP address.
    `preview` prints the command to do so.
    """
    access: Annotated[str, validators.one_of(*AccessKind)] = AccessKind.JUMP
    """How operators reach the hosts: jump, bastion or private.

    jump uses a jump host, a small VM with a public IP address. bastion uses Azure Bastion.
    private connects from inside the network, over peering or a VPN.
    """
    proxy_command: Annotated[str, validators.proxy_command] = ""
    """An SSH ProxyCommand that connects to a host, used instead of a jump host.

    As in OpenSSH, %h and %p stand for the host's name and port. Setting it implies private
    access.
    """
    jump_size: Annotated[str, validators.size] = "Standard_B2ats_v2"
    """The jump host's VM size."""
    operators: Mapping[str, str | Sequence[str]] = dataclasses.field(
        default_factory=dict,
        hash=False,
    )
    """The people who may log in with their own SSH keys: one or more public keys per name.

    Changes are applied to running hosts in place. The hosts' logs record who logged in
    (docs/people.md).
    """

    @property
    def operator_keys(self) -> dict[str, list[str]]:
        """The public keys of each operator, without comments."""
        keys = {}
        for name, pasted in self.operators.items():
            lines = ssh_keys.list_pasted_keys(pasted)
            keys[name] = [ssh_keys.strip_comment(line) for line in lines]
        return keys

    @property
    def kind(self) -> AccessKind:
        """How operators reach the hosts: jump, bastion or, also with a proxy command, private."""
        return AccessKind.PRIVATE if self.proxy_command else AccessKind(self.access)

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List invalid operator names, invalid public keys, and keys that two operators share."""
        owners: dict[str, str] = {}
        for name, pasted in self.operators.items():
            field = f"operators[{name!r}]"
            texts = pasted if isinstance(pasted, list | tuple) else [pasted]
            if not ssh_keys.NAME.fullmatch(name):
                yield inputs.Conflict("operators", _OPERATOR_NAMES, name)
            if _PRIVATE_KEY.search(str(texts)):
                expected = f"{_PUBLIC_KEY}, and never a private one"
                yield inputs.Conflict(field, expected, inputs.Hidden())
                continue
            if not all(isinstance(text, str) for text in texts):
                yield inputs.Conflict(field, _PUBLIC_KEY, pasted)
                continue

            for line in ssh_keys.list_pasted_keys(pasted) or [""]:
                owner = owners.setdefault(ssh_keys.strip_comment(line), name)
                if not ssh_keys.is_public_key(line):
                    yield inputs.Conflict(field, _PUBLIC_KEY, line)
                elif owner != name:
                    yield inputs.Conflict(field, f"different from {owner}'s key", line)


@dataclasses.dataclass(frozen=True, kw_only=True)
class HostOptions(inputs.Options):
    """Options that apply to all hosts.

    Changing the VM image, OS disk, encryption or Docker version replaces every host.
    """

    host_image: Annotated[str, images.rule] = images.DEBIAN
    """The hosts' VM image.

    Use debian-13, debian-12, ubuntu-24.04 or flatcar, each with an optional ':version'. You can
    also give publisher:offer:sku:version, or the id of your own image, prefixed with 'flatcar='
    for a Flatcar image. A change replaces every host.
    """
    host_disk_gib: Annotated[int, validators.between(30, 4095)] = 64
    """The size of each host's OS disk in GiB, at least 30. A change replaces every host."""
    host_disk_type: Annotated[str, validators.one_of(*_DISK_TYPES)] = "StandardSSD_LRS"
    """The type of new disks, StandardSSD_LRS or Premium_LRS. A change replaces every host.

    An existing data disk keeps its type, and `up` prints the commands that convert it.
    """
    encryption_at_host: bool = False
    """Whether to enable Azure's encryption at host, for disk caches and temporary disks.

    The subscription needs the feature EncryptionAtHost. A change replaces every host.
    """
    docker_version: Annotated[str, validators.docker_version] = ""
    """The Docker Engine version to install from Docker's repository, such as 28.5.2.

    If empty, hosts use the Linux distribution's version. A change replaces every host.
    docs/azure-reference.md lists the tested versions.
    """
    unattended_upgrades: bool | None = None
    """Whether hosts install security upgrades automatically; by default, except in the sandbox.

    If false, the VM image's own automatic upgrades are turned off too. A change replaces only
    the jump host.

    The upgrades include the distribution's Docker package on Debian, but not on Ubuntu. Flatcar
    upgrades the whole OS, including Docker. Only the jump host reboots automatically. For the
    other hosts, run `reboot`.
    """
    host_identity: inputs.OrOutput[Annotated[str, validators.identity_id]] = ""
    """The id of an existing user-assigned managed identity for the swarm's hosts; empty for none.

    Its owner assigns its roles. Containers get its tokens only with `metadata_for_containers`,
    and then all of them do, including preview environments. A change restarts nothing.
    """
    metadata_for_containers: bool = False
    """Whether containers can reach Azure's instance metadata service at 169.254.169.254.

    If the hosts have a managed identity, containers can then obtain its tokens.
    """
    monitoring: bool = False
    """Whether Prometheus and Alertmanager monitor the cluster (docs/monitoring.md).

    If your program declares its own `Cluster`, hosts only write Docker Engine and swarm metrics
    to `/var/lib/azure-swarm/metrics`, for an exporter to read.
    """
    host_config: str = ""
    """The path of your own cloud-config file, relative to the project; empty for none.

    It applies to all hosts except the jump host. Changes to write_files and packages are
    applied in place. Changing any other key, or Docker's daemon.json, replaces every host
    (docs/host-config.md).
    """
    replace_hosts: tuple[Annotated[str, validators.full_host_name], ...] = ()
    """The VMs to replace with new ones, by full name, such as worker-1-3fa9c1.

    The name of a VM that no longer exists has no effect (docs/operations.md).
    """

    @property
    def installs_upgrades(self) -> bool:
        """The value of `unattended_upgrades`, or its default for the stack's cloud."""
        if self.unattended_upgrades is None:
            return not stack_hints.is_deploying_to_sandbox()
        return self.unattended_upgrades

    @functools.cached_property
    def cloud_config(self) -> configs.HostConfig:
        """The parsed `host_config` file, read once so that all hosts use the same contents."""
        if not self.host_config:
            return configs.NONE
        file = pathlib.Path(self.host_config)
        reference = images.get_image(self.host_image).reference
        is_debian = reference.get("publisher", "").lower() == "debian"
        try:
            config = host_config_file.read(file, is_debian=is_debian)
        except host_config_file.FileError as error:
            raise inputs.ComponentError(str(error)) from error

        # Validate now with a placeholder key. A VM's user-data is validated only once its host
        # key exists, and a preview does not generate that key.
        text = _HOST_KEY + json.dumps(dataclasses.asdict(config))
        if expected := validators.user_data(text):
            raise inputs.ComponentError(f"{file}: the file must be {expected}.")
        return config

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """Report `host_config` and `docker_version` as unsupported if set with a Flatcar image."""
        if not images.get_image(self.host_image).is_flatcar:
            return
        if self.host_config:
            expected = "'' for a Flatcar image, which has no cloud-init"
            yield inputs.Conflict("host_config", expected, self.host_config)
        if self.docker_version:
            expected = "'' for a Flatcar image, which has its own Docker engine"
            yield inputs.Conflict("docker_version", expected, self.docker_version)

    def check_size(self, size: str, image: str = "") -> str | None:
        """Check that a VM size supports the image and the disk type.

        Return None if it does, and otherwise a description of the expected size.
        """
        if expected := images.check_size(size, image or self.host_image):
            return expected
        return sizes.check_disk(size, self.host_disk_type)


def list_network_conflicts(
    network: NetworkOptions,
    access: AccessOptions,
) -> Iterator[inputs.Conflict]:
    """List the network options that leave no subnet for Azure Bastion, if Bastion is used."""
    if access.kind is not AccessKind.BASTION:
        return
    if network.subnet_id:
        expected = (
            "jump or private with an existing subnet, "
            "since Azure Bastion needs its own subnet"
        )
        yield inputs.Conflict("access", expected, access.access)
    elif expected_space := validators.room_for_bastion(network.address_space):
        yield inputs.Conflict("address_space", expected_space, network.address_space)


def list_lockouts(access: AccessOptions) -> Iterator[inputs.Conflict]:
    """Report a conflict if `operator_networks` would lock all operators out of the hosts.

    The check applies only to jump host or Bastion access on real Azure, which requires a public
    source IP address. Mocks and the sandbox also accept private addresses. An output
    is left to `ClusterNetwork`.
    """
    if access.kind is AccessKind.PRIVATE or not resources.runs_on_azure():
        return
    networks = access.operator_networks
    if isinstance(networks, pulumi.Output):
        return
    if expected := validators.reachable_from(networks):
        yield inputs.Conflict("operator_networks", expected, list(networks))
