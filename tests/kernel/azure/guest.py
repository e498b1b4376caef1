"""A host in QEMU that boots as a VM on Azure does, but from cloud-init's NoCloud datasource.

Its network is restricted to a forwarded SSH port and the proxy in mirror.py.
"""

import asyncio
import gzip
import json
import os
import pathlib
import re
import shlex
import socket
import subprocess
import sys

import asyncssh
import yaml

from azure_swarm import ssh
from azure_swarm.providers.swarm.transport import ssh_hosts, swarm_client, waiting
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from tests.doubles import host_keys
from tests.waiting import wait_for

HERE = pathlib.Path(__file__).parent
# An emulated machine is ten times slower, and may share its cores with other tests.
SECONDS = 2_400
ADDRESS = "10.0.2.15"
NAME_SERVER = "10.0.2.53"
DISK_GIB = 1
_PROXY = "10.0.2.80:3128"
# The firewall script needs a default route, although no packet gets past the gateway.
_NETWORK = {
    "version": 2,
    "ethernets": {
        "eth0": {
            "addresses": [f"{ADDRESS}/24"],
            "routes": [{"to": "0.0.0.0/0", "via": "10.0.2.2"}],
            "nameservers": {"addresses": [NAME_SERVER]},
        }
    },
}
_KERNEL_ARGUMENTS = (
    "root=/dev/nvme0n1 rw console=ttyS0 loglevel=4 systemd.show_status=1 "
    "net.ifnames=0 mitigations=off"
)


def choose_accelerator():
    """Some virtual machines have KVM without the processor's support, which boots nothing."""
    flags = pathlib.Path("/proc/cpuinfo").read_text()
    has_kvm = os.access("/dev/kvm", os.W_OK) and re.search(r"\b(vmx|svm)\b", flags)
    return "kvm" if has_kvm else "tcg,thread=multi"


class Guest:
    """The host, with its disks, its console and the operator's key in `folder`."""

    def __init__(self, name, folder):
        self.name = name
        self.folder = folder
        self.process = None
        provided = subprocess.check_output([HERE / "provide"], text=True)
        self._image = pathlib.Path(provided.strip())
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self._port = probe.getsockname()[1]

    def create(self, user_data):
        """Write the disks, and the compressed user-data with working SSH keys."""
        authority = asyncssh.generate_private_key("ssh-ed25519")
        authority.write_private_key(self.folder / "key")
        keys = host_keys.make_keys(self.name, authority)
        document = yaml.safe_load(gzip.decompress(user_data))
        document["ssh_keys"] = {
            "ed25519_private": keys.private,
            "ed25519_public": keys.public,
            "ed25519_certificate": keys.certificate,
        }
        meta_data = {
            "instance-id": self.name,
            "local-hostname": self.name,
            "public-keys": [keys.operator],
        }
        seed = self.folder / "seed"
        seed.mkdir()
        text = f"#cloud-config\n{yaml.safe_dump(document)}"
        (seed / "user-data").write_bytes(gzip.compress(text.encode()))
        (seed / "meta-data").write_text(json.dumps(meta_data))
        (seed / "network-config").write_text(json.dumps(_NETWORK))

        create = ["qemu-img", "create", "-q", "-f", "qcow2"]
        backing = ["-b", self._image / "disk", "-F", "raw"]
        subprocess.run([*create, *backing, self.folder / "root"], check=True)
        subprocess.run([*create, self.folder / "data", f"{DISK_GIB}G"], check=True)

    def start(self):
        """Power the host on, without its data disk. QEMU exits if the host restarts."""
        proxy = f"{sys.executable} -I {HERE / 'mirror.py'} {self._image / 'mirrors'}"
        network = (
            "user,model=virtio,restrict=on,ipv6=off,"
            f"hostfwd=tcp:127.0.0.1:{self._port}-:22,guestfwd=tcp:{_PROXY}-cmd:{proxy}"
        )
        command = f"""
            setpriv --pdeathsig KILL qemu-system-x86_64 -accel {choose_accelerator()}
            -cpu Nehalem -smp 2 -m 4096 -nodefaults -display none -no-reboot
            -serial file:console -qmp stdio -nic '{network}' -device virtio-rng-pci
            -kernel '{self._image}/vmlinuz' -append '{_KERNEL_ARGUMENTS}'
            -drive file=root,if=none,id=root -device nvme,serial=root,drive=root
            -drive file.driver=vvfat,file.dir=seed,file.label=cidata,format=raw,read-only=on,if=virtio
            -drive file=data,if=none,id=data -device virtio-scsi-pci
        """
        (self.folder / "console").write_text("")
        self.process = subprocess.Popen(
            shlex.split(command),
            cwd=self.folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self._tell_qemu("qmp_capabilities")

    def cut_power(self):
        """Kill QEMU, so that the host loses whatever it has not written to its disks."""
        self.process.kill()
        self.process.communicate()

    def attach_disk(self):
        """Hot-plug the data disk at LUN 0, with the vendor and model that Azure's disks have."""
        self._tell_qemu(
            "device_add",
            driver="scsi-hd",
            drive="data",
            vendor="Msft",
            product="Virtual_Disk",
        )

    def _tell_qemu(self, command, **arguments):
        request = json.dumps({"execute": command, "arguments": arguments})
        print(request, file=self.process.stdin, flush=True)
        answer = {}
        while "return" not in answer:
            answer = json.loads(self.process.stdout.readline())
            assert "error" not in answer, answer

    def wait_for_console(self, pattern):
        """Wait for a line of the console. Polling over SSH would slow the host down."""

        def has_line():
            text = (self.folder / "console").read_text(errors="replace")
            assert self.process.poll() is None, text[-2_000:]
            return re.search(pattern, text)

        wait_for(has_line, SECONDS, f"{self.folder}/console shows {pattern}")

    def connect(self, operation):
        """Log in as the provider does, and return the result of `operation(client)`."""
        authority = asyncssh.read_private_key(self.folder / "key")
        access = ssh.SshAccess(
            ca_public_key=authority.export_public_key().decode().strip(),
            operator_private_key=authority.export_private_key().decode(),
            addresses={self.name: "127.0.0.1"},
        )
        hosts = ssh_hosts.SshHosts(access, port=self._port)

        async def log_in(waiter):
            try:
                return await hosts.run(self.name, "true")
            except HostUnreachable as error:
                waiter.last_seen = str(error)
                return None

        async def run():
            try:
                await waiting.wait_for("a login", log_in, seconds=SECONDS)
                return await operation(swarm_client.SwarmClient(hosts, [self.name]))
            finally:
                await hosts.close()

        return asyncio.run(run())

    def run(self, script, stdin=None):
        """Run a script as root and return its output. The script must succeed."""
        command = shlex.join(["sudo", "sh", "-euc", script])
        output = self.connect(
            lambda client: client.hosts.run(
                self.name, command, seconds=SECONDS, stdin=stdin
            )
        )
        return output.strip()
