"""The team's application: its files for a commit, and what its services run in a swarm.

A commit is a dict of everything that people edit. The keys that begin with a stack's name
are that stack's settings.
"""

import base64
import dataclasses

from tests.team import lab as labs

STACKS = ("test", "prod")
SERVICES = ("web", "migrate", "db", "cache")
FIRST_COMMIT = {
    "web": "v0",
    "migrate": "v0",
    "db": "v0",
    "cache": "v0",
    "command": "v0",
    "variable": "v0",
    "config": "v0",
    **{f"{stack} level": "v0" for stack in STACKS},
    **{f"{stack} colleague": "v0" for stack in STACKS},
}
ENV_FILES = {".env": "DB_PASSWORD", "web.env": "API_TOKEN"}
"""The files that git ignores, and the entry in each."""


@dataclasses.dataclass(frozen=True)
class Image:
    """An image. The oracle cannot know the digest of one that is yet to be built."""

    version: str
    digest: str = dataclasses.field(default="", compare=False, repr=False)


@dataclasses.dataclass(frozen=True)
class Version:
    """What the containers of a service run."""

    image: Image
    command: str = ""
    variable: str = ""
    config: str = ""
    secret: str = ""

    def __str__(self):
        parts = vars(self) | {
            "image": f"{self.image.version} {self.image.digest[:13]}".strip()
        }
        return ", ".join(f"{name} {value}" for name, value in parts.items() if value)


@dataclasses.dataclass(frozen=True)
class Swarm:
    """What a stack's hosts show, without asking azure-swarm."""

    versions: dict[str, Version]
    """By service, what its running tasks have, or the last completed run of a job."""
    tasks: dict[str, list[str]]
    """The IDs of those tasks."""
    unsettled: set[str]
    """The services whose tasks do not all match their spec."""
    people: set[str]
    """Who may log in to any of the hosts."""


@dataclasses.dataclass(frozen=True)
class Application:
    """A web server, its migration job, a database with a volume, and a pulled cache."""

    builds_database: bool = True
    env_files: tuple[str, ...] = tuple(ENV_FILES)
    order: str = "stop-first"

    def find_tag(self, commit, service):
        """Return the public tag that a service runs; empty if it is built."""
        if service == "cache":
            return f"varnish:{commit['cache']}"
        if service == "db" and not self.builds_database:
            return f"mysql:{commit['db']}"
        return ""

    def declare(self, commit, stack, service):
        """Return what a commit asks for. The image is a tag, or a version to build."""
        image = Image(self.find_tag(commit, service) or commit[service])
        if service == "web":
            secret = commit.get(f"{stack} web.env", "")
            return Version(
                image, commit["command"], commit["variable"], commit["config"], secret
            )
        if service == "cache":
            return Version(image, variable=commit[f"{stack} level"])
        return Version(image, secret=commit.get(f"{stack} .env", ""))

    def make_compose(self, commit):
        password = ["DB_PASSWORD=${DB_PASSWORD}"] if ".env" in self.env_files else []
        web = {
            "build": "web",
            "command": [commit["command"]],
            "environment": {"MODE": commit["variable"]},
            "env_file": [name for name in self.env_files if name == "web.env"],
            "configs": ["site"],
            "healthcheck": {"test": ["CMD", "check"], "interval": "1s"},
            "depends_on": {"migrate": {"condition": "service_completed_successfully"}},
            "deploy": {
                "replicas": 2,
                "update_config": {"monitor": "1s", "order": self.order},
            },
        }
        migrate = {
            "build": "migrate",
            "environment": password,
            "depends_on": ["db"],
            "deploy": {"restart_policy": {"condition": "none"}},
        }
        tag = self.find_tag(commit, "db")
        db = {"image": tag} if tag else {"build": "db"}
        db |= {
            "environment": password,
            "volumes": ["data:/var/lib/mysql"],
            "deploy": labs.FAST,
        }
        cache = {
            "image": self.find_tag(commit, "cache"),
            "environment": {"MODE": "${LEVEL:-none}"},
            "deploy": labs.FAST,
        }
        return {
            "services": {"web": web, "migrate": migrate, "db": db, "cache": cache},
            "volumes": {"data": None},
            "configs": {"site": {"file": "site.conf"}},
        }

    def make_files(self, commit):
        """Return the config and the build contexts, by path."""
        files = {"site.conf": commit["config"]}
        for service in ("web", "migrate", "db"):
            files[f"{service}/Dockerfile"] = "FROM scratch\nCOPY version /\n"
            files[f"{service}/version"] = commit[service]
        return files

    def make_env_files(self, value):
        return {name: f"{ENV_FILES[name]}={value}\n" for name in self.env_files}


def observe(lab, stack):
    """Read the tasks and the operators on a stack's hosts."""
    swarm = Swarm({}, {}, set(), set())
    for name, spec in lab.specs(stack).items():
        objects = lab.machines[stack].swarm.objects
        service = name.removeprefix("notes_")
        ids = lab.tasks(name, stack) or lab.tasks(name, stack, "complete")[-1:]
        versions = [_read(lab, objects, objects.tasks[task]["Spec"]) for task in ids]
        if set(versions) != {_read(lab, objects, spec["TaskTemplate"])}:
            swarm.unsettled.add(service)
        if versions:
            swarm.versions[service] = versions[-1]
            swarm.tasks[service] = ids
    if machines := lab.machines.get(stack):
        for lines in machines.operators.values():
            swarm.people.update(line.split()[1] for line in lines)
    return swarm


def _read(lab, objects, template):
    container = template["ContainerSpec"]
    variables = dict(line.split("=", 1) for line in container.get("Env") or ())
    config = ""
    for reference in container.get("Configs") or ():
        stored = objects.stored["configs"].get(reference["ConfigID"])
        config = (
            base64.b64decode(stored["Spec"]["Data"]).decode() if stored else "deleted"
        )
    return Version(
        image=Image(
            lab.describe(container["Image"]), container["Image"].partition("@")[2]
        ),
        command=" ".join(container.get("Args") or ()),
        variable=variables.get("MODE", ""),
        config=config,
        secret="".join(variables.get(name, "") for name in ENV_FILES.values()),
    )
