"""Commands that work on hosts and in containers with the operator's own `ssh` and `docker`."""

import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Mapping
from typing import Any

import tools
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tools.operate.access import connections, openssh
from tools.operate.stack import pulumi_cli, state

__all__ = [
    "create_context",
    "forward_port",
    "open_shell",
    "print_logs",
    "remove_context",
    "run_in_service",
    "update_ssh_config",
    "write_ssh_config",
]

# Docker's notation: 2026-12-23T10:00:00.123456789Z shop_web.1.0abc@worker-0    | text
_LOGGED = re.compile(r"(?P<time>\S+) (?P<task>\S+)@(?P<host>\S+) +\| ?(?P<text>.*)")
# What a shell acts on, and commands that are no programs. An image may have no shell,
# so others run without one.
_BUILTINS = "[!.:]|alias|cd|command|eval|exec|exit|export|read|readonly|set|source|trap|type|ulimit|umask|unset|wait"
_SHELL_ONLY = re.compile(rf"[;&|<>()$`*?\[{{~#\n]|^\s*(\w+=|({_BUILTINS})(\s|$))")


def open_shell(pulumi: pulumi_cli.Pulumi, host: str, command: str) -> int:
    """Open a shell on a host, or run a command there.

    Its input and output are those of this process.
    """
    environment = openssh.read(pulumi)
    return openssh.run(
        environment, state.require_host(host, environment.hosts), command
    )


def write_ssh_config(pulumi: pulumi_cli.Pulumi) -> int:
    """Let `ssh`, `scp` and editors know the hosts."""
    environment = openssh.read(pulumi)
    openssh.install(environment)
    print("\n".join(f"ssh {alias}" for alias in environment.aliases))
    return 0


def update_ssh_config(pulumi: pulumi_cli.Pulumi) -> None:
    """Let `ssh` know hosts that are new, if it knew the others."""
    if openssh.installed(openssh.name_domain(pulumi.stack)):
        environment = openssh.read(pulumi)
        if not openssh.leads_elsewhere(environment.domain, environment.access):
            openssh.install(environment)


def create_context(pulumi: pulumi_cli.Pulumi) -> int:
    """Create a docker context whose engine is the first manager.

    It is not selected, since every `docker build` and `docker compose down` would then work there.
    """
    environment = openssh.read(pulumi)
    place = _find_engine(environment.domain)
    if place and not place.endswith(f".{environment.domain}"):
        raise tools.ToolError(
            f"The docker context {environment.domain} exists already and leads to "
            f"{place}: remove or rename it."
        )
    openssh.install(environment)
    if not place:
        _docker(
            "create",
            environment.domain,
            "--docker",
            f"host=ssh://{environment.aliases[0]}",
        )
    print(f"docker --context {environment.domain} service ls")
    return 0


def remove_context(pulumi: pulumi_cli.Pulumi) -> int:
    """Remove the docker context, OpenSSH's configuration and the key from this machine."""
    domain = openssh.name_domain(pulumi.stack)
    if openssh.installed(domain):
        if shutil.which("docker") and _find_engine(domain).endswith(f".{domain}"):
            # --force, since somebody may have selected it.
            _docker("rm", "--force", domain)
        openssh.uninstall(domain)
    return 0


def _find_engine(context: str) -> str:
    """Return where a docker context leads, or an empty string if there is none."""
    if context not in _docker("ls", "--quiet").split():
        return ""
    return _docker("inspect", context, "--format", "{{.Endpoints.docker.Host}}").strip()


def _docker(*arguments: str) -> str:
    if shutil.which("docker") is None:
        raise tools.ToolError("The program docker is missing.")
    # With these, docker would not notice that the context which it removes is the
    # selected one, and fail from then on.
    left_out = ("DOCKER_HOST", "DOCKER_CONTEXT")
    variables = {
        name: value for name, value in os.environ.items() if name not in left_out
    }
    command = ["docker", "context", *arguments]
    done = subprocess.run(
        command, capture_output=True, encoding="utf-8", errors="replace", env=variables
    )
    if done.returncode != 0:
        raise tools.ToolError(
            f"'docker context {arguments[0]}' failed: {' '.join(done.stderr.split())}"
        )
    return done.stdout


def print_logs(
    pulumi: pulumi_cli.Pulumi,
    service: str,
    since: str,
    follow: bool,
    as_json: bool,
    connect: connections.Connect = connections.connect,
) -> int:
    """Print what all tasks of a service have written, by time; or follow what they write."""
    environment = openssh.read(pulumi)
    name = state.require_service(service, environment.swarm.services)
    leader, _ = _find_tasks(environment, name, connect)
    options = [
        *(["--since", since] if since else []),
        *(["--follow"] if follow else []),
    ]
    command = f"{shlex.join(['docker', 'service', 'logs', '--timestamps', *options, name])} 2>&1"
    show = _print_json if as_json else _print_line
    if follow:
        with contextlib.suppress(KeyboardInterrupt):
            return openssh.read_lines(environment, leader, command, show)
        return 0
    lines = list[str]()
    code = openssh.read_lines(environment, leader, command, lines.append)
    # Docker prints one task after the other.
    for line in sorted(lines, key=lambda line: line.partition(" ")[0]):
        show(line)
    return code


def _print_line(line: str) -> None:
    print(line, flush=True)


def _print_json(line: str) -> None:
    if match := _LOGGED.fullmatch(line):
        _print_line(json.dumps(match.groupdict()))
    elif line.strip():
        # Docker's own words, such as which nodes do not answer.
        print(line, file=sys.stderr, flush=True)


def run_in_service(
    pulumi: pulumi_cli.Pulumi,
    service: str,
    command: str,
    connect: connections.Connect = connections.connect,
) -> int:
    """Run a command in a container of a service; a shell, unless there is another command."""
    environment = openssh.read(pulumi)
    host, container = _find_container(environment, service, connect)
    terminal = "--tty " if openssh.has_terminal() else ""
    if _SHELL_ONLY.search(command):
        # Otherwise the host's shell would run what follows a semicolon.
        command = f"sh -c {shlex.quote(command)}"
    return openssh.run(
        environment,
        host,
        f"docker exec --interactive {terminal}{container} {command or 'sh'}",
    )


def forward_port(
    pulumi: pulumi_cli.Pulumi,
    service: str,
    port: str,
    connect: connections.Connect = connections.connect,
) -> int:
    """Make a port of a container answer on this machine, until Ctrl-C."""
    match = re.fullmatch(r"(?:(\d+):)?(\d+)", port)
    if match is None:
        raise tools.ToolError(
            f"PORT must be a port of the container, such as 6379, or 8080:80; got '{port}'."
        )
    environment = openssh.read(pulumi)
    host, container = _find_container(environment, service, connect)
    return openssh.forward(
        environment, host, container, (match[1] or match[2], match[2])
    )


def _find_container(
    environment: openssh.Environment, service: str, connect: connections.Connect
) -> tuple[str, str]:
    """Return host and container of a running task. Raise a `ToolError` if there is none."""
    name = state.require_service(service, environment.swarm.services)
    _, running = _find_tasks(environment, name, connect)
    if not running:
        raise tools.ToolError(
            f"Service {name} has no running task: 'make status' shows what its tasks do."
        )
    return running[0]


def _find_tasks(
    environment: openssh.Environment, service: str, connect: connections.Connect
) -> tuple[str, list[tuple[str, str]]]:
    """Return the leader's host, and host and container of each running task."""

    async def find(hosts: Hosts) -> tuple[str, list[tuple[str, str]]]:
        client = SwarmClient(hosts, environment.swarm.managers)
        nodes = {node["ID"]: node for node in await client.request("GET", "/nodes")}
        leader = next(
            key
            for key, node in nodes.items()
            if node.get("ManagerStatus", {}).get("Leader")
        )
        keys = [
            found["ID"]
            for found in await client.request("GET", "/services")
            if found["Spec"]["Name"] == service
        ]
        filters = json.dumps({"service": keys, "desired-state": ["running"]})
        tasks = await client.request("GET", "/tasks", query={"filters": filters})
        running = [task for task in tasks if task["Status"]["State"] == "running"]
        places = [
            (nodes[task["NodeID"]], task["Status"]["ContainerStatus"]["ContainerID"])
            for task in running
        ]
        return _name(nodes[leader]), [
            (_name(node), container) for node, container in places
        ]

    found: tuple[str, list[tuple[str, str]]] = connect(environment.access, find)
    return found


def _name(node: Mapping[str, Any]) -> str:
    return str(node["Description"]["Hostname"])
