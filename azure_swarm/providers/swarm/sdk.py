"""The program side of the provider `swarm`: a class for each resource type, with its arguments and outputs.

`make goldens` writes this file from the provider's schema. `azure_swarm/providers/base.py` explains the names.
"""

from collections.abc import Mapping, Sequence
from typing import Any, NotRequired, TypedDict

import pulumi

from azure_swarm.providers import base


class ProviderArgs(TypedDict):
    """Arguments of `Provider`."""

    user: pulumi.Input[str]
    """The user on the jump host and the hosts. On hosts, it must be in the group docker and may use sudo."""
    operator_private_key: pulumi.Input[str]
    """The operator's private key in OpenSSH form. Always a secret."""
    ca_public_key: pulumi.Input[str]
    """The authority whose host certificates are trusted, and no other."""
    managers: pulumi.Input[Sequence[Any]]
    """The names of the wanted managers, the bootstrap manager first."""
    jump_host: NotRequired[pulumi.Input[str | None]]
    """The jump host's address; without it, hosts are reached directly."""
    jump_port: NotRequired[pulumi.Input[int | None]]
    """The jump host's SSH port. Default 22."""
    jump_name: NotRequired[pulumi.Input[str | None]]
    """The principal in the jump host's certificate; default its address."""
    proxy_command: NotRequired[pulumi.Input[str | None]]
    """A command that connects its input and output to a host's SSH; %h and %p are its name and port."""
    addresses: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The hosts' private addresses by name. A host without one is reached by its name, and so are all hosts by a proxy
    command."""
    max_unavailable: NotRequired[pulumi.Input[int | None]]
    """How many workers may leave at the same time, at least 1. Default 4."""
    resolve_image: NotRequired[pulumi.Input[str | None]]
    """When the registry says which digest a tag means: always (the default), changed or never."""
    allow_data_loss: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The volumes (by name) and hosts' folders (by path) that a change may take from their services; default none."""
    restore_failed_updates: NotRequired[pulumi.Input[bool | None]]
    """Whether a service returns to its previous version when its update fails, unless its FailureAction is pause or
    continue; default false."""
    forwards: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """Local addresses (ip:port) that end at a port of a host (host:port) while a command runs; default none."""


class Provider(base.Provider):
    """The connection to what the resources are in."""

    token = "swarm"
    secret_inputs = ["operator_private_key"]

    def __init__(self, name: str, args: ProviderArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class SshAuthorityArgs(TypedDict):
    """Arguments of `SshAuthority`."""

    comment: pulumi.Input[str]
    """The comment of the keys. A change replaces the resource."""


class SshAuthority(base.Resource):
    """An SSH certificate authority for host keys, and the operator's key pair; all keys are in OpenSSH form."""

    token = "swarm:index:SshAuthority"
    secret_outputs = ["ca_private_key", "operator_private_key"]

    ca_public_key: pulumi.Output[str]
    """The authority's public key in OpenSSH form."""
    ca_private_key: pulumi.Output[str]
    """The authority's private key in OpenSSH form."""
    operator_public_key: pulumi.Output[str]
    """The operator's public key in OpenSSH form."""
    operator_private_key: pulumi.Output[str]
    """The operator's private key in OpenSSH form."""

    def __init__(self, name: str, args: SshAuthorityArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostIdentityArgs(TypedDict):
    """Arguments of `HostIdentity`."""

    name: pulumi.Input[str]
    """The host's name, which is the certificate's key id. A change replaces the resource."""
    principals: pulumi.Input[Sequence[Any]]
    """The names that the certificate is valid for; at least one. A change replaces the resource."""
    ca_private_key: pulumi.Input[str]
    """The authority's private key. Always a secret. A change replaces the resource."""


class HostIdentity(base.Resource):
    """A host's SSH key pair and its certificate in OpenSSH form; the host gets them in its user-data."""

    token = "swarm:index:HostIdentity"
    secret_inputs = ["ca_private_key"]
    secret_outputs = ["private_key"]

    public_key: pulumi.Output[str]
    """The public key in OpenSSH form."""
    private_key: pulumi.Output[str]
    """The private key in OpenSSH form."""
    certificate: pulumi.Output[str]
    """The host certificate in OpenSSH form."""

    def __init__(self, name: str, args: HostIdentityArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class RandomTokenArgs(TypedDict):
    """Arguments of `RandomToken`."""

    length: NotRequired[pulumi.Input[int | None]]
    """The number of characters. Default 32. A change replaces the resource."""


class RandomToken(base.Resource):
    """A random string of letters, digits, '-' and '_' that stays the same as long as the resource exists."""

    token = "swarm:index:RandomToken"
    secret_outputs = ["value", "hash"]

    value: pulumi.Output[str]
    """The text."""
    hash: pulumi.Output[str]
    """Its bcrypt hash, for files of accounts as htpasswd writes them."""

    def __init__(self, name: str, args: RandomTokenArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class FixedOutputArgs(TypedDict):
    """Arguments of `FixedOutput`."""

    owner_id: pulumi.Input[str]
    """The id of the other resource. A change replaces the resource."""
    output: pulumi.Input[str]
    """Its output."""


class FixedOutput(base.Resource):
    """An output of another resource that stays known in a preview, unless that resource is replaced."""

    token = "swarm:index:FixedOutput"

    value: pulumi.Output[str]
    """The output as it was last known."""

    def __init__(self, name: str, args: FixedOutputArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class RegistryPasswordArgs(TypedDict):
    """Arguments of `RegistryPassword`."""

    token_id: pulumi.Input[str]
    """The token's id on Azure. A change replaces the resource."""
    rotation: NotRequired[pulumi.Input[str | None]]
    """Any string. Default empty. A change replaces the resource."""
    server: NotRequired[pulumi.Input[str | None]]
    """The registry's server, if it has a firewall."""
    sources: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The networks that the firewall lets in. New ones are waited for."""


class RegistryPassword(base.Resource):
    """A password of a token of Azure Container Registry, created with the login that azure-native uses."""

    token = "swarm:index:RegistryPassword"
    secret_outputs = ["value"]

    value: pulumi.Output[str]
    """The password."""
    name: pulumi.Output[str]
    """password1 or password2."""
    creation_time: pulumi.Output[str]
    """When Azure created it, which tells it from a later one."""

    def __init__(self, name: str, args: RegistryPasswordArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ImageCopyArgs(TypedDict):
    """Arguments of `ImageCopy`."""

    source: pulumi.Input[str]
    """The image, such as server/shop/web@sha256:…; a tag works too."""
    repository: pulumi.Input[str]
    """The name of the copy, such as shop/web. A change replaces the resource."""
    login: pulumi.Input[Mapping[str, Any]]
    """The account that may push the copy, with username, password and serveraddress, the registry. Always a secret."""
    source_login: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The account that may pull it, with username and password; default none. Always a secret."""
    authorities: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """Authorities in PEM form to trust in addition to the system's; default none."""
    platforms: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """What is copied of an image that is named by a tag, such as linux/amd64; default all."""


class ImageCopy(base.Resource):
    """An image copied from another registry. One that is named by its digest is copied whole, so that it keeps the
    digest."""

    token = "swarm:index:ImageCopy"
    secret_inputs = ["source_login", "login"]

    digest: pulumi.Output[str]
    """The digest of the copy."""
    source_digest: pulumi.Output[str]
    """The digest of the source."""

    def __init__(self, name: str, args: ImageCopyArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ServerCertificateArgs(TypedDict):
    """Arguments of `ServerCertificate`."""

    address: pulumi.Input[str]
    """The server's IP address, or a name without dots. A change replaces the resource."""


class ServerCertificate(base.Resource):
    """A server's TLS key and certificate, and the authority that signed it and nothing else; all in PEM form."""

    token = "swarm:index:ServerCertificate"
    secret_outputs = ["private_key"]

    authority: pulumi.Output[str]
    """The certificate of the authority, which clients trust."""
    certificate: pulumi.Output[str]
    """The server's certificate."""
    private_key: pulumi.Output[str]
    """The server's private key."""

    def __init__(self, name: str, args: ServerCertificateArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostReadyArgs(TypedDict):
    """Arguments of `HostReady`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    existing: NotRequired[pulumi.Input[bool | None]]
    """Whether the machine is older than the program; then a failure of cloud-init is only a warning. Default no."""
    docker_version: NotRequired[pulumi.Input[str | None]]
    """The version that Docker's engine must have; empty for any. Default empty."""
    boot_config: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """What the host has booted with of the user's cloud-config: a hash of each part that only a new host can get.
    Always a secret."""
    timeout_seconds: NotRequired[pulumi.Input[int | None]]
    """How long to wait for SSH, cloud-init and the engine together; `custom_timeouts` override it. Default 900."""
    drain_seconds: NotRequired[pulumi.Input[int | None]]
    """For a host that serves outside the swarm: how long a load balancer may go on sending requests to it."""
    access: NotRequired[pulumi.Input[str | None]]
    """By what hosts are reached, such as the name of the jump host. After a change, 'up' fails before it deletes the
    old way unless a host answers by the new one."""


class HostReady(base.Resource):
    """Waits until a host has booted, and fails with the host's own cloud-init errors."""

    token = "swarm:index:HostReady"
    secret_inputs = ["boot_config"]

    engine_version: pulumi.Output[str]
    """The engine's version."""
    engine_id: pulumi.Output[str]
    """The engine's id; each machine has another."""
    cpus: pulumi.Output[int]
    """How many processors."""
    memory_bytes: pulumi.Output[int]
    """How much memory."""

    def __init__(self, name: str, args: HostReadyArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostSoftwareArgs(TypedDict):
    """Arguments of `HostSoftware`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    version: pulumi.Input[str]
    """A hash of the files, so that other files are a change."""
    boot_version: NotRequired[pulumi.Input[int | None]]
    """The version of what a host boots with, which only a new host can get. Default 0."""
    flatcar: NotRequired[pulumi.Input[bool | None]]
    """Whether the host runs Flatcar. Default no."""
    unattended_upgrades: NotRequired[pulumi.Input[bool | None]]
    """Whether the host installs security updates. Default no."""
    monitoring: NotRequired[pulumi.Input[bool | None]]
    """Whether the host writes metrics. Default no."""
    metadata_for_containers: NotRequired[pulumi.Input[bool | None]]
    """Whether containers reach Azure's metadata service. Default no."""
    automation: NotRequired[pulumi.Input[bool | None]]
    """Whether the host helps to start jobs by the clock and to scale services."""
    config: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The files and packages of the user's cloud-config. Always a secret."""


class HostSoftware(base.Resource):
    """Brings the firewall, the hardening and other files of a running host up to date. No task restarts."""

    token = "swarm:index:HostSoftware"
    secret_inputs = ["config"]

    def __init__(self, name: str, args: HostSoftwareArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostTextArgs(TypedDict):
    """Arguments of `HostText`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    path: pulumi.Input[str]
    """The file's path. A change replaces the resource."""
    text: pulumi.Input[str]
    """The text, with its last line break. The host's other users can see it, so it must be no password. Always a
    secret. A change replaces the resource."""


class HostText(base.Resource):
    """A text in a file of a host, such as an account. Other resources may add texts to the same file."""

    token = "swarm:index:HostText"
    secret_inputs = ["text"]

    def __init__(self, name: str, args: HostTextArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostOperatorsArgs(TypedDict):
    """Arguments of `HostOperators`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    operators: pulumi.Input[Mapping[str, Any]]
    """By name, a list of public keys without comments."""


class HostOperators(base.Resource):
    """The people who may log in to a running host with their own keys. Its log names them."""

    token = "swarm:index:HostOperators"

    def __init__(self, name: str, args: HostOperatorsArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class AttachedDiskArgs(TypedDict):
    """Arguments of `AttachedDisk`."""

    disk_id: pulumi.Input[str]
    """The disk's id on Azure. A change replaces the resource."""
    host: pulumi.Input[str]
    """The host that is to have the disk."""
    size_gib: pulumi.Input[int]
    """The disk's size. The file system grows with it."""
    services: pulumi.Input[Mapping[str, Any]]
    """The volumes on the disk, by the service that uses them."""
    machine_id: NotRequired[pulumi.Input[str | None]]
    """The id of its machine on Azure; default in the resource group of the disk."""
    zone: NotRequired[pulumi.Input[str | None]]
    """The zone of that machine; empty for none. Default empty."""
    registry_auths: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The accounts with which a host pulls the services' images before they stop, each with username, password and
    serveraddress; default none. Always a secret."""


class AttachedDisk(base.Resource):
    """Keeps the volumes of services on a managed disk, and the disk on the host that is to have it."""

    token = "swarm:index:AttachedDisk"
    secret_inputs = ["registry_auths"]

    def __init__(self, name: str, args: AttachedDiskArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class BackupScheduleArgs(TypedDict):
    """Arguments of `BackupSchedule`."""

    disk_id: pulumi.Input[str]
    """The disk's id on Azure. A change replaces the resource."""
    schedule: pulumi.Input[str]
    """A cron expression in UTC."""
    keep_days: pulumi.Input[int]
    """How long a backup stays."""


class BackupSchedule(base.Resource):
    """Backups of a managed disk by Azure Disk Backup, which outlive this resource. It uses the login that azure-native
    uses."""

    token = "swarm:index:BackupSchedule"

    vault_id: pulumi.Output[str]
    """The id of the Backup vault."""
    since: pulumi.Output[str]
    """When this schedule began, in ISO 8601."""

    def __init__(self, name: str, args: BackupScheduleArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ContainerArgs(TypedDict):
    """Arguments of `Container`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    name: pulumi.Input[str]
    """The container's name. A change replaces the resource."""
    spec: pulumi.Input[Mapping[str, Any]]
    """Engine API ContainerCreate. Always a secret. A change replaces the resource."""
    ready_seconds: NotRequired[pulumi.Input[int | None]]
    """How long a load balancer needs until it sends requests to the container. Default 0."""


class Container(base.Resource):
    """A container on one host, outside the swarm."""

    token = "swarm:index:Container"
    secret_inputs = ["spec"]

    container_id: pulumi.Output[str]
    """The container's id."""

    def __init__(self, name: str, args: ContainerArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class SwarmArgs(TypedDict):
    """Arguments of `Swarm`."""

    managers: pulumi.Input[Sequence[Any]]
    """The managers' host names; a new swarm starts on the first."""
    nodes: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """By host name, the `Role` and `Labels` of all nodes (Engine API: NodeSpec). With it, a change that would take a
    service from its volumes is refused before any node changes."""
    moving_volumes: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The volumes that an `AttachedDisk` takes along to their services."""
    autolock: NotRequired[pulumi.Input[bool | None]]
    """Whether managers need a key to restart. Default no."""
    task_history_limit: NotRequired[pulumi.Input[int | None]]
    """How many old tasks each slot keeps. Default 5."""
    certificate_hours: NotRequired[pulumi.Input[int | None]]
    """How long the certificates of nodes are valid; 2160 hours are 90 days. Default 2160."""
    token_rotation: NotRequired[pulumi.Input[str | None]]
    """Any string; a change rotates the join tokens and the unlock key. Default empty."""
    default_address_pools: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The IPv4 networks that hold the subnets of swarm's networks. A new swarm has 10.0.0.0/8 by default. This and the
    next two are fixed once the swarm runs; an adopted swarm may have any if you leave them out."""
    subnet_size: NotRequired[pulumi.Input[int | None]]
    """The prefix length of these subnets, at most 29. A new swarm has 24 by default."""
    data_path_port: NotRequired[pulumi.Input[int | None]]
    """The UDP port of overlay networks, from 1024 to 49151. A new swarm has 4789 by default."""


class Swarm(base.Resource):
    """A Docker swarm: started on the first manager, or adopted if one of the managers is already in one."""

    token = "swarm:index:Swarm"
    secret_outputs = ["unlock_key"]

    swarm_id: pulumi.Output[str]
    """The swarm's id."""
    address_book: pulumi.Output[Sequence[Any]]
    """The wanted managers and those of the swarm."""
    unlock_key: pulumi.Output[str]
    """The key that managers need after a restart; empty without autolock."""

    def __init__(self, name: str, args: SwarmArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class SwarmNodeArgs(TypedDict):
    """Arguments of `SwarmNode`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    role: pulumi.Input[str]
    """worker or manager; changes in place."""
    labels: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The node's labels; default none."""
    availability: NotRequired[pulumi.Input[str | None]]
    """active, pause or drain. Default active."""
    drain_seconds: NotRequired[pulumi.Input[int | None]]
    """How long a load balancer may go on sending requests to a host that is not ready; 0 without one. Default 0."""
    ready_seconds: NotRequired[pulumi.Input[int | None]]
    """How long a host must be ready until a load balancer sends it requests; 0 without one. Default 0."""
    timeout_seconds: NotRequired[pulumi.Input[int | None]]
    """How long each step may take; `custom_timeouts` override it. A host takes several steps to join or leave. Default
    180."""


class SwarmNode(base.Resource):
    """A host's membership in the swarm. It leaves without losing a request or the quorum."""

    token = "swarm:index:SwarmNode"

    node_id: pulumi.Output[str]
    """The node's id."""
    address: pulumi.Output[str]
    """The node's address on the subnet."""

    def __init__(self, name: str, args: SwarmNodeArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class NetworkArgs(TypedDict):
    """Arguments of `Network`."""

    name: pulumi.Input[str]
    """The network's name. A change replaces the resource."""
    spec: pulumi.Input[Mapping[str, Any]]
    """Engine API NetworkCreate without Name. A change replaces the resource."""
    external: NotRequired[pulumi.Input[bool | None]]
    """Whether a network of this name is used as it is, whoever has created it."""


class Network(base.Resource):
    """A network of the swarm."""

    token = "swarm:index:Network"

    network_id: pulumi.Output[str]
    """The network's id."""
    object_name: pulumi.Output[str]
    """The name on the swarm: with a hash where the plain one was taken."""
    replaced: pulumi.Output[Sequence[Any]]
    """The ids of the networks that it replaces, until Pulumi deletes them."""

    def __init__(self, name: str, args: NetworkArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ConfigArgs(TypedDict):
    """Arguments of `Config`."""

    name: pulumi.Input[str]
    """The name without the hash of the content. A change replaces the resource."""
    data: pulumi.Input[str]
    """The content in base64. Any file may hold a password. Always a secret. A change replaces the resource."""
    labels: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The labels; default none."""
    templating: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """Engine API Driver that expands templates in the content; default none. A change replaces the resource."""


class Config(base.Resource):
    """A config of the swarm. Its name has a hash of the content and is known in previews."""

    token = "swarm:index:Config"
    secret_inputs = ["data"]

    config_id: pulumi.Output[str]
    """The config's id."""
    object_name: pulumi.Output[str]
    """The name on the swarm, with the hash of the content."""

    def __init__(self, name: str, args: ConfigArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class SecretArgs(TypedDict):
    """Arguments of `Secret`."""

    name: pulumi.Input[str]
    """The name without the hash of the content. A change replaces the resource."""
    data: NotRequired[pulumi.Input[str | None]]
    """The content in base64; empty if a driver holds it. Default empty. Always a secret. A change replaces the
    resource."""
    labels: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The labels; default none."""
    templating: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """Engine API Driver that expands templates in the content; default none. A change replaces the resource."""
    driver: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """Engine API Driver that holds the content; default the swarm itself. A change replaces the resource."""


class Secret(base.Resource):
    """A secret of the swarm. Its name has a hash of the content, is known in previews and is not secret."""

    token = "swarm:index:Secret"
    secret_inputs = ["data"]

    secret_id: pulumi.Output[str]
    """The secret's id."""
    object_name: pulumi.Output[str]
    """The name on the swarm, with the hash of the content."""

    def __init__(self, name: str, args: SecretArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ServiceArgs(TypedDict):
    """Arguments of `Service`."""

    name: pulumi.Input[str]
    """The service's name. A change replaces the resource."""
    spec: pulumi.Input[Mapping[str, Any]]
    """Engine API ServiceSpec without Name; only another kind of mode replaces the service."""
    registry_auth: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """username, password and serveraddress of the registry; default none. No task restarts for it, but what runs once
    on every host does so again. Always a secret."""
    disk_id: NotRequired[pulumi.Input[str | None]]
    """The disk with its volumes, which gets a snapshot before the tasks restart."""
    shared_with: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The other services of its application that are meant to use its data on hosts. With it, any other one stops
    before this one gets that data."""
    timeout_seconds: NotRequired[pulumi.Input[int | None]]
    """How long the tasks may stand still, beyond what the spec explains. `custom_timeouts` limit the whole wait for
    them instead. Default 600."""


class Service(base.Resource):
    """A service on the swarm; it is complete when every task runs the wanted spec."""

    token = "swarm:index:Service"
    secret_inputs = ["registry_auth"]

    service_id: pulumi.Output[str]
    """The service's id."""
    image: pulumi.Output[str]
    """The image in the swarm's spec, with the resolved digest of a tag. An older state gets it with the next update or
    refresh."""

    def __init__(self, name: str, args: ServiceArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)
