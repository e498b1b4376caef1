"""The swarm provider's entry point, configuration schema and list of resource types."""

import functools
import sys
from typing import TYPE_CHECKING

import azure_swarm
from azure_swarm import ssh
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain, provider, server
from azure_swarm.providers.swarm import options
from azure_swarm.providers.swarm.services import (
    hostnames,
    images,
    interruptions,
    live_routes,
    passwords,
)
from azure_swarm.providers.swarm.transport import image_configs, resource_manager
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import (
    anchor,
    attached_disk,
    backup_schedule,
    certificate,
    container,
    content,
    fixed_output,
    group_share,
    host_operators,
    host_ready,
    host_software,
    host_text,
    image_copy,
    keys,
    machine_settings,
    network,
    nodes,
    registry_password,
    service,
    snapshot_on_delete,
    swarm,
)
from azure_swarm.providers.swarm.volumes import managed_disk, snapshots

if TYPE_CHECKING:
    from azure_swarm.providers.swarm.transport import forwards, ssh_hosts

CONFIG = {
    "jumpHost": kit.Property(
        "string",
        "The jump host's IP address or hostname. If omitted, no jump host is used.",
    ),
    "jumpPort": kit.Property("integer", "The jump host's SSH port.", default=ssh.PORT),
    "jumpName": kit.Property(
        "string",
        "The principal expected in the jump host's SSH certificate. Defaults to `jumpHost`.",
    ),
    "proxyCommand": kit.Property(
        "string",
        "An SSH proxy command, which connects its stdin and stdout to a host's SSH port. %h "
        "and %p are replaced with the host's name and port.",
    ),
    "addresses": kit.Property(
        "object",
        "The hosts' private IP addresses, keyed by host name. Unlisted hosts are reached by "
        "name. With `proxyCommand`, all hosts are reached by name.",
    ),
    "user": kit.Property(
        "string",
        "The SSH user on the jump host and the other hosts. On the other hosts, the user must "
        "be in the `docker` group and have permission to use sudo.",
        required=True,
    ),
    "operatorPrivateKey": kit.Property(
        "string",
        "The operator's SSH private key, in OpenSSH format.",
        secret=True,
        required=True,
    ),
    "caPublicKey": kit.Property(
        "string",
        "The SSH CA's public key. Only host certificates signed by this CA are trusted.",
        required=True,
    ),
    "managers": kit.Property(
        "array",
        "The host names of the desired managers, with the bootstrap manager first.",
        required=True,
    ),
    **options.PROPERTIES,
    "forwards": kit.Property(
        "object",
        "Port forwards that stay open while a Pulumi command runs. Maps each local endpoint "
        "(ip:port) to a port on a host (host:port). Empty by default.",
    ),
}
_REQUIRED = [key for key, prop in CONFIG.items() if prop.required]


class Connections:
    """The provider's SSH connections and port forwards, which close when the plugin exits."""

    def __init__(self, source: SwarmClientSource) -> None:
        self._source = source
        self._hosts: ssh_hosts.SshHosts | None = None
        self._forwards: forwards.Forwards | None = None

    def configure(self, config: Plain) -> None:
        """Create the swarm client and the port forwards from the provider's configuration.

        Does nothing if the configuration is incomplete: Pulumi's default provider instance
        has no configuration, and a first preview has unknown values.
        """
        if kit.contains_unknown(config):
            return
        if any(key not in config for key in _REQUIRED):
            return

        # Imported here because asyncssh takes a third of the plugin's startup time, and the
        # default provider instance never connects.
        from azure_swarm.providers.swarm.transport import forwards, ssh_hosts

        self._hosts = ssh_hosts.SshHosts(ssh.read_access(config))
        client = SwarmClient(self._hosts, config["managers"], options.read(config))
        self._source.set(client)
        self._forwards = forwards.Forwards(self._hosts, config.get("forwards") or {})

    def remember(self, config: Plain) -> None:
        """Add the host IP addresses from another provider configuration to the known hosts.

        Those hosts may still be members of the swarm.
        """
        if self._hosts is not None:
            self._hosts.add_addresses(config.get("addresses") or {})

    async def close(self) -> None:
        """Close the connections."""
        if self._forwards is not None:
            self._forwards.close()
        if self._hosts is not None:
            await self._hosts.close()


def keep_addresses(present: Plain, wanted: Plain) -> Plain:
    """Return the desired provider configuration, plus the IP addresses of removed hosts.

    Removed hosts still have to leave the swarm, which may not happen until the next run.
    Their IP addresses are kept until they are assigned to other hosts. In a preview, the IP
    address of a changing network interface is unknown, so the current value is kept.
    """
    named = wanted.get("addresses") or {}
    if not isinstance(named, dict):
        return wanted

    taken = {address for address in named.values() if address is not kit.UNKNOWN}
    known = present.get("addresses") or {}
    kept = {host: address for host, address in known.items() if address not in taken}
    new = {
        host: address
        for host, address in named.items()
        if address is not kit.UNKNOWN or host not in kept
    }
    addresses = kept | new
    return {**wanted, "addresses": addresses} if addresses else wanted


def make_plugin(source: SwarmClientSource | None = None) -> provider.Plugin:
    """Return the definition of the swarm provider, with all its resource types."""
    source = source or SwarmClientSource()
    connections = Connections(source)
    azure = resource_manager.ResourceManager()
    precaution = snapshots.Precaution(azure, is_strict=True)
    services = service.Service(source, precaution)
    find_kept_image = functools.partial(interruptions.find_kept_image, source)
    find_hostname = functools.partial(hostnames.find_hostname, source)
    inspect_image = functools.partial(images.Images().look_up, source)
    check_disk = functools.partial(managed_disk.check_data_disk, azure)
    return provider.Plugin(
        name="swarm",
        version=azure_swarm.__version__,
        types=[
            keys.SshAuthority(),
            keys.HostIdentity(),
            keys.RandomToken(),
            anchor.Anchor(),
            fixed_output.FixedOutput(),
            group_share.GroupShare(azure),
            registry_password.RegistryPassword(),
            image_copy.ImageCopy(),
            certificate.ServerCertificate(),
            machine_settings.MachineSettings(azure),
            host_ready.HostReady(source),
            host_software.HostSoftware(source),
            host_text.HostText(source),
            host_operators.HostOperators(source),
            attached_disk.AttachedDisk(source, azure, precaution),
            backup_schedule.BackupSchedule(azure),
            snapshot_on_delete.SnapshotOnDelete(azure),
            container.Container(source),
            swarm.Swarm(source),
            nodes.SwarmNode(source),
            network.Network(source),
            content.Config(source),
            content.Secret(source),
            services,
        ],
        config=CONFIG,
        configure=connections.configure,
        complete=keep_addresses,
        remember=connections.remember,
        invoke={
            "swarm:index:checkDataDisk": check_disk,
            "swarm:index:checkPasswords": functools.partial(passwords.answer, source),
            "swarm:index:findHostname": find_hostname,
            "swarm:index:findKeptImage": find_kept_image,
            "swarm:index:inspectImage": inspect_image,
            "swarm:index:listImagePaths": image_configs.list_paths,
            "swarm:index:readRoutes": functools.partial(live_routes.read, source),
            "swarm:index:startPulls": services.start_pulls,
            "swarm:index:writeRoutes": functools.partial(live_routes.write, source),
        },
        close=connections.close,
        adopts=True,
    )


if __name__ == "__main__":
    server.serve(make_plugin(), sys.argv[1:])
