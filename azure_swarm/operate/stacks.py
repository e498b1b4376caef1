"""The stack that a command works on: its settings, its state and its hosts."""

import concurrent.futures
import contextlib
import copy
import dataclasses
import functools
import importlib
import threading
from collections.abc import Awaitable, Callable
from typing import Any

from azure_swarm import hints, operate, pulumi_secrets, ssh
from azure_swarm.operate import clouds, connections, messages, projects, settings_files
from azure_swarm.operate.stack import (
    backends,
    clusters,
    events,
    passphrase,
    pulumi_cli,
    state,
)
from azure_swarm.providers.swarm import options
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
lazy from azure_swarm.operate.stack import release_state

SSH_MODULE = "azure_swarm.providers.swarm.transport.ssh_hosts"


def preload(module: str) -> threading.Thread:
    """Import a module in the background, while this thread waits for Pulumi."""
    thread = threading.Thread(target=importlib.import_module, args=[module])
    thread.start()
    return thread


class Stack:
    """A Pulumi stack on Azure or in the sandbox, optionally narrowed to one cluster.

    The Pulumi state is cached, and is read again after this object runs a Pulumi
    command that can change it. The views returned by `public` and `list_clusters` share
    the cache.
    """

    def __init__(
        self,
        project: projects.Project,
        name: str,
        cloud: clouds.Cloud,
        cluster: str = "",
        *,
        pulumi: pulumi_cli.Cli | None = None,
        connect: Callable[
            [ssh.SshAccess[str], Any], Any
        ] = connections.connect_over_ssh,
    ) -> None:
        self.project = project
        self.name = name
        self.cloud = cloud
        self.cluster = cluster
        self._pulumi = pulumi
        self._connect = connect
        self._shows_secrets = True
        self._refuses_newer_format = False
        # Cached state exports, keyed by whether their secrets are decrypted.
        self._exports: dict[bool, Any] = {}
        self._is_decrypted_by_pulumi = threading.Event()

    @property
    def hints(self) -> hints.Hints:
        """A formatter for the command lines that messages suggest for this stack."""
        return dataclasses.replace(
            hints.current(),
            stack=self.name,
            cloud=self.cloud.name,
            cluster=self.cluster,
        )

    @property
    def pulumi(self) -> pulumi_cli.Cli:
        """The Pulumi CLI wrapper for this stack.

        Raise a `ToolError` if Pulumi's state backend belongs to the other cloud.
        """
        if self._pulumi is None:
            self.cloud.require_backend()
            return pulumi_cli.Cli(self.name, self.project.name)
        return self._pulumi

    @property
    def settings(self) -> dict[str, Any]:
        """The stack's settings, including defaults; invalid settings raise a `ToolError`."""
        file = self.cloud.find_settings_file(self.name)
        return settings_files.read_all(self.name, self.project.folder, file)

    @property
    def region(self) -> str:
        """The Azure region in which the stack is deployed, or else that of its settings."""
        kind = "azure-native:network:NetworkSecurityGroup"
        with contextlib.suppress(operate.ToolError):
            for group in state.list_current(self.public.whole_export, kind):
                return str(group["inputs"]["location"])
        return str(self.settings["location"])

    def open_other(self, name: str) -> Stack:
        """Return another stack of the project, on the same cloud."""
        other = Stack(
            self.project,
            name,
            self.cloud,
            self.cluster,
            pulumi=self.pulumi.open_other(name),
            connect=self._connect,
        )
        other._refuses_newer_format = self._refuses_newer_format
        return other

    def run(self, *arguments: str) -> int:
        """Run Pulumi on the user's terminal and return its exit code."""
        self._exports.clear()
        return self.pulumi.run(*arguments)

    def run_with_report(
        self,
        *arguments: str,
        listener: events.Listener | None = None,
    ) -> pulumi_cli.Report:
        """Run Pulumi and return its exit code, errors and changes."""
        self._exports.clear()
        return self.pulumi.run_with_report(*arguments, listener=listener)

    def refuse_newer_format(self) -> None:
        """Let each later read of the state raise a `ToolError` if its format is unknown.

        Every command reads the state before it changes anything, so this costs no further export.
        """
        self._refuses_newer_format = True

    def forget_state(self) -> None:
        """Discard the cached Pulumi state."""
        self._exports.clear()

    def load(self) -> Any:
        """Read the full Pulumi state unless it is cached, and return it."""
        return self.whole_export

    def reload(self) -> Any:
        """Discard the cached Pulumi state, read the full state again, and return it."""
        self._exports.clear()
        return self.whole_export

    def replace_state(self, before: Any, after: Any) -> None:
        """Replace the stack's full Pulumi state with `after`, if it still equals `before`.

        Otherwise raise a `ToolError`. Pulumi itself rejects the write while another run
        holds the stack's lock.
        """
        self.require_unchanged(before)
        self._exports.clear()
        self.pulumi.write(after, "stack", "import")

    def require_unchanged(self, before: Any) -> None:
        """Reload the Pulumi state and raise a `ToolError` if it differs from `before`."""
        if self.reload() != before:
            raise operate.ToolError(
                f"Another run has just changed the state of stack {self.name}. Try again."
            )

    @property
    def has_read_state(self) -> bool:
        """True if the Pulumi state is cached, with or without decrypted secrets."""
        return bool(self._exports)

    @property
    def has_read_secrets(self) -> bool:
        """True if the Pulumi state is cached with decrypted secrets, including SSH keys."""
        return True in self._exports

    @property
    def public(self) -> Stack:
        """A view of the stack without secrets, which needs no passphrase and is safe to print."""
        view = copy.copy(self)
        view._shows_secrets = False
        return view

    def with_connection(
        self, connect: Callable[[ssh.SshAccess[str], Any], Any]
    ) -> Stack:
        """Return a view of the stack that reaches its hosts through another function."""
        view = copy.copy(self)
        view._connect = connect
        return view

    def list_clusters(self) -> list[Stack]:
        """Return one view of this stack per cluster, or a single view if it has at most one."""
        names = clusters.list_names(self._exports.get(False) or self.whole_export)
        views = []
        for name in names if len(names) > 1 else [""]:
            view = copy.copy(self)
            view.cluster = name
            views.append(view)
        return views

    def list_chosen(self) -> list[Stack]:
        """Return a view of the cluster selected with `--cluster`, or of all clusters if unset."""
        return [self] if self.cluster else self.list_clusters()

    @property
    def whole_export(self) -> Any:
        """The exported Pulumi state of all clusters, or None if the stack does not exist."""
        if self._shows_secrets not in self._exports:
            if self._shows_secrets:
                export = self._read_decrypted()
            elif True in self._exports:
                export = state.drop_plaintext(self._exports[True])
            else:
                export = self.pulumi.read("stack", "export")
            if self._refuses_newer_format:
                release_state.require_known_format(export)
            self._exports[self._shows_secrets] = export
        return self._exports[self._shows_secrets]

    def derive_key(self) -> concurrent.futures.Future[bytes] | None:
        """Derive the state's key in the background; None if only Pulumi can decrypt the state."""
        salt = pulumi_secrets.find_salt(self.cloud.find_settings_file(self.name))
        # Pulumi Cloud records in its audit log when Pulumi decrypts a state.
        if salt and backends.is_self_managed(self.project):
            # Pulumi reports a passphrase file that cannot be read.
            with contextlib.suppress(OSError, UnicodeError):
                if phrase := passphrase.read(self.name):
                    return pulumi_secrets.derive_key(phrase, salt)
        return None

    def _read_decrypted(self) -> Any:
        """Export the state with its secrets. Pulumi would derive the key again for each export."""
        key = None if self._is_decrypted_by_pulumi.is_set() else self.derive_key()
        # Most callers that need secrets then use SSH.
        importing = preload(SSH_MODULE)
        if key:
            export = self.pulumi.read("stack", "export")
            # Two threads must not import `cryptography`, whose modules import each other.
            importing.join()
            decrypt = functools.partial(pulumi_secrets.decrypt, key.result())
            # Pulumi explains a wrong passphrase, and finds the key of another secrets provider.
            with contextlib.suppress(pulumi_secrets.DecryptionError):
                return state.add_plaintext(export, decrypt)
        # Pulumi formats its export differently, which `require_unchanged` would take for a change.
        self._is_decrypted_by_pulumi.set()
        return self.pulumi.read("stack", "export", "--show-secrets")

    @property
    def export(self) -> Any:
        """The exported Pulumi state, narrowed to the selected cluster.

        Raise a `ToolError` if the selection is unknown or ambiguous.
        """
        return clusters.select(self.whole_export, self.cluster)

    @property
    def outputs(self) -> dict[str, Any]:
        """The outputs of the cluster, as `pulumi stack output` prints them."""
        return clusters.read_outputs(self.export)

    @property
    def swarm(self) -> state.DesiredSwarm:
        """The swarm's nodes and services as recorded in the Pulumi state."""
        return state.read_swarm(self.export)

    @property
    def lost_nodes(self) -> list[str]:
        """The names of nodes that the stack outputs list but that have no resource in the state."""
        members = self.swarm.nodes
        names = [node["name"] for node in self.outputs.get("nodes") or []]
        return [name for name in names if name not in members]

    @property
    def unlock_key(self) -> str:
        """The swarm's unlock key; empty without autolock."""
        return state.find_unlock_key(self.export) or self.outputs.get("unlockKey") or ""

    @property
    def access(self) -> ssh.SshAccess[str]:
        """The SSH connection settings for the hosts.

        Raise a `ToolError` if they are missing from the Pulumi state.
        """
        # Prefer the provider's settings, because a failed `up` leaves stale outputs.
        if known := state.find_access(self.export):
            return known
        access = self.outputs.get("access")
        key = self.outputs.get("operatorKey")
        if not access or not key:
            raise operate.ToolError(
                "The stack has no output 'access', which says how to reach its hosts. "
                f"Run '{self.hints.make('up')}' to add it."
            )
        return ssh.read_access({**access, "operatorPrivateKey": key})

    def connect[T](
        self,
        work: Callable[[Hosts], Awaitable[T]],
        access: ssh.SshAccess[str] | None = None,
    ) -> T:
        """Call `work` with SSH access to the hosts and return its result.

        `access` defaults to the stack's own connection settings.
        """
        result: T = self._connect(access or self.access, work)
        return result

    def ask_swarm[T](self, work: Callable[[SwarmClient], Awaitable[T]]) -> T:
        """Call `work` with a client of the swarm's managers and return its result."""
        return self.connect(lambda hosts: work(self.make_client(hosts)))

    def make_client(
        self, hosts: Hosts, rules: options.Options = options.DEFAULTS
    ) -> SwarmClient:
        """Return a client of the swarm's managers, whose messages hide the stack's secrets."""
        client = SwarmClient(hosts, self.swarm.managers, rules)
        client.secrets = state.read_task_secrets(self.export)
        return client

    def explain_absence(self) -> str:
        """Return an error message, with next steps, for a stack that is not fully deployed."""
        commands = dataclasses.replace(self.hints, cluster="")
        up = f"'{commands.make('up')}'"
        if nodes := self.outputs.get("nodes"):
            known = messages.count(len(nodes), "node")
            return (
                f"The state of stack {self.name} has no swarm, but its outputs list {known}. "
                f"Run {up} to adopt the swarm if it is still running."
            )
        if deployed := state.count_deployed(self.export):
            rest = messages.count(deployed, "resource")
            return (
                f"The last 'up' of stack {self.name} has not finished, and has created {rest}. "
                f"Unless it is still running, run {up} to continue, "
                f"or '{commands.make('down')}' to clean up."
            )
        if self.cloud.is_real:
            backend = backends.describe(self.project)
            return (
                f"Stack {self.name} is not deployed in {backend}: {up} deploys it. "
                f"{backends.ADVICE}"
            )
        return (
            f"Stack {self.name} is not deployed in the sandbox: {up} deploys it there. "
            f"If it is on Azure, add {commands.option('CLOUD', 'azure')}."
        )

    def require_outputs(self) -> dict[str, Any]:
        """Return the stack outputs, or raise a `ToolError` if there are none."""
        if not self.outputs:
            raise operate.ToolError(self.explain_absence())
        return self.outputs

    def require_swarm(self) -> state.DesiredSwarm:
        """Return the swarm recorded in the state, or raise a `ToolError` if none is deployed."""
        if not self.swarm.nodes or not self.outputs:
            raise operate.ToolError(self.explain_absence())
        return self.swarm

    def require_hosts(self) -> list[str]:
        """List the host names, or raise a `ToolError` if no hosts are deployed.

        This works even while the first `up` is still running.
        """
        hosts = state.list_hosts(self.export)
        if not hosts or state.find_access(self.export) is None:
            raise operate.ToolError(self.explain_absence())
        return hosts
