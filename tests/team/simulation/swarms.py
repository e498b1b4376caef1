"""Records what happens in the swarms, without asking azure-swarm.

It also plays the containers: a migration takes time, and faulty code fails.
"""

import asyncio
import base64
import dataclasses
import json
from unittest import mock

from tests.doubles import memory_swarm, memory_tasks, virtual_time
from tests.team import outages, proxy
from tests.team.simulation import application

_MIGRATION_SECONDS = 3
_PROXY_SECONDS = 5
"""How often the proxies ask for their routes."""
_TASK_HISTORY = 5
"""How many tasks Docker keeps for each slot."""
_ROUTES = "sites_certificates"


@dataclasses.dataclass(frozen=True)
class Version:
    """What a container runs. Two builds of the same code are equal."""

    code: str
    command: str
    variable: str
    config: str
    secret: str
    digest: str = dataclasses.field(compare=False, repr=False)


@dataclasses.dataclass(frozen=True)
class Task:
    """A container that has started."""

    id: str
    service: str
    version: Version
    state: str

    @property
    def role(self):
        return application.get_role(self.service)

    @property
    def source(self):
        return application.get_source(self.service)


@dataclasses.dataclass(frozen=True)
class Route:
    """Where the proxy sends the requests for a site, and which access rules it applies."""

    service: str
    port: str
    access: frozenset[str]


@dataclasses.dataclass(frozen=True)
class Moment:
    """A swarm at one time."""

    specs: dict[str, Version] = dataclasses.field(default_factory=dict)
    tasks: tuple[Task, ...] = ()
    """The running tasks of the long-running services."""
    jobs: dict[str, Task] = dataclasses.field(default_factory=dict)
    """The last run of each migration job, in the order of their starts."""
    routes: dict[str, Route] = dataclasses.field(default_factory=dict)

    @property
    def running(self):
        """The version of each long-running service's newest task."""
        return {task.service: task.version for task in self.tasks}

    @property
    def migration(self):
        """The migration that started last, under any name."""
        return next(reversed(self.jobs.values()), None)

    @property
    def digests(self):
        return [version.digest for version in self.specs.values()]

    def select(self, name):
        """Return the part of the swarm that belongs to one application."""
        return Moment(
            application.select(self.specs, name),
            tuple(task for task in self.tasks if task.service.startswith(name)),
            application.select(self.jobs, name),
            application.select(self.routes, name),
        )

    def list_tasks(self, service):
        return [task for task in self.tasks if task.service == service]

    def list_codes(self, source):
        """Return the versions of a source that long-running services run."""
        return {task.version.code for task in self.tasks if task.source == source}

    def list_served(self, site):
        """Return the versions that a request for a site can reach."""
        route = self.routes.get(site)
        tasks = self.list_tasks(route.service) if route else ()
        codes = {task.version.code for task in tasks}
        return {code for code in codes if application.get_port(code) == route.port}

    def is_settled(self, service):
        versions = {task.version for task in self.list_tasks(service)}
        return versions == {self.specs.get(service)}


@dataclasses.dataclass
class Recording:
    """What has happened in a swarm during one command."""

    moments: list[Moment]
    starts: list[tuple[Task, Moment]] = dataclasses.field(default_factory=list)
    """Each task that started, even if it failed at once, with the swarm at that time."""

    def select(self, name):
        """Return what has happened to one application."""
        starts = [
            (task, moment.select(name))
            for task, moment in self.starts
            if task.service.startswith(name)
        ]
        return Recording([moment.select(name) for moment in self.moments], starts)


class Swarms:
    """The swarms of a lab."""

    def __init__(self, lab):
        self._watchers = {stack: Watcher(lab) for stack in application.STACKS}
        self._lab = lab
        step = memory_swarm.Swarm.step
        start = memory_tasks._start

        def step_and_record(swarm):
            self._stepping = self._find_watcher(swarm)
            step(swarm)
            self._stepping.record()

        def start_container(task, fault):
            return self._stepping.start(task, start(task, fault))

        lab.fails = lambda _container: False
        lab.enter_context(mock.patch.object(memory_tasks, "_start", start_container))
        lab.enter_context(
            mock.patch.object(memory_swarm.Swarm, "step", step_and_record)
        )

    def __getitem__(self, stack):
        return self._watchers[stack]

    def _find_watcher(self, swarm):
        for watcher in self._watchers.values():
            if watcher.swarm is swarm:
                return watcher
        stacks = {machines: stack for stack, machines in self._lab.machines.items()}
        watcher = self._watchers[stacks[swarm.machines]]
        watcher.swarm = swarm
        return watcher


class Watcher:
    """The swarm of one stack."""

    def __init__(self, lab):
        self.swarm = None
        self.recording = Recording([Moment()])
        self.has_locked_table = False
        """Whether every migration fails, for a reason outside the code."""
        self._lab = lab
        self._running = []
        self._jobs = {}
        self._deadlines = {}
        self._routes = {}
        self._coming_routes = []
        self._specs = {}
        self._revision = None

    @property
    def now(self):
        return self.recording.moments[-1]

    def list_people(self):
        """Return who may log in to any of the hosts."""
        files = self.swarm.machines.operators.values() if self.swarm else ()
        return {line.split()[1] for lines in files for line in lines}

    def begin_recording(self):
        self.recording = Recording([self.now])
        if self.swarm:
            self._prune_tasks()
        return self.recording

    def lose(self, stack):
        """Delete the swarm's hosts. The migrations stay on record, as their effects do."""
        outages.delete_swarm(self._lab, stack)
        self.swarm = self._revision = None
        self._running = []
        self._deadlines = {}
        self._routes = {}
        self._coming_routes = []
        for name, job in self._jobs.items():
            state = "failed" if job.state == "running" else job.state
            self._jobs[name] = dataclasses.replace(job, id="", state=state)
        self.recording.moments.append(Moment(jobs=dict(self._jobs)))

    def wait(self, seconds):
        """Let the swarm continue without any command."""

        async def step():
            for _ in range(seconds):
                await asyncio.sleep(1)
                self.swarm.step()

        if self.swarm:
            self._lab.wait_for(step())

    def wait_for_proxies(self):
        self.wait(_PROXY_SECONDS if self._coming_routes else 1)

    def prolong_migrations(self, seconds):
        for task_id in self._deadlines:
            self._deadlines[task_id] += seconds

    def start(self, raw, status):
        """Record the start of a container, and return its task's status."""
        service = raw["Name"].partition(".")[0]
        time = virtual_time.get_time()
        if service == _ROUTES and status["State"] == "running":
            text = self._read_config(raw["Spec"], "sites.json")
            routes = _read_routes(json.loads(text)["http"])
            self._coming_routes.append((time + _PROXY_SECONDS, routes))
        if not service.startswith(application.SITES) or status["State"] == "rejected":
            return status

        task = Task(raw["ID"], service, self._read_version(raw["Spec"]), "running")
        self.recording.starts.append((task, self.now))
        if task.role == "migrate":
            self._jobs.pop(service, None)
            self._jobs[service] = task
            self._deadlines[task.id] = time + _MIGRATION_SECONDS
        elif self._fails(task):
            return _make_exit(1)
        else:
            self._running.append(task)
        return {"State": "running"}

    def record(self):
        """Add the current moment to the recording, if anything has changed."""
        time = virtual_time.get_time()
        self._end_migrations(time)
        while self._coming_routes and self._coming_routes[0][0] <= time:
            _, self._routes = self._coming_routes.pop(0)
        revision = self.swarm.version, len(self.swarm.objects.stored["services"])
        if self._revision != revision:
            self._revision = revision
            self._specs = {
                spec["Name"]: self._read_version(spec["TaskTemplate"])
                for spec in self.swarm.objects.list_specs()
                if spec["Name"].startswith(application.SITES)
            }
        self._running = [
            task for task in self._running if self._get_state(task.id) == "running"
        ]
        tasks = tuple(self._running)
        moment = Moment(self._specs, tasks, dict(self._jobs), self._routes)
        if moment != self.now or moment.digests != self.now.digests:
            self.recording.moments.append(moment)

    def _end_migrations(self, time):
        for task_id, deadline in list(self._deadlines.items()):
            if self._get_state(task_id) == "running" and time >= deadline:
                raw = self.swarm.objects.tasks[task_id]
                code = self._read_version(raw["Spec"]).code
                fails = self.has_locked_table or "badsql" in code
                raw["Status"] = _make_exit(int(fails))
            state = self._get_state(task_id)
            if state != "running":
                del self._deadlines[task_id]
                for name, job in self._jobs.items():
                    if job.id == task_id:
                        self._jobs[name] = dataclasses.replace(job, state=state)

    def _fails(self, task):
        return task.role in ("web", "blog") and "broken" in str(task.version)

    def _get_state(self, task_id):
        raw = self.swarm.objects.tasks.get(task_id)
        return raw["Status"]["State"] if raw else "removed"

    def _prune_tasks(self):
        objects = self.swarm.objects
        slots = {}
        for raw in objects.tasks.values():
            slot = raw["ServiceID"], memory_tasks.get_slot(raw)
            slots.setdefault(slot, []).append(raw)
        for (service_id, _), tasks in slots.items():
            exists = service_id in objects.stored["services"]
            for raw in tasks[:-_TASK_HISTORY] if exists else tasks:
                if raw["Status"]["State"] in memory_tasks._ENDED:
                    del objects.tasks[raw["ID"]]

    def _read_version(self, template):
        container = template["ContainerSpec"]
        variables = dict(line.split("=", 1) for line in container.get("Env") or ())
        secrets = [variables.get(key, "") for key in application.ENV_FILES.values()]
        return Version(
            code=self._lab.describe(container["Image"]),
            command=" ".join(container.get("Args") or ()),
            variable=variables.get("MODE", ""),
            config=self._read_config(template, "site"),
            secret="".join(secrets),
            digest=container["Image"].partition("@")[2],
        )

    def _read_config(self, template, file):
        for reference in template["ContainerSpec"].get("Configs") or ():
            if reference["File"]["Name"].endswith(file):
                config = self.swarm.objects.stored["configs"].get(reference["ConfigID"])
                if config is None:
                    return "deleted"
                return base64.b64decode(config["Spec"]["Data"]).decode()
        return ""


def _make_exit(code):
    status = {"State": "complete", "Timestamp": virtual_time.format_time()}
    if code:
        status |= {"State": "failed", "Err": f"task: non-zero exit ({code})"}
    return status


def _read_routes(http):
    """Return the route of each site on port 443, from Traefik's configuration."""
    routes = {}
    for site in application.SITES:
        backend, middlewares = proxy.follow(http, f"https://{site}.example.org")
        if backend:
            service, _, port = backend.partition(":")
            kinds = frozenset(kind.lower() for one in middlewares for kind in one)
            access = kinds.intersection(application.ACCESS_RULES)
            routes[site] = Route(service.rstrip("."), port, access)
    return routes
