"""A team's lab: several checkouts, one state backend, and the real command line.

Pulumi's real engine runs the project that `init` writes. `--cloud azure` leads to the
sandbox's emulator, which only records. Hosts, swarms and registries are in memory, and
all providers run in this process. Published ports always respond, and sites are not probed.
"""

import contextlib
import dataclasses
import http
import importlib.util
import os
import re
from unittest import mock

from azure_swarm import setup, ssh
from azure_swarm.boot import ssh_keys
from azure_swarm.engine_api import NodeFacts, Service
from azure_swarm.operate import clouds, stacks
from azure_swarm.operate.azure import admission, operator_role
from azure_swarm.operate.branches import lifecycle
from azure_swarm.operate.health import deployed, endpoints, inspection, site_probes
from azure_swarm.providers.kit import engine_log
from azure_swarm.providers.swarm.transport import (
    hosts,
    image_copier,
    image_registry,
    resource_manager,
    ssh_hosts,
)
from azure_swarm.sandbox import endpoint, home, plugin
from azure_swarm.scaffold import review
from tests import certificates
from tests.doubles import (
    azure_cli,
    memory_services,
    memory_tasks,
    memory_volumes,
    mysql_image,
    postgres_image,
)
from tests.sandbox import pulumi_project
from tests.team import checkouts, images
from tests.upgrade import world

FAST = {"update_config": {"monitor": "1s"}}
PAUSING = {"update_config": {"monitor": "1s", "failure_action": "pause"}}
WEB = {"build": "web", "deploy": FAST}
_INIT = (
    "init --location swedencentral --ci github --pin git+https://example.org/a.git@1"
)
_START_TASK = memory_tasks._start
_COPIER = image_copier.Copier


class Machines(world.Machines):
    """The hosts of one stack, which also keep their operators' keys."""

    def __init__(self, records):
        super().__init__(records)
        self.operators = {}
        """By host, a line `operator NAME KEY` for each person who may log in."""

    async def run(self, host, command, *, seconds=60, stdin=None):
        # Branches create the folders of their volumes.
        for folders in re.findall(r"^mkdir -p \. ([\w. -]+)", command, re.MULTILINE):
            for name in folders.split():
                self.volumes.disk.setdefault(name, memory_volumes.Folder())
        if command != ssh_keys.make_command():
            return await super().run(host, command, seconds=seconds, stdin=stdin)

        lines = stdin.splitlines()
        if "operators" in lines:
            people = [line for line in lines if line.startswith("operator ")]
            self.operators[host] = people
        return "\n".join([*self.operators.get(host, []), "end"])


class Lab(contextlib.ExitStack):
    """The project `notes` and everything that it deploys to. Use it in a `with` block."""

    def __init__(self, folder):
        super().__init__()
        self.folder = folder
        self.registries = images.Registries()
        self.tags = self.registries.tags
        """`tags["mysql:9"] = "second"` moves a public tag."""
        self.fails = self.is_broken
        """Decides by its ContainerSpec whether a container fails when it starts."""
        self.image_volumes = {}
        """The VOLUME paths of pulled images, such as `mysql:9`."""
        self.triggers = {}
        """The ONBUILD instructions of base images."""
        self.unreadable = set()
        """The images that only the hosts can read."""
        self.active = None
        """The checkout whose command is running."""
        self.migrations = []
        """The version of every migration that has started, in any stack."""
        self.patches = []
        """The patches with which the lab replaces the outside world."""
        self._machines_by_ca = {}

        for name in ("state", "bin"):
            (folder / name).mkdir(parents=True, exist_ok=True)
        azure_cli.install(folder / "bin")
        certificates.trust_only_sandbox(folder / "azure")
        variables = pulumi_project.make_environment(folder) | {
            "PATH": f"{folder}/bin:{pulumi_project.PATH}",
            "SANDBOX_RECORD_ONLY": "1",
            "SANDBOX_HOME": str(folder / "azure"),
            "DOCKER_HOST": f"unix://{folder}/docker.sock",
            "PULUMI_OPTION_SUPPRESS_OUTPUTS": "true",
            "PULUMI_OPTION_SUPPRESS_PROGRESS": "true",
            "PULUMI_SKIP_CHECKPOINTS": "true",
        }
        self._home = home.find_home(variables, folder)
        self.variables = self._home.make_environment(variables)
        """The environment variables on every machine."""
        self.variables["ARM_SUBSCRIPTION_ID"] = home.SUBSCRIPTION
        # The team has installed the command, although the lab runs it from a checkout.
        self.variables["AZURE_SWARM_PROGRAM"] = "azure-swarm"

    def __enter__(self):
        super().__enter__()
        self.enter_context(mock.patch.dict(os.environ, self.variables, clear=True))
        self._start_pulumi()
        self._replace_infrastructure()
        self._skip_probes()
        return self

    def start(self, services, files=None, stacks=("dev",), **sections):
        """Return Ada's checkout after `init --ci github`. Each stack has one host."""
        ada = checkouts.Checkout(self, "ada")
        ada.compose(services, **sections)
        ada.code("v1")
        for name, text in (files or {}).items():
            ada.write(name, text)
        ada.git("init", "--initial-branch=main")

        # The review of the new project takes seconds, and writes nothing.
        with mock.patch.object(review, "preview", return_value=(mock.MagicMock(), [])):
            ada.must(_INIT, cloud=None)
        ada.install()
        extras = dict.fromkeys(
            ["backups", "lock", "logRetentionDays", "monitoring", "zones"]
        )
        ada.set("prod", managers="1", **extras)
        for stack in stacks:
            ada.must(f"pulumi stack init {stack}")
        ada.commit()
        return ada

    @property
    def machines(self):
        """The hosts of each stack that has any, by the stack's name."""
        records = world._read_records(self._records, world._MACHINE)
        return {
            record["inputs"]["tags"]["environment"]: machines
            for record in records
            for machines in self._machines_by_ca.values()
            if record["id"].rpartition("/")[2] in machines.all
        }

    def describe(self, image):
        """Return an image's version, such as `v1` or `mysql:9=first`."""
        return self.registries.versions.get(image.partition("@")[2], image)

    def is_broken(self, container):
        """True if a ContainerSpec has an image whose version says "broken"."""
        return "broken" in self.describe(container["Image"])

    def specs(self, stack="dev"):
        """Return the ServiceSpecs in the swarm by full name, such as `notes_web`."""
        machines = self.machines.get(stack)
        if machines is None or not machines.swarms:
            return {}
        return {spec["Name"]: spec for spec in machines.swarm.objects.list_specs()}

    def tasks(self, name, stack="dev", state="running"):
        """List the IDs of a service's tasks in a state. A job's runs are `complete`."""
        return [
            task["ID"]
            for task in self.machines[stack].swarm.objects.tasks.values()
            if task["Name"].startswith(f"{name}.") and task["Status"]["State"] == state
        ]

    def running(self, stack="dev"):
        """Return the version in each service's spec by short name, such as `web`."""
        return {
            name.removeprefix("notes_"): self.describe(Service(spec).image)
            for name, spec in self.specs(stack).items()
        }

    def make_plugin(self, package):
        """Return a new instance of a provider, on the machine of the running command."""
        if package == "docker":
            return images.make_plugin(self.registries, self.active)
        if package == "swarm":
            return world._make_swarm_plugin()
        azure = plugin.make_plugin(self._home, record_only=True)
        # `_ask_azure` takes the place of its HTTPS server.
        return dataclasses.replace(azure, configure=lambda _config: None)

    def wait_for(self, coroutine):
        """Run a coroutine in the virtual time of the hosts, and return its result."""
        return self._world.run(coroutine)

    @property
    def _records(self):
        return self._home.folder / "resources.json"

    def _patch(self, owner, name, double=mock.DEFAULT, **options):
        self.patches.append(mock.patch.object(owner, name, double, **options))
        self.enter_context(self.patches[-1])

    def _start_pulumi(self):
        """Serve the providers to the real engine."""
        self._world = self.enter_context(world.World(None))
        self._patch(image_copier, "Copier", _COPIER)
        # A virtual second is too short for the engine to receive a warning.
        self._patch(engine_log, "_FLUSH_SECONDS", 1000)
        addresses = []
        for package in ("azure-native", "docker", "swarm"):
            port = self._world._serve(lambda name=package: self.make_plugin(name))
            addresses.append(f"{package}:{port}")
        self.variables["PULUMI_DEBUG_PROVIDERS"] = ",".join(addresses)

    def _replace_infrastructure(self):
        self._patch(ssh_hosts, "SshHosts", self._find_machines)
        self._patch(image_registry, "Repository", self.registries.open)
        self._patch(resource_manager.ResourceManager, "_request", self._ask_azure)
        self._patch(memory_services.Objects, "_find_digest", self._inspect_image)
        self._patch(memory_services.Objects, "is_published", self._is_published)
        # The lab also runs released versions, which do not have this module.
        module = "azure_swarm.providers.swarm.transport.image_configs"
        if importlib.util.find_spec(module):
            image_configs = importlib.import_module(module)
            self._patch(image_configs, "_ask_local_engine", self._read_config)
        self._patch(memory_tasks, "_start", self._start_task)
        self._patch(NodeFacts, "engine_version", "26.1.5")
        defaults = stacks.Stack.__init__.__kwdefaults__
        self.enter_context(mock.patch.dict(defaults, connect=self._connect))

    def _skip_probes(self):
        """Skip installations, and the checks that need a real network or login."""

        async def find_nothing(*_arguments):
            return []

        async def succeed(urls, _seconds=0):
            return dict.fromkeys(urls, endpoints.Answer("200 in 1 ms", True))

        self._patch(setup, "provide", lambda *_arguments: 0)
        self._patch(setup, "make_environment", lambda given, _folder: dict(given))
        self._patch(inspection, "find_connection_error", find_nothing)
        # This picks a matching mock, because the method is asynchronous in released versions.
        self._patch(clouds.Azure, "list_stopped", return_value=[])
        self._patch(operator_role, "find_advice", lambda _stack: "")
        self._patch(admission, "_wait_for_effect", find_nothing)
        self._patch(site_probes, "take_survey", mock.AsyncMock(return_value=None))
        self._patch(deployed, "_wait_for_sites", mock.AsyncMock(return_value=None))
        self._patch(endpoints, "probe_all", succeed)
        self._patch(lifecycle.Update, "_wait_for_routes", find_nothing)
        self._patch(lifecycle.Update, "wait_and_describe", lambda _update: True)

    def _find_machines(self, access):
        key = ssh.get_first_authority(access.ca_public_key).split()[1]
        if key not in self._machines_by_ca:
            self._machines_by_ca[key] = Machines(self._records)
            self._machines_by_ca[key].volumes.images = self.image_volumes
        return self._machines_by_ca[key]

    def _connect(self, access, work):
        return self.wait_for(work(self._find_machines(access)))

    async def _ask_azure(self, method, url, body=None):
        azure = endpoint.Resources("", self.make_plugin("azure-native").types)
        status, headers, answer = await azure.answer(method, url, body or {})
        if status >= http.HTTPStatus.BAD_REQUEST:
            reason = resource_manager.read_reason(answer["error"])
            raise resource_manager.RequestRefused(status, reason, headers)
        return status, headers, answer

    def _read_config(self, image):
        if self.unreadable & {image, image.partition("@")[0]}:
            return None
        volumes = {path: {} for path in self.image_volumes.get(image, ())}
        _, config = self._find_database(image)
        return {"Volumes": volumes, "OnBuild": self.triggers.get(image), **config}

    def _find_database(self, image):
        """Return the double of a database's image, and the image's configuration."""
        for double in (postgres_image, mysql_image):
            if config := double.make_config(self.describe(image)):
                return double, config
        return None, {}

    def _start_database(self, task):
        """Return False if the task runs a database server that rejects its files."""
        spec = task["Spec"]["ContainerSpec"]
        double, config = self._find_database(spec["Image"])
        for machines in self._machines_by_ca.values() if config else ():
            for machine in machines.all.values():
                container = machine.files.containers.get(task["Name"])
                if container and container.task is task:
                    return double.start(config, spec, container.mounts)
        return True

    def _is_published(self, image):
        return bool(self.registries.find_digest(image))

    def _inspect_image(self, image):
        digest = self.registries.find_digest(image)
        if not digest:
            raise hosts.EngineError(404, "manifest unknown: manifest unknown")
        return {"Descriptor": {"digest": digest}, "Platforms": None}

    def _start_task(self, task, fault):
        container = task["Spec"]["ContainerSpec"]
        if "_migrat" in task["Name"]:
            self.migrations.append(self.describe(container["Image"]))
        if fault != "offline" and (
            self.fails(container) or not self._start_database(task)
        ):
            fault = "broken"
        return _START_TASK(task, fault)
