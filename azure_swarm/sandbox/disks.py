"""The shell scripts for managed disks; pure.

A disk is a file that all machines see, and a loop device in the machine that has it.
"""

from collections.abc import Mapping

SHARED = "/var/lib/sandbox/mesh"
"""Where the volume is that all machines of a sandbox share."""
FOLDER = f"{SHARED}/.disks"
"""Hidden, since the routing mesh of a machine reads everything else there."""
DEVICES = ("b 7:* rwm", "c 10:237 rwm")
"""Docker's rules for a container that uses loop devices."""
ATTACH = "\nattach "
"""Only the script of a machine with disks contains this."""
_LINKS = "/dev/disk/azure/data/by-lun"
# All machines share this computer's loop devices. A device reports the path that its
# file had when it was attached. A machine may run its script twice at once, when that
# changes during its boot, so the other run may have made a device meanwhile.
_LIST = """\
list_devices() { # FILE [END]: END is $ to leave out devices whose file has been deleted.
    for used in /sys/block/loop*/loop/backing_file; do
        if grep -q "/$1.img${2-}" "$used" 2>/dev/null; then
            device=${used#/sys/block/} device=/dev/${device%/loop/*}
            [ -b "$device" ] || mknod "$device" b 7 "${device#/dev/loop}" || [ -b "$device" ]
            echo "$device"
        fi
    done
}
"""
_ATTACH = f"""\
attach() {{ # LUN FILE GIB
    # systemd does this on a virtual machine, but not in a container. Without it a unit
    # with its own view of the mounts would keep the disk after `umount`.
    mount --make-rshared /
    truncate -s "$3G" "{FOLDER}/$2.img"
    while device=$(list_devices "$2" '$') && [ -z "$device" ]; do
        # Another machine may take the same one.
        free=$(losetup -f) free=${{free%% *}}
        [ -b "$free" ] || mknod "$free" b 7 "${{free#/dev/loop}}" || [ -b "$free" ]
        losetup "$free" "{FOLDER}/$2.img" || true
    done
    losetup -c "$device"
    ln -sfn "$device" {_LINKS}/$1
}}
[ -e /dev/loop-control ] || mknod /dev/loop-control c 10 237 || [ -e /dev/loop-control ]
"""


def render_attachments(disks: Mapping[int, tuple[str, int]]) -> str:
    """Return the script that gives a machine these disks, and no others.

    `disks` has the file and its size in GiB, by LUN. Azure would take a disk away while
    it is mounted. Here that fails, since data could be lost.

    A file keeps its loop device until it is deleted. Linux would free a device that is
    in use only later, when another machine has it.
    """
    links = " ".join(f"{_LINKS}/{lun}" for lun in disks)
    lines = [
        _LIST + _ATTACH,
        f"mkdir -p {FOLDER} {_LINKS}",
        f"for link in {_LINKS}/*; do",
        f'    case " {links} " in *" $link "*) continue ;; esac',
        '    [ -L "$link" ] || continue',
        '    device=$(readlink "$link")',
        '    if grep -q "^$device " /proc/mounts; then echo "$link is mounted"; exit 1; fi',
        '    rm "$link"',
        "done",
    ]
    for lun, (file, gib) in disks.items():
        lines.append(f"{ATTACH.lstrip()}{lun} {file} {gib}")
    return "\n".join(lines) + "\n"


def render_copy(source: str, target: str) -> str:
    """Return the script that copies a disk's file.

    It runs in the machine that has the disk, or in a helper.
    """
    return f"""\
{_LIST}
device=$(list_devices '{source}' '$' | head -n 1)
folder=$(findmnt -rn -o TARGET -S "$device" | head -n 1)
if [ -n "$folder" ]; then
    trap 'fsfreeze --unfreeze "$folder"' EXIT
    fsfreeze --freeze "$folder"
fi
mkdir -p {FOLDER}
[ ! -e "{FOLDER}/{source}.img" ] || \
cp --sparse=always "{FOLDER}/{source}.img" "{FOLDER}/{target}.img"
"""


def render_release(prefix: str) -> str:
    """Return the script that frees the devices of the sandbox with this prefix.

    A device that is still mounted goes with its machine. The prefix of another sandbox
    may begin with this one.
    """
    return f"{_LIST}list_devices '{prefix}-[0-9a-f]*' | xargs -r losetup -d\n"


def render_removal(file: str) -> str:
    """Return the script that deletes a disk's file."""
    return (
        f"{_LIST}list_devices '{file}' | xargs -r losetup -d\n"
        f"rm -f {FOLDER}/{file}.img\n"
    )
