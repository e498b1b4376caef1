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
    """The SSH user on the jump host and the other hosts. On the other hosts, the user must be in the `docker` group and
    have permission to use sudo."""
    operator_private_key: pulumi.Input[str]
    """The operator's SSH private key, in OpenSSH format. Always a secret."""
    ca_public_key: pulumi.Input[str]
    """The SSH CA's public key. Only host certificates signed by this CA are trusted."""
    managers: pulumi.Input[Sequence[Any]]
    """The host names of the desired managers, with the bootstrap manager first."""
    jump_host: NotRequired[pulumi.Input[str | None]]
    """The jump host's IP address or hostname. If omitted, no jump host is used."""
    jump_port: NotRequired[pulumi.Input[int | None]]
    """The jump host's SSH port. Default 22."""
    jump_name: NotRequired[pulumi.Input[str | None]]
    """The principal expected in the jump host's SSH certificate. Defaults to `jumpHost`."""
    proxy_command: NotRequired[pulumi.Input[str | None]]
    """An SSH proxy command, which connects its stdin and stdout to a host's SSH port. %h and %p are replaced with the
    host's name and port."""
    addresses: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The hosts' private IP addresses, keyed by host name. Unlisted hosts are reached by name. With `proxyCommand`, all
    hosts are reached by name."""
    max_unavailable: NotRequired[pulumi.Input[int | None]]
    """The maximum number of workers that may drain or leave the swarm at the same time. Must be at least 1. Default
    4."""
    resolve_image: NotRequired[pulumi.Input[str | None]]
    """When to resolve a service's image tag to a digest: `always` (on every `up`, the default), `changed` (when the
    image reference changes) or `never`."""
    allow_data_loss: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The volumes (by name) and bind mounts (by host path) whose data services are allowed to lose in an update. Empty
    by default."""
    restore_failed_updates: NotRequired[pulumi.Input[bool | None]]
    """Whether to roll a service back to its previous version when its update fails. Does not apply if its
    `FailureAction` is `pause` or `continue`. Defaults to false."""
    forwards: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """Port forwards that stay open while a Pulumi command runs. Maps each local endpoint (ip:port) to a port on a host
    (host:port). Empty by default."""


class Provider(base.Provider):
    """The connection to what the resources are in."""

    token = "swarm"
    secret_inputs = ["operator_private_key"]

    def __init__(self, name: str, args: ProviderArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class SshAuthorityArgs(TypedDict):
    """Arguments of `SshAuthority`."""

    comment: pulumi.Input[str]
    """The comment to include in the generated SSH keys. A change replaces the resource."""


class SshAuthority(base.Resource):
    """An SSH certificate authority (CA) that signs host keys, and the operator's key pair. All keys are in OpenSSH
    format."""

    token = "swarm:index:SshAuthority"
    secret_outputs = ["ca_private_key", "operator_private_key"]

    ca_public_key: pulumi.Output[str]
    """The CA's public key, in OpenSSH format."""
    ca_private_key: pulumi.Output[str]
    """The CA's private key, in OpenSSH format."""
    operator_public_key: pulumi.Output[str]
    """The operator's public key, in OpenSSH format."""
    operator_private_key: pulumi.Output[str]
    """The operator's private key, in OpenSSH format."""

    def __init__(self, name: str, args: SshAuthorityArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostIdentityArgs(TypedDict):
    """Arguments of `HostIdentity`."""

    name: pulumi.Input[str]
    """The host's name, which is the certificate's key id. A change replaces the resource."""
    principals: pulumi.Input[Sequence[Any]]
    """The host names that the certificate is valid for. At least one is required. A change replaces the resource."""
    ca_private_key: pulumi.Input[str]
    """The private key of the SSH CA that signs the certificate. Always a secret. A change replaces the resource."""


class HostIdentity(base.Resource):
    """A host's SSH key pair and certificate, in OpenSSH format. They are delivered to the host in its user-data."""

    token = "swarm:index:HostIdentity"
    secret_inputs = ["ca_private_key"]
    secret_outputs = ["private_key"]

    public_key: pulumi.Output[str]
    """The host's public key, in OpenSSH format."""
    private_key: pulumi.Output[str]
    """The host's private key, in OpenSSH format."""
    certificate: pulumi.Output[str]
    """The host's certificate, in OpenSSH format."""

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
    """The generated token."""
    hash: pulumi.Output[str]
    """The token's bcrypt hash, for use in htpasswd files."""

    def __init__(self, name: str, args: RandomTokenArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class AnchorArgs(TypedDict):
    """Arguments of `Anchor`."""

    application: pulumi.Input[str]
    """Its name."""


class Anchor(base.Resource):
    """Depends on the resources of an application. While `up APPLICATION` leaves them out, a lock that depends on this
    resource still protects them."""

    token = "swarm:index:Anchor"

    def __init__(self, name: str, args: AnchorArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class FixedOutputArgs(TypedDict):
    """Arguments of `FixedOutput`."""

    owner_id: pulumi.Input[str]
    """The id of the resource that produces the output. A change replaces the resource."""
    output: pulumi.Input[str]
    """The output to store."""


class FixedOutput(base.Resource):
    """Stores another resource's output so that the value stays known during a preview, unless that resource is
    replaced."""

    token = "swarm:index:FixedOutput"

    value: pulumi.Output[str]
    """The last known value of `output`."""

    def __init__(self, name: str, args: FixedOutputArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class GroupShareArgs(TypedDict):
    """Arguments of `GroupShare`."""

    subscription: pulumi.Input[str]
    """The id of the group's subscription."""
    group: pulumi.Input[str]
    """The group's name."""
    suffix: pulumi.Input[str]
    """The end of the names of the cluster's resources."""


class GroupShare(base.Resource):
    """A cluster's part of an existing resource group. Deleting this resource deletes the cluster's data disk and its
    before-up snapshots, but not the group, the backups or other resources. It uses the same Azure login as azure-
    native."""

    token = "swarm:index:GroupShare"

    name: pulumi.Output[str]
    """The group's name."""

    def __init__(self, name: str, args: GroupShareArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class RegistryPasswordArgs(TypedDict):
    """Arguments of `RegistryPassword`."""

    token_id: pulumi.Input[str]
    """The token's Azure resource id. A change replaces the resource."""
    rotation: NotRequired[pulumi.Input[str | None]]
    """An arbitrary string. Change it to rotate the password. Default empty. A change replaces the resource."""
    server: NotRequired[pulumi.Input[str | None]]
    """The registry's login server. Required only if `sources` is set."""
    sources: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The IP ranges that the registry's firewall allows. When they are set or changed, the provider waits until the
    firewall allows the machine that runs Pulumi."""


class RegistryPassword(base.Resource):
    """A password for an Azure Container Registry token. It is created with the same Azure login that azure-native
    uses."""

    token = "swarm:index:RegistryPassword"
    secret_outputs = ["value"]

    value: pulumi.Output[str]
    """The password."""
    name: pulumi.Output[str]
    """The token's slot that stores this password: `password1` or `password2`."""
    creation_time: pulumi.Output[str]
    """The time when Azure created the password, which distinguishes it from a later password in the same slot."""

    def __init__(self, name: str, args: RegistryPasswordArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ImageCopyArgs(TypedDict):
    """Arguments of `ImageCopy`."""

    source: pulumi.Input[str]
    """The source image, specified by digest (server/shop/web@sha256:…) or by tag."""
    repository: pulumi.Input[str]
    """The repository in the target registry, such as shop/web. A change replaces the resource."""
    login: pulumi.Input[Mapping[str, Any]]
    """The credentials for pushing the copy: `username`, `password` and `serveraddress`, which specifies the target
    registry. Always a secret."""
    source_login: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The credentials for pulling the source image: `username` and `password`. By default, the image is pulled
    anonymously. Always a secret."""
    authorities: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """Optional CA certificates to trust in addition to the system's CAs, in PEM format."""
    platforms: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The platforms to copy, such as linux/amd64, if `source` is specified by tag. Defaults to all platforms."""


class ImageCopy(base.Resource):
    """A container image copied from another registry. An image that is specified by digest is copied with all its
    platforms, to preserve the digest."""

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
    """The server's IP address, or a hostname without dots. A change replaces the resource."""


class ServerCertificate(base.Resource):
    """A server's TLS key and certificate, with a dedicated CA that signs only this certificate. All outputs are in PEM
    format."""

    token = "swarm:index:ServerCertificate"
    secret_outputs = ["private_key"]

    authority: pulumi.Output[str]
    """The CA certificate that clients must trust."""
    certificate: pulumi.Output[str]
    """The server's certificate."""
    private_key: pulumi.Output[str]
    """The server's private key."""

    def __init__(self, name: str, args: ServerCertificateArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class MachineSettingsArgs(TypedDict):
    """Arguments of `MachineSettings`."""

    machine_id: pulumi.Input[str]
    """The VM's id."""
    tags: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The VM's tags."""
    identity_ids: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The ids of its identities."""
    overrides: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """How the new VM differed from its specification, for example because of a transform. This is only recorded, so
    that it is not mistaken for drift."""


class MachineSettings(base.Resource):
    """Sets the tags and the user-assigned managed identities of a VM, without restarting it. Deleting this resource
    does not change the VM."""

    token = "swarm:index:MachineSettings"

    def __init__(self, name: str, args: MachineSettingsArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostReadyArgs(TypedDict):
    """Arguments of `HostReady`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    existing: NotRequired[pulumi.Input[bool | None]]
    """Whether the host is an existing machine that the program did not create. If true, a cloud-init failure causes
    only a warning. Default no."""
    docker_version: NotRequired[pulumi.Input[str | None]]
    """The required Docker engine version, or empty to accept any version. Default empty."""
    boot_config: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """Hashes of the parts of the user's cloud-config that apply only at first boot. They record the host's
    configuration, to detect changes that require a new host. Always a secret."""
    timeout_seconds: NotRequired[pulumi.Input[int | None]]
    """The total time to wait for SSH, cloud-init and the Docker engine, in seconds. The `custom_timeouts` resource
    option overrides it. Default 900."""
    drain_seconds: NotRequired[pulumi.Input[int | None]]
    """How many seconds a load balancer may continue sending requests to a host that is being removed. Set this for a
    host that serves requests outside the swarm."""
    access: NotRequired[pulumi.Input[str | None]]
    """Identifies the SSH route to the hosts, for example by the jump host's name. If it changes and no host responds
    through the new route, `up` fails before deleting the old route."""


class HostReady(base.Resource):
    """Waits until a host has booted, and repeats its first-boot setup once if that is unfinished. If the setup still
    fails, the resource fails and reports the cause."""

    token = "swarm:index:HostReady"
    secret_inputs = ["boot_config"]

    engine_version: pulumi.Output[str]
    """The Docker engine's version."""
    engine_id: pulumi.Output[str]
    """The Docker engine's id, which is unique to each machine."""
    cpus: pulumi.Output[int]
    """The host's number of vCPUs."""
    memory_bytes: pulumi.Output[int]
    """The host's total memory in bytes."""

    def __init__(self, name: str, args: HostReadyArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostSoftwareArgs(TypedDict):
    """Arguments of `HostSoftware`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    version: pulumi.Input[str]
    """A hash of the managed files, so that a change to them triggers an update."""
    boot_version: NotRequired[pulumi.Input[int | None]]
    """The version of the host's first-boot configuration, which can be upgraded only by replacing the host. Default
    0."""
    flatcar: NotRequired[pulumi.Input[bool | None]]
    """Whether the host runs Flatcar. Default no."""
    unattended_upgrades: NotRequired[pulumi.Input[bool | None]]
    """Whether the host installs security updates automatically. Default no."""
    monitoring: NotRequired[pulumi.Input[bool | None]]
    """Whether the host writes metrics. Default no."""
    metadata_for_containers: NotRequired[pulumi.Input[bool | None]]
    """Whether containers can access the Azure Instance Metadata Service. Default no."""
    automation: NotRequired[pulumi.Input[bool | None]]
    """Whether the host takes part in starting scheduled jobs and autoscaling services."""
    config: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The files to write and the packages to install, from the user's cloud-config. Always a secret."""


class HostSoftware(base.Resource):
    """Updates the firewall, the hardening settings and other managed files on a running host, without restarting
    tasks."""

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
    """The text fragment, including its trailing newline. Other users on the host can read it, so it must not contain a
    plaintext password. Always a secret. A change replaces the resource."""


class HostText(base.Resource):
    """A text fragment in a file on a host, such as a user entry. Other resources may add fragments to the same file."""

    token = "swarm:index:HostText"
    secret_inputs = ["text"]

    def __init__(self, name: str, args: HostTextArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class HostOperatorsArgs(TypedDict):
    """Arguments of `HostOperators`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    operators: pulumi.Input[Mapping[str, Any]]
    """Maps each operator's name to a list of SSH public keys, without key comments."""


class HostOperators(base.Resource):
    """Manages the people who may log in to a running host with their own SSH keys. The host's log identifies them by
    name."""

    token = "swarm:index:HostOperators"

    def __init__(self, name: str, args: HostOperatorsArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class AttachedDiskArgs(TypedDict):
    """Arguments of `AttachedDisk`."""

    disk_id: pulumi.Input[str]
    """The data disk's Azure resource id. A change replaces the resource."""
    host: pulumi.Input[str]
    """The name of the host to attach the data disk to."""
    size_gib: pulumi.Input[int]
    """The data disk's size in GiB. When it increases, the file system is expanded."""
    services: pulumi.Input[Mapping[str, Any]]
    """The volumes to store on the data disk, keyed by the service that uses them."""
    machine_id: NotRequired[pulumi.Input[str | None]]
    """The Azure resource id of the host's VM. Defaults to the VM with the host's name in the data disk's resource
    group."""
    zone: NotRequired[pulumi.Input[str | None]]
    """The availability zone of the host's VM, or empty if the VM has no zone. Default empty."""
    former_hosts: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The hosts that `recover` has moved the data disk away from, without their generation suffixes. The provider only
    stores them, for the program's next run."""
    registry_auths: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The registry credentials that the host uses to pull the services' images before the services stop for a disk
    move. Each entry contains `username`, `password` and `serveraddress`. Empty by default. Always a secret."""


class AttachedDisk(base.Resource):
    """Stores services' volumes on an Azure managed disk, and keeps this data disk attached to the specified host."""

    token = "swarm:index:AttachedDisk"
    secret_inputs = ["registry_auths"]

    added_at: pulumi.Output[Mapping[str, Any]]
    """The time at which an update added each volume. Older backups do not contain it."""

    def __init__(self, name: str, args: AttachedDiskArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class BackupScheduleArgs(TypedDict):
    """Arguments of `BackupSchedule`."""

    disk_id: pulumi.Input[str]
    """The disk's Azure resource id. A change replaces the resource."""
    schedule: pulumi.Input[str]
    """The backup schedule, as a cron expression in UTC."""
    keep_days: pulumi.Input[int]
    """The number of days to retain each backup."""


class BackupSchedule(base.Resource):
    """Schedules backups of a managed disk with Azure Disk Backup. Deleting this resource keeps the existing backups. It
    uses the same Azure login as azure-native."""

    token = "swarm:index:BackupSchedule"

    vault_id: pulumi.Output[str]
    """The Backup vault's Azure resource id."""
    since: pulumi.Output[str]
    """The time when the current schedule took effect, in ISO 8601 format."""
    lost_disk: pulumi.Output[bool]
    """Whether a refresh has found the disk deleted, and with it a role of the vault."""

    def __init__(self, name: str, args: BackupScheduleArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class SnapshotOnDeleteArgs(TypedDict):
    """Arguments of `SnapshotOnDelete`."""

    disk_id: pulumi.Input[str]
    """The disk's Azure resource id. A change replaces the resource."""
    volumes: pulumi.Input[Sequence[Any]]
    """The volumes that the disk has ever stored."""
    expendable: NotRequired[pulumi.Input[bool | None]]
    """Whether the disk may go without a snapshot. Default no."""
    trial: NotRequired[pulumi.Input[bool | None]]
    """Whether the snapshot is deleted at once, because it only shows that a later one can be taken. Default no."""


class SnapshotOnDelete(base.Resource):
    """Takes a snapshot of a managed disk when this resource is deleted, and fails the deletion if it cannot. The
    snapshot stays with the disk's backups. It uses the same Azure login as azure-native."""

    token = "swarm:index:SnapshotOnDelete"

    def __init__(self, name: str, args: SnapshotOnDeleteArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ContainerArgs(TypedDict):
    """Arguments of `Container`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    name: pulumi.Input[str]
    """The container's name. A change replaces the resource."""
    spec: pulumi.Input[Mapping[str, Any]]
    """The container's configuration, as the body of a Docker Engine API ContainerCreate request. Always a secret. A
    change replaces the resource."""
    ready_seconds: NotRequired[pulumi.Input[int | None]]
    """How many seconds to wait after the container starts, so that a load balancer has time to begin sending it
    requests. Default 0."""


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
    """The managers' host names. A new swarm is initialized on the first host."""
    nodes: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The `Role` and `Labels` of every node (Docker Engine API NodeSpec), keyed by host name. If set, an update that
    would separate a service from its volumes is rejected before any node changes."""
    mounts: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The wanted mounts, as a partial ServiceSpec for each service name. They are checked for data loss before any node
    or service changes, and `AttachedDisk` copies a path's files to its new volume."""
    moving_volumes: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The volumes that an `AttachedDisk` moves between hosts together with their services."""
    autolock: NotRequired[pulumi.Input[bool | None]]
    """Whether managers must be unlocked with a key after they restart. Default no."""
    task_history_limit: NotRequired[pulumi.Input[int | None]]
    """The number of old tasks to retain for each replica slot. Default 5."""
    certificate_hours: NotRequired[pulumi.Input[int | None]]
    """The validity period of node certificates, in hours (2160 hours is 90 days). Default 2160."""
    token_rotation: NotRequired[pulumi.Input[str | None]]
    """An arbitrary string. Change it to rotate the join tokens and the unlock key. Default empty."""
    default_address_pools: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The IPv4 ranges from which the swarm allocates its networks' subnets. Defaults to 10.0.0.0/8 for a new swarm.
    Cannot change after the swarm is initialized. If omitted, an adopted swarm keeps its current value."""
    subnet_size: NotRequired[pulumi.Input[int | None]]
    """The prefix length of the subnets allocated from `defaultAddressPools`, at most 29. Defaults to 24 for a new
    swarm. Cannot change after the swarm is initialized. If omitted, an adopted swarm keeps its current value."""
    data_path_port: NotRequired[pulumi.Input[int | None]]
    """The UDP port for overlay network traffic, from 1024 to 49151. Defaults to 4789 for a new swarm. Cannot change
    after the swarm is initialized. If omitted, an adopted swarm keeps its current value."""


class Swarm(base.Resource):
    """A Docker swarm. If one of the managers already belongs to a swarm, that swarm is adopted. Otherwise, a new swarm
    is initialized on the first manager."""

    token = "swarm:index:Swarm"
    secret_outputs = ["unlock_key"]

    swarm_id: pulumi.Output[str]
    """The swarm's id."""
    address_book: pulumi.Output[Sequence[Any]]
    """The host names of the desired managers, followed by the swarm's other managers."""
    unlock_key: pulumi.Output[str]
    """The key that unlocks managers after a restart, or empty if `autolock` is disabled."""

    def __init__(self, name: str, args: SwarmArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class SwarmNodeArgs(TypedDict):
    """Arguments of `SwarmNode`."""

    host: pulumi.Input[str]
    """The host's name. A change replaces the resource."""
    role: pulumi.Input[str]
    """The node's role: `worker` or `manager`. A change is applied in place."""
    labels: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The node's labels, if any."""
    availability: NotRequired[pulumi.Input[str | None]]
    """The node's availability: `active`, `pause` or `drain`. Default active."""
    drain_seconds: NotRequired[pulumi.Input[int | None]]
    """How many seconds a load balancer may continue sending requests to a host that is no longer ready. Use 0 if there
    is no load balancer. Default 0."""
    ready_seconds: NotRequired[pulumi.Input[int | None]]
    """How many seconds a host must be ready before a load balancer sends it requests. Use 0 if there is no load
    balancer. Default 0."""
    timeout_seconds: NotRequired[pulumi.Input[int | None]]
    """The timeout in seconds for each of the steps that a host takes to join or leave the swarm. The `custom_timeouts`
    resource option overrides it. Default 180."""


class SwarmNode(base.Resource):
    """A host's membership in the swarm. When this resource is deleted, the host leaves the swarm without dropping
    requests or breaking the managers' quorum."""

    token = "swarm:index:SwarmNode"

    node_id: pulumi.Output[str]
    """The node's id."""
    address: pulumi.Output[str]
    """The node's IP address in the subnet."""

    def __init__(self, name: str, args: SwarmNodeArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class NetworkArgs(TypedDict):
    """Arguments of `Network`."""

    name: pulumi.Input[str]
    """The network's name. A change replaces the resource."""
    spec: pulumi.Input[Mapping[str, Any]]
    """The network's configuration, as the body of a Docker Engine API NetworkCreate request without `Name`. A change
    replaces the resource."""
    external: NotRequired[pulumi.Input[bool | None]]
    """Whether to adopt an existing network with this name unchanged, regardless of who created it."""


class Network(base.Resource):
    """A swarm-scoped Docker network."""

    token = "swarm:index:Network"

    network_id: pulumi.Output[str]
    """The network's id."""
    object_name: pulumi.Output[str]
    """The network's name in the swarm. It ends with a hash if `name` was already in use."""
    replaced: pulumi.Output[Sequence[Any]]
    """The ids of the old networks that this network replaces, which Pulumi deletes later."""

    def __init__(self, name: str, args: NetworkArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ConfigArgs(TypedDict):
    """Arguments of `Config`."""

    name: pulumi.Input[str]
    """The base name, to which a hash of the content is appended. A change replaces the resource."""
    data: pulumi.Input[str]
    """The base64-encoded content. It is treated as sensitive, because any file may contain a password. Always a secret.
    A change replaces the resource."""
    labels: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The object's Docker labels, if any."""
    templating: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The driver that expands templates in the content, as a Docker Engine API Driver object. By default, templates are
    not expanded. A change replaces the resource."""


class Config(base.Resource):
    """A Docker swarm config. Its name includes a hash of the content, and is known during a preview."""

    token = "swarm:index:Config"
    secret_inputs = ["data"]

    config_id: pulumi.Output[str]
    """The config's id."""
    object_name: pulumi.Output[str]
    """The object's name in the swarm. It includes a hash of the content, unless an existing object was adopted under
    the base name."""

    def __init__(self, name: str, args: ConfigArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class SecretArgs(TypedDict):
    """Arguments of `Secret`."""

    name: pulumi.Input[str]
    """The base name, to which a hash of the content is appended. A change replaces the resource."""
    data: NotRequired[pulumi.Input[str | None]]
    """The base64-encoded content, or empty if `driver` provides the content. Default empty. Always a secret. A change
    replaces the resource."""
    labels: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The object's Docker labels, if any."""
    templating: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The driver that expands templates in the content, as a Docker Engine API Driver object. By default, templates are
    not expanded. A change replaces the resource."""
    driver: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """The secret driver that provides the content, as a Docker Engine API Driver object. By default, the swarm stores
    the content. A change replaces the resource."""


class Secret(base.Resource):
    """A Docker swarm secret. Its name includes a hash of the content. The name is known during a preview, and is not
    secret."""

    token = "swarm:index:Secret"
    secret_inputs = ["data"]

    secret_id: pulumi.Output[str]
    """The secret's id."""
    object_name: pulumi.Output[str]
    """The object's name in the swarm. It includes a hash of the content, unless an existing object was adopted under
    the base name."""

    def __init__(self, name: str, args: SecretArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)


class ServiceArgs(TypedDict):
    """Arguments of `Service`."""

    name: pulumi.Input[str]
    """The service's name. A change replaces the resource."""
    spec: pulumi.Input[Mapping[str, Any]]
    """The service's configuration, as a Docker Engine API ServiceSpec without `Name`. Changes are applied in place,
    except that switching the mode, such as from replicated to global, replaces the service."""
    registry_auth: NotRequired[pulumi.Input[Mapping[str, Any] | None]]
    """Optional registry credentials: `username`, `password` and `serveraddress`. New credentials alone do not restart
    tasks, with two exceptions: tasks that moved from a drained node restart, and a one-off job that runs on every host
    runs again. Always a secret."""
    recorded_image: NotRequired[pulumi.Input[str | None]]
    """The tag and digest that the service last ran. If `resolveImage` is `changed`, a recreated service gets this
    digest instead of the tag's current digest."""
    disk_id: NotRequired[pulumi.Input[str | None]]
    """The Azure resource id of the data disk that stores the service's volumes. The provider takes a snapshot of the
    disk, at most once per run, before an update restarts the tasks."""
    snapshot_disk_id: NotRequired[pulumi.Input[str | None]]
    """The Azure resource id of a data disk whose contents the service can change, for example through a database. The
    provider takes its snapshot before it creates the service or restarts the tasks. Changing this input does not cause
    an update."""
    shared_with: NotRequired[pulumi.Input[Sequence[Any] | None]]
    """The other services in the same application that intentionally share this service's host-local volumes or bind
    mounts. If set, the application's unlisted services that write to this data are stopped before this service first
    writes to it."""
    watch_seconds: NotRequired[pulumi.Input[int | None]]
    """For how many seconds each task of a new version is watched. If it crashes in that time, an update fails. Changing
    this input does not cause an update."""
    timeout_seconds: NotRequired[pulumi.Input[int | None]]
    """How many seconds the tasks may make no progress, in addition to the delays that the spec configures. If set, the
    `custom_timeouts` resource option limits the total wait instead. Default 600."""


class Service(base.Resource):
    """A Docker swarm service. Creating or updating it waits until the service has converged, which means that every
    task runs the desired spec."""

    token = "swarm:index:Service"
    secret_inputs = ["registry_auth"]

    service_id: pulumi.Output[str]
    """The service's id."""
    image: pulumi.Output[str]
    """The image in the live service's spec, including the digest if its tag was resolved. If an older state is missing
    this output, the next update or refresh adds it."""

    def __init__(self, name: str, args: ServiceArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(name, args, opts)
