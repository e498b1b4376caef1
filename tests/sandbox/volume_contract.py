"""Operations on volumes and the verbs of host_disk.sh, on a real host or one in memory.

test_attached_disk.py compares the answers. Both hosts have mounted the disk.
"""

import copy
import re
import shlex

import pytest

from azure_swarm.engine_api import disk
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk
from tests.doubles import memory_swarm, memory_volumes

_TIME = re.compile(r"\.\d{14}")
_SHARE = {"type": "nfs", "o": "addr=127.0.0.1", "device": ":/share"}
_NAMES = ["c-plain", "c-bound", "c-both", "c-disk", "c-share", "c-empty", "c-none"]


def _bind(folder):
    return {"type": "none", "o": "bind", "device": folder}


def _on_disk(volume):
    return _bind(f"{disk.FOLDER}/{volume}")


class RealHost:
    """A machine of the sandbox that has the image `tools`."""

    def __init__(self, machine, hosts):
        self.disk = HostDisk(SwarmClient(hosts, [machine.name]), machine.name)
        self._machine = machine

    def create(self, volume, options):
        flags = [f"--opt={key}={value}" for key, value in options.items()]
        self._machine.run(shlex.join(["docker", "volume", "create", *flags, volume]))

    def make_folder(self, path):
        self._machine.run(f"mkdir -p {path}")

    def write(self, volume, options):
        """Add a row in a container, and return how many it sees; None if it cannot start."""
        flags = "".join(f",volume-opt={key}={value}" for key, value in options.items())
        said = self._machine.run(
            f"docker run --rm --network none --mount source={volume},target=/data{flags} "
            "tools /busybox sh -c 'echo row >>/data/rows; /busybox wc -l </data/rows' "
            "2>/dev/null || true"
        )
        return int(said) if said.strip() else None

    def start(self, name, volume):
        self._machine.run(
            f"docker run -d --name {name} --network none -v {volume}:/data "
            "tools /busybox sleep 600"
        )

    def stop(self, name):
        self._machine.run(f"docker stop --time 0 {name}")

    def remove(self, name):
        self._machine.run(f"docker rm --force {name}")


class MemoryHost:
    """A machine in memory."""

    def __init__(self):
        machines = memory_swarm.Machines("host")
        machines.volumes.mounted_on = "host"
        self.disk = HostDisk(SwarmClient(machines, ["host"]), "host")
        self._volumes = machines.volumes
        self._files = machines.all["host"].files

    def create(self, volume, options):
        self._files.volumes[volume] = memory_volumes.Volume(options=options)

    def make_folder(self, path):
        if path.startswith(disk.FOLDER):
            self._volumes.disk[path.rpartition("/")[2]] = memory_volumes.Folder()

    def write(self, volume, options):
        try:
            return len(self._volumes.put_on_host("host", volume, options=options))
        except memory_volumes.NotMounted:
            return None

    def start(self, name, volume):
        self._volumes.start_by_hand("host", name, volume)

    def stop(self, name):
        self._files.containers[name].runs = False

    def remove(self, name):
        del self._files.containers[name]


async def play(host):
    """Return the answers of a host by what was asked, without the times in names."""
    seen = {}

    host.write("c-plain", {})
    seen["later options are ignored"] = host.write("c-plain", _on_disk("c-plain"))
    host.make_folder("/srv/c-bound")
    host.write("c-bound", _bind("/srv/c-bound"))
    seen["first options are kept"] = host.write("c-bound", {})
    seen["a folder that the disk lacks"] = host.write("c-disk", _on_disk("c-disk"))
    host.make_folder(f"{disk.FOLDER}/c-disk")
    seen["a folder of the disk"] = host.write("c-disk", {})
    host.make_folder(f"{disk.FOLDER}/c-both")
    host.write("c-other-name", _on_disk("c-both"))
    for _ in range(3):
        host.write("c-both", {})
    host.create("c-share", _SHARE)
    host.create("c-empty", {})
    seen["list"] = sorted(await host.disk.list_places(_NAMES))
    seen["measure"] = 0 < await host.disk.measure(["c-plain", "c-bound"]) < 100
    seen["free"] = await host.disk.find_free() > 100

    host.start("c-one", "c-plain")
    host.start("c-two", "c-disk")
    seen["users"] = [name for name in await host.disk.list_users() if "c-" in name]
    seen["users of volumes"] = sorted(await host.disk.list_users(_NAMES))
    host.stop("c-one")
    host.stop("c-two")
    seen["stopped users"] = await host.disk.list_users(_NAMES)
    seen["local users"] = await host.disk.list_local_users(_NAMES)
    host.remove("c-one")
    host.remove("c-two")

    replaced = await host.disk.take(_NAMES)
    seen["take"] = _TIME.sub(".TIME", str(replaced))
    seen["list after take"] = sorted(await host.disk.list_places(_NAMES))
    for name in set(_NAMES) - {"c-share"}:
        seen[f"rows of {name}"] = host.write(name, _on_disk(name))
    seen["rows that the disk had"] = host.write("c-old", _on_disk(replaced["c-both"]))

    host.write("c-aside", {})
    host.write("c-tied", _bind("/srv/c-bound"))
    kept = await host.disk.set_aside(["c-aside", "c-tied", "c-disk", "c-share", "c-no"])
    seen["set-aside"] = _TIME.sub(".TIME", str(kept))
    seen["rows that were set aside"] = host.write(kept["c-aside"], {})
    seen["rows under the free name"] = host.write("c-aside", {})

    await host.disk.unlink(["c-disk", "c-aside", "c-no"])
    seen["rows after unlink"] = host.write("c-disk", {})
    seen["list after unlink"] = sorted(
        await host.disk.list_places(["c-disk", "c-aside"])
    )

    host.start("c-three", "c-aside")
    try:
        await host.disk.set_aside(["c-aside"])
    except kit.ResourceError as error:
        seen["set-aside of a volume in use"] = "volume is in use" in str(error)

    earlier = copy.copy(host.disk)
    await earlier.begin_restore()
    await host.disk.begin_restore()
    await host.disk.wait_until_idle()
    seen["an earlier restore waits"] = await _read_refusal(earlier.wait_until_idle())
    seen["an earlier restore copies"] = await _read_refusal(earlier.fetch("c-disk"))
    seen["an earlier restore swaps"] = await _read_refusal(earlier.swap("c-disk"))
    seen["swap of a volume in use"] = await _read_refusal(host.disk.swap("c-aside"))
    host.remove("c-three")

    seen["no kept folder"] = await _read_refusal(host.disk.fetch_kept("c-back", "c-no"))
    await host.disk.fetch_kept("c-back", replaced["c-both"])
    await host.disk.swap("c-back")
    seen["rows of a kept folder"] = host.write("c-back", _on_disk("c-back"))
    return seen


async def _read_refusal(step):
    with pytest.raises(kit.ResourceError) as refused:
        await step
    return str(refused.value).rpartition("failed: ")[2].strip()
