"""Connects this process's stdin, stdout and stderr to the main process of a swarm task.

Swarm starts a container before anybody can attach to it, and never closes its stdin.
`docker exec` would not run the command as PID 1, which some entrypoints require. So the
container starts with a shell that waits until we are connected, redirects its streams
to named pipes on the host, and replaces itself with the command. That shell is mounted
from the host, because the image may have no shell.
"""

import dataclasses
import posixpath
import re
import shlex
from typing import Any

from azure_swarm.engine_api import ApiObject
from azure_swarm.operate import terminal
from azure_swarm.operate.access import openssh
from azure_swarm.providers.swarm.transport.hosts import Hosts

_MOUNT = "/.azure-swarm"
_PROGRAMS = ("/bin/bash", "/bin/cat")
# The container's user is unknown, so only the outer folder restricts access.
_CREATE = """set -e
mkdir -m 700 {folder}
mkdir -m 755 {folder}/pipes
cd {folder}/pipes
mkfifo -m 666 start stdin stdout stderr
ldd {programs}"""
# The shell holds the output pipes open until the container exits, so that their readers
# also end if the container never opens them.
_RELAY = """set -e
cd {folder}/pipes
exec 3<&0
cat 2>/dev/null >stdin <&3 & input=$!
trap 'kill $input 2>/dev/null || true' EXIT
cat stdout & output=$!
cat stderr >&2 & errors=$!
exec 4>stdout 5>stderr 6<>start
echo >&6
docker wait {container} >/dev/null
exec 4>&- 5>&-
wait $output
wait $errors"""
_RELAY_TERMINAL = """exec 6<>{folder}/pipes/start
filters='--filter container={container} --filter event=attach'
while sleep 0.1; do
    if docker events --since 1h --until 0s $filters | grep -q .; then echo >&6; break; fi
done &
docker attach {container}
kill $! 2>/dev/null
docker wait {container} >/dev/null"""


@dataclasses.dataclass(frozen=True)
class Pipes:
    """The named pipes of one command, in a folder on the host that runs the command."""

    host: str
    folder: str
    has_terminal: bool

    async def create(self, hosts: Hosts, container: ApiObject) -> dict[str, Any]:
        """Create the pipes, and return a ContainerSpec whose command waits for `relay`."""
        engine = await hosts.engine(self.host)
        image = await engine.request("GET", f"/images/{container['Image']}/json")
        defaults = image.get("Config") or {}
        entrypoint = container.get("Command") or defaults.get("Entrypoint") or []
        # Docker ignores the image's CMD once the entrypoint is replaced, as it is below.
        image_command = None if container.get("Command") else defaults.get("Cmd")
        arguments = container.get("Args") or image_command or []

        command = _CREATE.format(folder=self.folder, programs=" ".join(_PROGRAMS))
        listing = await hosts.run(self.host, command)
        libraries = sorted(set(re.findall(r"(/\S+) \(0x", listing)))
        targets = {
            f"{_MOUNT}/{posixpath.basename(path)}": path
            for path in (f"{self.folder}/pipes", *_PROGRAMS, *libraries)
        }
        mounts = [
            {"Type": "bind", "Source": source, "Target": target, "ReadOnly": True}
            for target, source in targets.items()
        ]
        linker = next(target for target in targets if "/ld-" in target)
        launcher = f"{linker} --library-path {_MOUNT}"

        pipes = f"{_MOUNT}/pipes"
        steps = ["trap 'exit 143' TERM", f"read _ <{pipes}/start"]
        if not self.has_terminal:
            # Without `cat`, opening /dev/stdin would block once the input has ended.
            steps.append(f"exec < <(exec {launcher} {_MOUNT}/cat {pipes}/stdin)")
            steps.append(f"exec >{pipes}/stdout 2>{pipes}/stderr")

        # The host's programs must not load a library of the image.
        variables = list(container.get("Env") or [])
        for variable in [*(defaults.get("Env") or []), *variables]:
            if variable.startswith("LD_PRELOAD="):
                variables.append("LD_PRELOAD=")
                steps.append(f"export {shlex.quote(variable)}")

        script = "\n".join([*steps, 'exec -- "$@"'])
        # With -p, bash ignores variables such as BASH_ENV.
        shell = [*launcher.split(), f"{_MOUNT}/bash", "-pc", script, "run"]
        return {
            **container,
            "Command": [*shell, *entrypoint],
            "Args": arguments,
            "Env": variables,
            "Mounts": [*container["Mounts"], *mounts],
            "TTY": self.has_terminal,
            "OpenStdin": self.has_terminal,
        }

    def relay(self, environment: openssh.Environment, container: str) -> bool:
        """Start the waiting command, and connect it to the local stdin, stdout and stderr.

        Return False if the SSH session fails, which may leave the input or output incomplete.
        """
        script = _RELAY_TERMINAL if self.has_terminal else _RELAY
        command = script.format(folder=self.folder, container=container)
        if self.has_terminal:
            return openssh.run(environment, self.host, command) == 0

        # ssh itself would not report a failed write, for example to a full disk.
        with openssh.start(environment, self.host, command) as process:
            assert process.stdout
            terminal.copy_to_stdout(process.stdout)
        return process.returncode == 0
