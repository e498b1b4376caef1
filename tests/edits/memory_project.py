"""A Pulumi project whose swarm is in memory: the real engine runs, and this process is
its program and its provider.
"""

import asyncio
import concurrent.futures
import contextlib
import copy
import dataclasses
import gc
import json
import math
import pathlib
import shutil
import subprocess
import threading
from collections.abc import Iterator
from typing import Any
from unittest import mock

import grpc
import pulumi
import pulumi.automation._server as automation_server
from pulumi.runtime.proto import language_pb2, language_pb2_grpc, provider_pb2_grpc

from azure_swarm import ssh
from azure_swarm.components.swarm import compose_stack, swarm_cluster
from azure_swarm.operate.deployment import repairs
from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.transport import ssh_hosts
from tests.doubles import memory_swarm, provider_process, virtual_time
from tests.doubles.fake_pulumi import open_stack
from tests.edits import checks, plans
from tests.sandbox import pulumi_project

_STATE = "state/.pulumi/stacks/test/test.json"
# The engine takes real time between two requests, in which others must not reach their deadline.
_PACE = 0.001
_ACCESS = ssh.SshAccess[pulumi.Input[str]](
    ca_public_key="ssh-ed25519 CA", operator_private_key="key"
)


class _Machines(memory_swarm.Machines):
    """Machines that kill the run of Pulumi at the change `interrupt_at`."""

    process: subprocess.Popen[str] | None = None

    def changed(self, what: str) -> Any:
        """Note a change. After the one that kills the run, none succeeds."""
        guard = super().changed(what)
        if (
            self.interrupt_at is not None
            and len(self.changes) >= self.interrupt_at
            and self.process is not None
        ):
            self.process.kill()
            if len(self.changes) > self.interrupt_at:
                raise asyncio.CancelledError
        return guard


class _Program(automation_server.LanguageServer):
    """A program in this process.

    Pulumi leaves the tasks of a refused run to the garbage collector, which would
    otherwise end them in the middle of a later test.
    """

    def Run(self, request: Any, context: Any) -> Any:
        """Run the program, and delete what it leaves if the engine ends first."""
        try:
            return super().Run(request, context)  # type: ignore[no-untyped-call]
        except SystemExit:
            # Pulumi's server lets it pass if a task ends the program while others are cancelled.
            return language_pb2.RunResponse(bail=True)
        except grpc.RpcError:
            return language_pb2.RunResponse()
        finally:
            asyncio.run(_collect_garbage())


async def _collect_garbage() -> None:
    """Collect garbage. The tasks need a running loop to end."""
    gc.collect()


@dataclasses.dataclass(frozen=True)
class Saved:
    """A project at some time."""

    plan: plans.Plan
    machines: _Machines
    state: pathlib.Path


class MemoryProject:
    """One stack. `plan` is what its program declares, and `name` that of its `SwarmCluster`."""

    stack = "test"

    def __init__(self, folder: pathlib.Path, plan: plans.Plan) -> None:
        self.folder = folder
        self.plan = plan
        self.killed = 0
        self.name = "swarm"
        self.has_parent = False
        self.allow_data_loss: list[str] = []
        self._machines = _Machines(*plans.MANAGERS, *plans.WORKERS)
        self._loop = virtual_time.make_loop(_PACE)
        threading.Thread(target=self._loop.run_forever, daemon=True).start()
        self._language = grpc.server(concurrent.futures.ThreadPoolExecutor(2))
        language_pb2_grpc.add_LanguageRuntimeServicer_to_server(
            _Program(self._declare), self._language
        )
        self._port = self._language.add_insecure_port("127.0.0.1:0")
        self._language.start()
        (folder / "state").mkdir()
        (folder / "Pulumi.yaml").write_text(
            json.dumps({"name": "test", "runtime": "python"})
        )
        self.run("stack", "init", self.stack)

    def close(self) -> None:
        """Stop the threads."""
        self._language.stop(None).wait()
        self._loop.call_soon_threadsafe(self._loop.stop)

    def save(self) -> Saved:
        """Return the project as it is."""
        state = self.folder / f"saved-{len(list(self.folder.glob('saved-*')))}"
        shutil.copytree(self.folder / "state", state)
        return Saved(self.plan, copy.deepcopy(self._machines), state)

    def restore(self, saved: Saved) -> None:
        """Go back to an earlier time."""
        shutil.rmtree(self.folder / "state")
        shutil.copytree(saved.state, self.folder / "state")
        self.plan = saved.plan
        self._machines = copy.deepcopy(saved.machines)

    def up(self, *flags: str) -> checks.Run:
        """Preview and update."""
        return self._deploy("up", "--yes", *flags)

    def preview(self, *flags: str) -> checks.Run:
        """Preview."""
        return self._deploy("preview", *flags)

    def kill_up(self, changes: int, *, before: bool) -> None:
        """Kill an update before or after its n-th change, unless it makes fewer."""
        self._machines.interrupt_at = len(self._machines.changes) + changes
        self._machines.interrupt_before = before
        run = self._deploy("up", "--yes", "--skip-preview")
        self._machines.interrupt_at = None
        self.killed += run.code < 0

    def resolve_interruption(self) -> None:
        """Do what `up` does first."""
        pulumi_cli.remove_stale_locks(
            self.folder / "state/.pulumi/locks/organization/test/test"
        )
        assert repairs.resolve_interruption(open_stack(self)) == 0

    def list_objects(self) -> dict[checks.Name, Any]:
        """Return the swarm's objects and nodes."""
        swarm = self._machines.swarm
        objects = {
            kind: list(items.values()) for kind, items in swarm.objects.stored.items()
        }
        nodes = [
            {"Name": node["Description"]["Hostname"], "Spec": node["Spec"]}
            for node in swarm.nodes.values()
        ]
        return checks.index_objects({**objects, "nodes": nodes})

    def cut_connection(self) -> None:
        """Let no host answer."""
        for machine in self._machines.all.values():
            machine.booted_at = math.inf

    def restore_connection(self) -> None:
        """Let all hosts answer again."""
        for machine in self._machines.all.values():
            machine.booted_at = 0

    def lose_machine(self, name: str) -> None:
        """Stop a machine for good."""
        self._machines.kill(name)

    def create_machine(self, name: str) -> None:
        """Start a new machine, perhaps in place of a lost one."""
        self._machines.boot(name)

    def list_resources(self) -> dict[str, str]:
        """Return the ids in Pulumi's state by URN."""
        state = json.loads((self.folder / _STATE).read_text())["checkpoint"]["latest"][
            "resources"
        ]
        return {resource["urn"]: resource.get("id", "") for resource in state}

    def list_strays(self) -> set[str]:
        """List the ids that only the swarm or only Pulumi's state has."""
        kinds = ("Service", "Network", "Config", "Secret", "SwarmNode")
        resources = self.list_resources().items()
        known = {
            found
            for urn, found in resources
            if urn.split("::")[2].rpartition(":")[2] in kinds
        }
        swarm = self._machines.swarm
        return known ^ {
            *swarm.nodes,
            *(item for items in swarm.objects.stored.values() for item in items),
        }

    def list_swarms(self) -> dict[str, list[str]]:
        """Return the ids of each swarm's nodes and services."""
        return {
            swarm.id: sorted([*swarm.nodes, *swarm.objects.stored["services"]])
            for swarm in self._machines.swarms
        }

    def list_tasks(self) -> dict[checks.Name, set[str]]:
        """Return the ids of the running tasks by service."""
        objects = self._machines.swarm.objects
        running = {}
        for service in objects.stored["services"].values():
            running["services", service["Spec"]["Name"]] = {
                task["ID"]
                for task in objects.tasks.values()
                if task["ServiceID"] == service["ID"]
                and task["DesiredState"] == "running"
            }
        return running

    def run(self, *command: str) -> int:
        """See `pulumi_cli.Cli`."""
        return self._run(command).returncode

    def run_with_report(self, *command: str, listener=None) -> pulumi_cli.Report:
        """See `pulumi_cli.Cli`."""
        return pulumi_cli.Report(self.run(*command))

    def read(self, *command: str) -> Any:
        """See `pulumi_cli.Cli`."""
        done = self._run(command)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def read_plan(self) -> Any:
        """See `pulumi_cli.Cli`."""
        raise NotImplementedError

    def write(self, data: Any, *command: str) -> None:
        """See `pulumi_cli.Cli`."""
        done = self._run(command, json.dumps(data))
        assert done.returncode == 0, done.stderr

    def _deploy(self, *command: str) -> checks.Run:
        self.plan.write(self.folder)
        # An update truncates the log of its preview, except where it is a pipe.
        options = (
            f"--client=127.0.0.1:{self._port}",
            "--exec-kind=auto.inline",
            "--event-log=/dev/stderr",
        )
        done = self._run((*command, *options))
        return checks.read_run(done.returncode, done.stdout, done.stderr)

    def _run(
        self, command: tuple[str, ...], data: str = ""
    ) -> subprocess.CompletedProcess[str]:
        with self._serve_plugin() as port:
            self._machines.process = subprocess.Popen(
                [str(pulumi_project.PULUMI), *command, *pulumi_project.FLAGS],
                cwd=self.folder,
                env={
                    **pulumi_project.make_environment(self.folder),
                    "PULUMI_DEBUG_PROVIDERS": f"swarm:{port}",
                },
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
            )
            output, errors = self._machines.process.communicate(data)
            code = self._machines.process.returncode
            self._machines.process = None
        return subprocess.CompletedProcess(command, code, output, errors)

    @contextlib.contextmanager
    def _serve_plugin(self) -> Iterator[int]:
        """Serve a provider for one run, to which the engine attaches."""

        processes = provider_process.Processes(plugin.make_plugin)

        async def start() -> tuple[Any, int]:
            running = grpc.aio.server()
            provider_pb2_grpc.add_ResourceProviderServicer_to_server(processes, running)
            port = running.add_insecure_port("127.0.0.1:0")
            await running.start()
            return running, port

        running, port = asyncio.run_coroutine_threadsafe(start(), self._loop).result()
        try:
            with mock.patch.object(ssh_hosts, "SshHosts", return_value=self._machines):
                yield port
        finally:
            asyncio.run_coroutine_threadsafe(running.stop(None), self._loop).result()
            asyncio.run_coroutine_threadsafe(processes.close(), self._loop).result()

    def _declare(self) -> None:
        """Declare the plan, as a program does."""
        hosts = {
            name: swarm_cluster.ExistingHost(
                host_name=name, private_ip="10.0.9.1", access=_ACCESS
            )
            for name in (self.plan.manager, *self.plan.workers)
        }
        args: swarm_cluster.SwarmClusterArgs = {
            "managers": [hosts.pop(self.plan.manager)],
            "workers": list(hosts.values()),
            "labels": self.plan.workers,
            "drained": self.plan.drained,
            "allow_data_loss": self.allow_data_loss,
        }
        # The edits write files of secrets, which git does not track.
        with mock.patch.object(
            compose_stack.untracked_files, "_explain", return_value={}
        ):
            read = compose_stack.read_compose_files(
                "shop", [str(self.folder / "compose.yaml")]
            )
        parent = (
            pulumi.ComponentResource("test:Platform", "platform")
            if self.has_parent
            else None
        )
        cluster = swarm_cluster.SwarmCluster(
            self.name, args, pulumi.ResourceOptions(parent=parent)
        )
        compose_stack.ComposeStack(
            "shop",
            {
                "cluster": cluster,
                "model": read.model,
                "tcp_keepalive": self.plan.keepalive,
            },
        )
