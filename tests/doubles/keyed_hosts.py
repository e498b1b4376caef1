"""A jump host and a host as OpenSSH servers on this machine, and the state that knows them.

They run the real script, each on a folder that stands for its /etc/ssh.
"""

import contextlib
import getpass
import json
import pathlib
import subprocess

from azure_swarm import ssh
from azure_swarm.operate.access import openssh
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.transport import ssh_hosts
from azure_swarm.providers.swarm.types import keys
from tests import ports
from tests.doubles import fake_pulumi, ssh_server, virtual_time

JUMP = "net-jump-aaaaaa"
HOST = "manager-0-bbbbbb"
_ADDRESSES = {JUMP: "127.0.0.1", HOST: "127.0.0.2"}
_CONFIG = """\
Include {folder}/sshd_config.d/*.conf
ListenAddress {address}:{port}
HostKey {folder}/ssh_host_ed25519_key
HostCertificate {folder}/ssh_host_ed25519_key-cert.pub
AuthorizedKeysFile {folder}/authorized_keys
ForceCommand {folder}/bin/enter
PidFile {folder}/pid
StrictModes no
UsePAM no
SetEnv HOME={folder}
PasswordAuthentication no
KexAlgorithms curve25519-sha256
MaxAuthTries 3
LogLevel VERBOSE
"""
_PROGRAMS = {
    "enter": """\
PATH={folder}/bin:$PATH
exec sh -c "$(printf %s "$SSH_ORIGINAL_COMMAND" | sed s,/etc/ssh,{folder},g)"
""",
    "sudo": 'SUDO_USER=$USER exec "$@"',
    "sshd": 'exec {sshd} -f {folder}/config "$@"',
    # It returns when sshd listens again, so that no test has to try twice.
    "systemctl": """\
[ "$1" = reload ] || exit 0
starts() {{ grep -c 'Server listening' {folder}/log; }}
before=$(starts)
kill -HUP "$(cat {folder}/pid)"
while [ "$(starts)" = "$before" ]; do sleep 0.01; done
""",
}


class Killed(BaseException):
    """The command has ended at this line."""


class KeyedHosts:
    """The servers, and a stack. `steps` is how many changes succeed before `Killed`."""

    def __init__(self, folder):
        self.folder = folder
        self.port = ports.reserve()
        self.authority = keys.create_authority("test")
        self.steps = None
        self.silent = set()
        self._identities = {}
        for name in _ADDRESSES:
            signer = self.authority["caPrivateKey"]
            inputs = {"name": name, "principals": [name], "caPrivateKey": signer}
            self._identities[name] = inputs | keys.create_identity(inputs)
        self.pulumi = _Pulumi(self._make_export())
        self.pulumi.step = self._step

    @contextlib.contextmanager
    def serve(self):
        """Run the servers."""
        if getpass.getuser() == "root":
            pathlib.Path("/run/sshd").mkdir(exist_ok=True)
        with contextlib.ExitStack() as running:
            for name in _ADDRESSES:
                process = self._start(name)
                running.callback(process.wait)
                running.callback(process.terminate)
                ssh_server._await_listening(self.folder / name / "log", process)
            yield self

    def _start(self, name):
        folder = self.folder / name
        sshd = ssh_server.find_sshd()
        (folder / "bin").mkdir(parents=True)
        for program, text in _PROGRAMS.items():
            file = folder / "bin" / program
            file.write_text("#!/bin/sh\n" + text.format(folder=folder, sshd=sshd))
            file.chmod(0o755)
        config = _CONFIG.format(folder=folder, address=_ADDRESSES[name], port=self.port)
        (folder / "config").write_text(config)
        self.provision(name)
        words = [sshd, "-D", "-f", folder / "config", "-E", folder / "log"]
        # Tests try many keys that must fail. After four failures, OpenSSH 9.8 and later
        # would drop all connections from this IP address. Older servers reject the option.
        no_penalties = "-oPerSourcePenalties=no"
        check = subprocess.run([*words, no_penalties, "-t"], capture_output=True)
        if check.returncode == 0:
            words.append(no_penalties)
        return subprocess.Popen(words)

    def provision(self, name):
        """Write the keys of the first boot, as cloud-init does."""
        identity = self._identities[name]
        key = self.folder / name / "ssh_host_ed25519_key"
        key.write_text(identity["privateKey"])
        key.chmod(0o600)
        key.with_name(f"{key.name}-cert.pub").write_text(identity["certificate"])
        key.with_name("authorized_keys").write_text(self.authority["operatorPublicKey"])

    def _make_export(self):
        config = {
            "user": getpass.getuser(),
            "jumpHost": _ADDRESSES[JUMP],
            "jumpPort": self.port,
            "jumpName": JUMP,
            "addresses": {HOST: _ADDRESSES[HOST]},
            "caPublicKey": self.authority["caPublicKey"],
            "operatorPrivateKey": make_secret(self.authority["operatorPrivateKey"]),
        }
        authority = {"comment": "test", **self.authority}
        resources = [
            make_entry("ClusterNetwork", keys.SshAuthority.token, "net", authority),
            make_entry("SwarmCluster", "pulumi:providers:swarm", "swarm", config),
            make_entry("SwarmCluster", "swarm:index:HostReady", HOST, {"host": HOST}),
        ]
        for name, owner in ((JUMP, "JumpHost"), (HOST, "ContainerHost")):
            booted = {"keyData": self.authority["operatorPublicKey"]}
            identity = self._identities[name]
            resources += [
                make_entry(owner, keys.HostIdentity.token, name, identity),
                make_entry(owner, "azure-native:compute:VirtualMachine", name, booted),
            ]
        return {"deployment": {"resources": resources}}

    def open_stack(self):
        """Return the stack as a new command sees it."""
        return fake_pulumi.open_stack(self.pulumi, connect=self.connect)

    def connect(self, access, work):
        """Run `work` on the servers."""

        async def main():
            hosts = _Hosts(access, port=self.port)
            hosts.world = self
            try:
                return await work(hosts)
            finally:
                await hosts.close()

        return virtual_time.run_in_real_time(main())

    def _step(self):
        if self.steps is not None:
            self.steps -= 1
            if self.steps == 0:
                raise Killed

    def list_opened(self, access, own_key=""):
        """List the servers that let OpenSSH in, each asked directly."""
        direct = ssh.SshAccess(
            ca_public_key=access.ca_public_key,
            operator_private_key=access.operator_private_key,
            user=access.user,
            addresses=_ADDRESSES,
        )
        environment = openssh.Environment("test", [JUMP, HOST], direct, own_key)
        config = environment.write(self.folder / "client")
        words = ["ssh", "-F", config, "-p", str(self.port), "-oBatchMode=yes"]
        return [
            name
            for name in _ADDRESSES
            if subprocess.run([*words, f"{name}.test", "true"]).returncode == 0
        ]

    def read_log(self, name):
        """Return what a server has logged."""
        return (self.folder / name / "log").read_text()


class _Hosts(ssh_hosts.SshHosts):
    async def run(self, host, command, **options):
        if host in self.world.silent:
            raise ssh_hosts.HostUnreachable(f"Host '{host}' does not answer.")
        answer = await super().run(host, command, **options)
        self.world._step()
        return answer


class _Pulumi(fake_pulumi.FakePulumi):
    def write(self, data, *arguments):
        super().write(data, *arguments)
        self.step()


def make_secret(text):
    """Return a text as a state shows a secret."""
    return {**state.make_secret({}), "plaintext": json.dumps(text)}


def make_entry(component, kind, name, values):
    """Return a resource of one of our components."""
    return {
        "urn": f"urn:pulumi:dev::test::azure-swarm:components:{component}${kind}::{name}",
        "type": kind,
        "id": name,
        "inputs": values,
        "outputs": values,
    }
