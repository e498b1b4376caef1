"""The disk on the host that has it: formats it, mounts it and copies volumes to it."""

import shlex
from collections.abc import Iterable

from azure_swarm.engine_api import disk
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_UNIT = "azure-swarm-volumes.service"
_SECONDS = 300
_DEVICE_SECONDS = 240
COPY_LUN = 1
"""Where a host gets a second disk, to restore volumes from it."""
_COPY = "/run/azure-swarm-backup"
# A copy may take hours.
_COPY_SECONDS = 12 * 3_600
# $1 is the verb, and `$v` is one volume at a time. A volume without options is in a
# folder of Docker's own. Python joins a line that ends in one backslash with the next.
_SCRIPT = f"""\
folder={disk.FOLDER} unit={_UNIT} verb=$1
shift
read_fact() {{ docker volume inspect --format "$2" "$1" 2>/dev/null; }}
is_local() {{ [ "$(read_fact "$1" '{{{{.Driver}}}}{{{{len .Options}}}}')" = local0 ]; }}
find_data() {{ read_fact "$1" '{{{{.Mountpoint}}}}'; }}
has_data() {{ is_local "$1" && [ -n "$(ls -A "$(find_data "$1")")" ]; }}
is_small() {{ # True if the file system leaves more than 16 MiB of a device unused.
    used=$(dumpe2fs -h "$1" 2>/dev/null | awk '/^Block (count|size):/\
 {{ size = size ? size * $3 : $3 }}
        END {{ printf "%.0f", size }}')
    [ $(($(blockdev --getsize64 "$1") - used)) -gt 16777216 ]
}}
require_disk() {{ mountpoint -q "$folder" ||\
 {{ echo "The disk is not mounted at $folder." >&2; exit 1; }}; }}
await_device() {{ # LUN. It appears some seconds after Azure has attached the disk.
    end=$(($(date +%s) + {_DEVICE_SECONDS}))
    while [ "$(date +%s)" -lt "$end" ]; do
        for device in "/dev/disk/azure/data/by-lun/$1" "/dev/disk/azure/scsi1/lun$1"; do
            if [ -b "$device" ]; then return; fi
        done
        sleep 1
    done
    echo 'The disk does not appear as a device.' >&2
    return 1
}}
copy() {{ # FOLDER VOLUME. Copies the folder beside the volume, whole or not at all.
    rm -rf "$folder/.$2"
    if ! cp -a "$1" "$folder/.$2" 2>/run/azure-swarm-copy.log; then
        rm -rf "$folder/.$2"
        echo "Volume '$2' is not copied; if the disk is full, raise storageDiskGib." >&2
        head -n 3 /run/azure-swarm-copy.log >&2
        exit 1
    fi
    sync -f "$folder"
}}
# A step ends even if its caller is gone. The last run may still be copying.
trap '' HUP
exec 9>/run/lock/azure-swarm-volumes
flock 9
case $verb in
# Prints the volumes with data, each with its size in KiB.
list)
    for v; do
        if has_data "$v"; then echo "$v $(du -sk "$(find_data "$v")" | cut -f1)"; fi
    done
    ;;
mount)
    await_device 0
    if ! command -v mkfs.ext4 >/dev/null; then
        apt-get -q -o Acquire::Retries=5 -o DPkg::Lock::Timeout=300 update
        DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 install e2fsprogs
    fi >/dev/null
    # 2: it found nothing at all.
    blkid -p "$device" >/dev/null || {{ [ $? = 2 ] && mkfs.ext4 -q "$device"; }}
    # A SCSI disk tells its new size only when it is asked.
    rescan=/sys/class/block/$(basename "$(readlink -f "$device")")/device/rescan
    if [ -w "$rescan" ]; then echo 1 >"$rescan"; fi
    # Some kernels let no one grow a file system that is mounted. Then this prints a word.
    if is_small "$device"; then
        if mountpoint -q "$folder"; then resize2fs "$device" >/dev/null 2>&1 || echo small; exit; fi
        e2fsck -fp "$device" >/dev/null || [ $? = 1 ]
        resize2fs "$device" >/dev/null 2>&1
    fi
    mkdir -p "$folder"
    cat >"/etc/systemd/system/$unit" <<UNIT
[Unit]
Description=The disk with the volumes
[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStartSec=infinity
ExecStart=/bin/sh -c 'until mountpoint -q $folder || mount -t ext4 $device $folder;\
 do sleep 1; done'
[Install]
WantedBy=multi-user.target
UNIT
    systemctl daemon-reload
    systemctl enable --quiet "$unit"
    systemctl restart "$unit"
    ;;
# Prints the volumes that are not copied since the disk has them,\
 each with the name of the host's old one.
take)
    require_disk
    for v; do
        if is_local "$v"; then
            data=$(find_data "$v")
            docker ps -aq --filter "volume=$v" --filter label=com.docker.swarm.task |\
 xargs -r docker rm >/dev/null
            if has_data "$v"; then
                kept=$v.$(date +%Y%m%d%H%M%S)
                if [ -n "$(ls -A "$folder/$v" 2>/dev/null)" ]; then
                    echo "$v $kept"
                else
                    copy "$data" "$v"
                    mv -T "$folder/.$v" "$folder/$v"
                    sync -f "$folder"
                fi
                # The old files stay on the host, in a volume of another name.
                docker volume create "$kept" >/dev/null
                rmdir "$(find_data "$kept")"
                mv "$data" "$(find_data "$kept")"
            fi
            # Docker ignores the options of a volume that exists.
            docker volume rm "$v" >/dev/null
        fi
        mkdir -p "$folder/$v"
    done
    ;;
# Copies a volume from a disk at LUN {COPY_LUN}, beside the present one.
fetch)
    require_disk
    await_device {COPY_LUN}
    mkdir -p {_COPY}
    trap 'umount {_COPY}' EXIT
    mount -t ext4 "$device" {_COPY}
    if [ ! -d "{_COPY}/$1" ]; then echo "The backup has no volume '$1'." >&2; exit 1; fi
    copy "{_COPY}/$1" "$1"
    ;;
# Does nothing but wait for the lock: an interrupted `fetch` may still run.
wait) ;;
# Puts that copy in the place of the volume.\
 If there is one, it stays under another name, which this prints.
swap)
    if [ -e "$folder/$1" ]; then
        kept=$1.$(date +%Y%m%d%H%M%S)
        mv -T "$folder/$1" "$folder/$kept"
        echo "$kept"
    fi
    mv -T "$folder/.$1" "$folder/$1"
    sync -f "$folder"
    ;;
# Prints the running containers that use the disk.
users)
    docker volume ls -q | xargs -r docker volume inspect\
 --format '{{{{.Name}}}} {{{{index .Options "device"}}}}' \\
        2>/dev/null | while read -r v device; do
        case $device in "$folder"/*) docker ps --filter "volume=$v"\
 --format '{{{{.Names}}}}' ;; esac
    done
    ;;
# Prints the containers that have volumes of the host.\
 Docker removes no volume that a stopped one has, either.
local-users)
    for v; do
        if is_local "$v"; then docker ps -a --filter "volume=$v" --format '{{{{.Names}}}}'; fi
    done
    ;;
release)
    systemctl disable --now --quiet "$unit" 2>/dev/null || true
    # While a container sees the host's folders, `umount` writes nothing to the disk.
    if mountpoint -q "$folder"; then sync -f "$folder" && umount "$folder"; fi
    ;;
esac
"""


class HostDisk:
    """The disk while it is attached to a host."""

    def __init__(self, client: SwarmClient, host: str) -> None:
        self._client = client
        self._host = host

    async def _run(
        self,
        verb: str,
        volumes: Iterable[str] = (),
        seconds: float = _SECONDS,
    ) -> str:
        command = shlex.join(["sudo", "sh", "-euc", _SCRIPT, "volumes", verb, *volumes])
        return await self._client.hosts.run(self._host, command, seconds=seconds)

    async def list_local(self, volumes: Iterable[str]) -> dict[str, int]:
        """Return the size in KiB of each volume with data on the host's own disk."""
        lines = (await self._run("list", volumes)).splitlines()
        return {name: int(size) for name, size in map(str.split, lines)}

    async def mount(self) -> bool:
        """Mount the disk now and at every boot. Format it if there is nothing on it.

        Return False if the disk has grown, but its file system cannot while mounted.
        """
        return await self._run("mount") == ""

    async def take(self, volumes: Iterable[str]) -> dict[str, str]:
        """Copy volumes of the host to the disk, and make folders for the others.

        Return the volumes that the disk had already, each with the name under which the
        host keeps its own files.
        """
        lines = (await self._run("take", volumes, _COPY_SECONDS)).splitlines()
        return dict(map(str.split, lines))

    async def fetch(self, volume: str) -> None:
        """Copy a volume from the second disk of the host, beside the present one."""
        await self._run("fetch", [volume], _COPY_SECONDS)

    async def wait_until_idle(self) -> None:
        """Wait for the end of a step that an interrupted run began."""
        await self._run("wait", seconds=_COPY_SECONDS)

    async def swap(self, volume: str) -> str:
        """Put the copy that `fetch` made in the place of the volume.

        Return the new name of the old volume; empty if there was none.
        """
        return (await self._run("swap", [volume])).strip()

    async def list_users(self) -> list[str]:
        """List the containers that use the disk."""
        return (await self._run("users")).split()

    async def list_local_users(self, volumes: Iterable[str]) -> list[str]:
        """List all containers, also stopped ones, that use these local volumes."""
        return (await self._run("local-users", volumes)).split()

    async def release(self) -> None:
        """Unmount the disk. No container may use it."""
        await self._run("release")
