"""The newest Docker engine with the containerd image store, in a container of this machine.

Docker Desktop and a new installation of Docker 29 use that store. The container has its
own network namespace, so its bridges and packet filter do not affect this machine's.
"""

import contextlib
import dataclasses
import pathlib
import tempfile
from collections.abc import Iterator

from azure_swarm.sandbox import disks, machines
from tests import engines, waiting
from tests.sandbox import docker

LABEL = "azure-swarm.tests=private-engine"
# Lets an engine run inside a container. Without --privileged Docker mounts these file systems
# read-only. "bind" changes only this mount, and not the hierarchy that all containers share.
PREPARE_NESTING = """
for mount in /sys /proc/sys $(awk '$2 ~ "^/sys/fs/cgroup" { print $2 }' /proc/mounts); do
    mount -o remount,bind,rw "$mount" 2>/dev/null
done
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    # On cgroup v2 a group that contains processes cannot delegate controllers to containers.
    mkdir /sys/fs/cgroup/machine
    xargs -rn1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/machine/cgroup.procs 2>/dev/null
    sed 's/[^ ][^ ]*/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
fi
"""
# The engine stops after an hour in case the test is killed.
_START = f"""{PREPARE_NESTING}
exec timeout 3600 dockerd --host unix:///var/run/docker.sock --host unix:///outside/docker.sock \\
    --group "$(stat --format %g /outside)"
"""
_OPTIONS = (
    *(f"--cap-add={name}" for name in machines.CAPABILITIES.split()),
    *(f"--device-cgroup-rule={rule}" for rule in disks.DEVICES),
    # The engine mounts, creates namespaces and writes sysctls, which the default profiles forbid.
    "--security-opt=seccomp=unconfined",
    "--security-opt=apparmor=unconfined",
    "--security-opt=systempaths=unconfined",
    "--cgroupns=private",
    # Overlay file systems do not stack, so the data folder is a volume.
    "--volume=/var/lib/docker",
    "--tmpfs=/run:exec",
    "--init",
    "--rm",
    "--entrypoint=sh",
    f"--label={LABEL}",
)


@dataclasses.dataclass(frozen=True)
class PrivateEngine:
    """A running engine."""

    container: str
    host: str
    """The value of DOCKER_HOST that leads to the engine."""

    def docker(self, *arguments: str) -> str:
        """Run a docker command against the engine, and return its output."""
        return self.execute("docker", *arguments)

    def execute(self, *command: str) -> str:
        """Run a command on the engine's machine, and return its output."""
        return docker.check_output("exec", self.container, *command)

    def read_address(self) -> str:
        """Return the IP address at which this machine and the engine reach the container."""
        (description,) = docker.inspect(self.container)
        return description["NetworkSettings"]["Networks"]["bridge"]["IPAddress"]


@contextlib.contextmanager
def start(*options: str) -> Iterator[PrivateEngine]:
    """Start an empty engine with additional options of `docker run`, and remove it afterwards."""
    engines.NEWEST.build()
    # The folders of pytest are too deep for the path of a socket.
    with tempfile.TemporaryDirectory(prefix="engine-") as folder:
        container = docker.check_output(
            "run",
            "--detach",
            f"--volume={folder}:/outside",
            *_OPTIONS,
            *options,
            engines.NEWEST.image,
            "-c",
            _START,
        )
        try:
            socket = pathlib.Path(folder, "docker.sock")
            engine = PrivateEngine(container, f"unix://{socket}")
            description = waiting.wait_for(
                lambda: _describe(engine), 120, "the private engine responds"
            )
            assert description.startswith(engines.NEWEST.version), description
            assert "io.containerd.snapshotter" in description, description
            yield engine
        finally:
            docker.run("rm", "--force", "--volumes", container)


def _describe(engine: PrivateEngine) -> str:
    """Return the engine's version and image store, or an empty string if it does not respond."""
    fields = "{{.ServerVersion}} {{.DriverStatus}}"
    done = docker.run("exec", engine.container, "docker", "info", "--format", fields)
    return done.stdout if done.returncode == 0 and done.stdout[:1].isdigit() else ""
