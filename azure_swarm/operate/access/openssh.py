"""Configures and runs the user's OpenSSH client.

The generated SSH config lists a stack's hosts, their certificate authority (CA) and the
login keys: the user's personal key if the `operators` setting lists it, and the stack's
shared key.
"""

import contextlib
import dataclasses
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Collection, Iterator, Sequence

from azure_swarm import operate, ssh, user_files
from azure_swarm.boot import host_names, ssh_keys
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.operate.stacks import Stack


@dataclasses.dataclass(frozen=True)
class Environment:
    """A cluster's hosts and the SSH settings for connecting to them.

    The hosts' names end with `domain`, which is also the name of the docker context.
    """

    domain: str
    hosts: Sequence[str]
    access: ssh.SshAccess[str]
    own_key: pathlib.Path | str = ""
    """The user's personal SSH key, if the `operators` setting lists it.

    This is the private key's path, or the public key if only the SSH agent holds the
    key.
    """

    @property
    def aliases(self) -> list[str]:
        """The SSH aliases that survive host replacement, such as manager-0.azure-swarm-dev."""
        names = {host_names.strip_generation(host) for host in self.hosts}
        return sorted(f"{name}.{self.domain}" for name in names)

    def write(self, folder: pathlib.Path) -> pathlib.Path:
        """Write the SSH config, keys and known_hosts to a folder, and return the config's path.

        Only the current user can read the files.
        """
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)

        files = ssh.name_keys(self.access)
        own_key = None
        if isinstance(self.own_key, pathlib.Path):
            own_key = self.own_key
        elif self.own_key:
            own_key = folder / "own-key.pub"
            files[own_key.name] = self.own_key

        authority = self.access.ca_public_key
        first = ssh.get_first_authority(authority)
        files["known_hosts"] = ssh.make_known_hosts(authority)
        if first != authority:
            files["known_hosts"] += f"\n# First: {ssh.make_known_hosts(first)}"
        files["config"] = ssh.make_config(
            self.access,
            self.domain,
            self.hosts,
            folder,
            own_key,
        )

        for name, text in files.items():
            content = text.rstrip("\n") + "\n"
            user_files.write_private(folder / name, content.encode())
        for name in ssh.KEY_FILES:
            if name not in files:
                (folder / name).unlink(missing_ok=True)
        return folder / "config"


def name_domain(stack: Stack) -> str:
    """Return the domain suffix of a cluster's SSH host names, `<project>-<stack>`.

    The cluster's name is appended if the stack has several clusters.
    """
    domain = f"{stack.project.name}-{stack.name}"
    if stack.cluster and len(stack.public.list_clusters()) > 1:
        return f"{domain}--{stack.cluster}"
    return domain


def read(stack: Stack) -> Environment:
    """Return a cluster's hosts and SSH settings, or raise a `ToolError` if it has no hosts."""
    hosts = stack.require_hosts()
    own_key = _find_own_key(state.list_operator_keys(stack.export))
    return Environment(name_domain(stack), hosts, stack.access, own_key)


def _find_own_key(listed: Collection[str]) -> pathlib.Path | str:
    """Find one of the listed public keys in the user's ~/.ssh folder or SSH agent.

    Return the private key's path, the public key if only the agent holds the key, or an
    empty string. Only one key is used because hosts allow three login attempts.
    """
    if not listed:
        return ""
    for public in sorted(_find_config().parent.glob("*.pub")):
        private = public.with_suffix("")
        if public.is_file() and private.is_file():
            key = public.read_text(encoding="utf-8", errors="replace")
            if ssh_keys.strip_comment(key) in listed:
                return private

    if shutil.which("ssh-add") is None:
        return ""
    agent = subprocess.run(["ssh-add", "-L"], capture_output=True, errors="replace")
    keys = map(ssh_keys.strip_comment, agent.stdout.splitlines())
    return next((key for key in keys if key in listed), "")


def run(environment: Environment, host: str, command: str) -> int:
    """Open a shell on a host, or run a command there, and return its exit code."""
    target = f"{host}.{environment.domain}"
    terminal = ["-t"] if command and has_terminal() else []
    with _write_temporarily(environment) as config:
        words = ["ssh", "-F", config, *terminal, target]
        if command:
            words.append(command)
        return pulumi_cli.run_attached(words, os.environ)


def has_terminal() -> bool:
    """Return whether both stdin and stdout are attached to a terminal."""
    return sys.stdin.isatty() and sys.stdout.isatty()


@contextlib.contextmanager
def start(
    environment: Environment,
    host: str,
    command: str,
    stdin: int | None = None,
) -> Iterator[subprocess.Popen[bytes]]:
    """Start a command on a host, and yield the ssh process, whose stdout is a pipe.

    The end of the `with` block waits for the process. An exception terminates it.
    """
    with _write_temporarily(environment) as config:
        words = ["ssh", "-F", config, f"{host}.{environment.domain}", command]
        with subprocess.Popen(words, stdin=stdin, stdout=subprocess.PIPE) as process:
            try:
                yield process
            except BaseException:
                process.terminate()
                # Unsent input must not replace the exception with a broken pipe.
                if process.stdin:
                    with contextlib.suppress(BrokenPipeError):
                        process.stdin.close()
                raise


@contextlib.contextmanager
def run_afterwards(environment: Environment, host: str, command: str) -> Iterator[None]:
    """Run a command on a host when the `with` block exits, even if this process is killed."""
    target = f"{host}.{environment.domain}"
    # The remote shell waits for stdin to close, which also happens if this process
    # dies. ssh runs in a separate session so that Ctrl-C does not reach it.
    waiting = f"cat >/dev/null; {command} >/dev/null 2>&1"
    with _write_temporarily(environment) as config:
        words = ["ssh", "-F", config, target, waiting]
        with subprocess.Popen(words, stdin=subprocess.PIPE, start_new_session=True):
            yield


def forward(
    environment: Environment,
    host: str,
    container: str,
    ports: tuple[str, str],
) -> int:
    """Forward a loopback port to a container until Ctrl-C, and return the exit code.

    A host cannot reach a container that is only on an internal network. The tunnel
    therefore ends at a second sshd, which runs in the container's network namespace and
    communicates through an SSH session to the host.
    """
    target = f"{host}.{environment.domain}"
    here, there = ports
    process = f"$(docker inspect --format {{{{.State.Pid}}}} {container})"
    second_sshd = f"sudo nsenter --net --target {process} /usr/sbin/sshd -i"
    notice = (
        f"Forwarding 127.0.0.1:{here} to port {there} of the container. "
        "Press Ctrl-C to stop."
    )
    tunnel = f"127.0.0.1:{here}:localhost:{there}"

    with _write_temporarily(environment) as config:
        inner = shlex.join(["ssh", "-F", config, target, second_sshd])
        # Ctrl-C must only end the outer SSH session, which then closes the proxy session.
        proxy = shlex.join(["sh", "-c", f"trap '' INT; exec {inner}"])
        options = {
            "ProxyCommand": proxy.replace("%", "%%"),
            "ExitOnForwardFailure": "yes",
            "PermitLocalCommand": "yes",
            # OpenSSH runs this command once the local port is listening.
            "LocalCommand": f"echo {notice}",
        }
        flags = [f"-o{key}={value}" for key, value in options.items()]
        command = ["ssh", "-F", config, *flags, "-N", "-L", tunnel, target]
        return pulumi_cli.run_attached(command, os.environ)


@contextlib.contextmanager
def _write_temporarily(environment: Environment) -> Iterator[str]:
    """Write a temporary SSH config for a single command and yield its path."""
    if shutil.which("ssh") is None:
        raise operate.ToolError("The program ssh is missing. Install openssh-client.")
    with tempfile.TemporaryDirectory() as folder:
        yield str(environment.write(pathlib.Path(folder)))


def install(environment: Environment) -> None:
    """Add a cluster's hosts to the user's SSH config.

    The stack's shared private key is not written if the user has a personal key.
    """
    if environment.own_key:
        access = dataclasses.replace(environment.access, operator_private_key="")
        environment = dataclasses.replace(environment, access=access)
    config = _find_config()
    include = _make_include()
    config.parent.mkdir(mode=0o700, exist_ok=True)
    # Put the `Include` first: after a `Host` line it would apply only to that host.
    user_files.edit(
        config,
        lambda content: content if include in content else include + content,
    )
    environment.write(_find_folder(environment.domain))


def list_installed(stack: Stack) -> list[str]:
    """List the SSH config domains installed for a stack, or for its selected cluster."""
    own = _find_folder(name_domain(stack))
    folders = [own, *own.parent.glob(f"{own.name}--*")]
    return [folder.name for folder in folders if folder.exists()]


def leads_elsewhere(domain: str, access: ssh.SshAccess[str] | None) -> bool:
    """Return whether a domain's installed SSH config belongs to another stack of the same name.

    The sandbox and Azure can each have a stack with that name.
    """
    known_hosts = _find_folder(domain) / "known_hosts"
    if access is None or not known_hosts.exists():
        return False
    first = ssh.get_first_authority(access.ca_public_key)
    line = ssh.make_known_hosts(first) + "\n"
    return line not in known_hosts.read_text(encoding="utf-8")


def uninstall(domain: str) -> None:
    """Remove a domain's hosts from the user's SSH config and delete the stored keys."""
    folder = _find_folder(domain)
    shutil.rmtree(folder, ignore_errors=True)

    parent = folder.parent
    if parent.exists() and not any(parent.iterdir()):
        parent.rmdir()
        include = _make_include()
        user_files.edit(_find_config(), lambda content: content.replace(include, b""))


def _find_config() -> pathlib.Path:
    return pathlib.Path.home() / ".ssh/config"


def _find_folder(domain: str) -> pathlib.Path:
    return pathlib.Path.home() / ".ssh/azure-swarm" / domain


def _make_include() -> bytes:
    return f'Include "{_find_folder("*")}/config"\n'.encode()
