"""The team's two applications, and their files for a commit.

`notes` has a web server, a worker and a migration from one `build: .`, and a database.
`blog` has one pulled web server. Each web server has a site.

A commit is a dict of everything that people edit. A key that begins with a stack's name is
a setting of that stack. The keys in `ROLES` have the name of a service, or "" without it.
"""

import dataclasses
import json
import re

from tests.team import lab as labs

STACKS = ("test", "prod")
SITES = ("notes", "blog")
ROLES = ("web", "worker", "migrate")
SOURCES = {**dict.fromkeys(ROLES, "notes"), "db": "db", "blog": "blog"}
"""By role, the source of a service's image, which is also a key of the commit."""
FIRST_COMMIT = {
    **dict.fromkeys(["notes", "blog", "db", "command", "variable", "config"], "v0"),
    **{role: role for role in ROLES},
    **{f"{site} port": "8000" for site in SITES},
    **{f"{site} access": "" for site in SITES},
    **{f"{stack} level": "v0" for stack in STACKS},
    **{f"{stack} colleague": "v0" for stack in STACKS},
}
ENV_FILES = {".env": "DB_PASSWORD", "web.env": "API_TOKEN"}
"""The files that git ignores, and the entry in each."""
SECRET = "private-value"
"""The beginning of every value in an env file."""
ACCESS_RULES = {
    "basicauth": ("users", "ada:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="),
    "ipallowlist": ("sourcerange", "198.51.100.0/24"),
}
FAULTS = ("typo", "badsql", "broken")
"""The words in a version that make its build, its migration or its web server fail."""
_NOT_CODE = (".git*", "*.env", "blog", "db", "deploy", "site.conf", "web")


@dataclasses.dataclass(frozen=True)
class Application:
    """The choices that a team makes once."""

    builds_database: bool = True
    env_files: tuple[str, ...] = tuple(ENV_FILES)
    order: str = "stop-first"
    ignores_compose: bool = False
    """Whether .dockerignore has the compose file. Otherwise, its edits change the digest."""
    omitted: tuple[str, ...] = ()
    """The roles that the first commit does not have."""
    has_sites: bool = True

    def make_first_commit(self):
        return FIRST_COMMIT | dict.fromkeys(self.omitted, "")

    def is_built(self, source):
        return source == "notes" or (source == "db" and self.builds_database)

    def get_code(self, commit, source):
        """Return the version that a commit builds, or the tag that it pulls."""
        if source == "db":
            return commit["db"] if self.builds_database else f"mysql:{commit['db']}"
        version = f"{commit[source]}-port{commit[f'{source} port']}"
        return version if source == "notes" else f"ghost:{version}"

    def make_compose(self, commit):
        """Return the compose file of `notes`."""
        password = ["DB_PASSWORD=${DB_PASSWORD}"] if ".env" in self.env_files else []
        web = {
            "build": ".",
            "command": [commit["command"]],
            "environment": {"MODE": commit["variable"]},
            "env_file": [name for name in self.env_files if name == "web.env"],
            "configs": ["site"],
            "healthcheck": {"test": ["CMD", "check"], "interval": "1s"},
            "deploy": {
                "replicas": 2,
                "update_config": {"monitor": "1s", "order": self.order},
                "labels": self._make_labels(commit, "notes"),
            },
        }
        if job := commit["migrate"]:
            web["depends_on"] = {job: {"condition": "service_completed_successfully"}}
        worker = {"build": ".", "environment": password, "deploy": labs.FAST}
        migrate = {
            "build": ".",
            "environment": password,
            "depends_on": ["db"],
            "deploy": {"restart_policy": {"condition": "none"}},
        }
        tag = self.get_code(commit, "db")
        db = {"build": "db"} if self.builds_database else {"image": tag}
        db |= {
            "environment": password,
            "volumes": ["data:/var/lib/mysql"],
            "deploy": labs.FAST,
        }
        by_role = {"web": web, "worker": worker, "migrate": migrate}
        services = {commit[role]: by_role[role] for role in ROLES if commit[role]}
        return {
            "services": services | {"db": db},
            "volumes": {"data": None},
            "configs": {"site": {"file": "site.conf"}},
        }

    def make_blog(self, commit):
        """Return the compose file of `blog`."""
        blog = {
            "image": self.get_code(commit, "blog"),
            "environment": {"MODE": "${LEVEL:-none}"},
            "deploy": labs.FAST | {"labels": self._make_labels(commit, "blog")},
        }
        return {"services": {"blog": blog}}

    def make_files(self, commit):
        """Return the configs, the build contexts and the blog, by path."""
        ignored = [*_NOT_CODE, "compose.yaml"] if self.ignores_compose else _NOT_CODE
        dockerfile = "FROM scratch\nCOPY . /app\n"
        return {
            ".dockerignore": "\n".join(ignored),
            "Dockerfile": dockerfile,
            "version": self.get_code(commit, "notes"),
            "site.conf": commit["config"],
            "db/Dockerfile": dockerfile,
            "db/version": commit["db"],
            "blog/compose.yaml": json.dumps(self.make_blog(commit)),
        }

    def has_same_files(self, name, commit, other):
        """True if an application has the same compose file and configs in two commits."""
        if name == "blog":
            return self.make_blog(commit) == self.make_blog(other)
        has_same_config = commit["config"] == other["config"]
        return has_same_config and self.make_compose(commit) == self.make_compose(other)

    def make_env_files(self, value):
        return {name: f"{ENV_FILES[name]}={value}\n" for name in self.env_files}

    def make_settings(self, commit, stack):
        settings = {
            "applications": ["notes=../compose.yaml", "blog=../blog/compose.yaml"],
            "variables": {"LEVEL": commit[f"{stack} level"]},
        }
        if self.has_sites:
            settings |= {"sites": "true", "publicPorts": [80, 443]}
        return settings

    def _make_labels(self, commit, site):
        if not self.has_sites:
            return {}
        labels = {
            f"routers.{site}.rule": f"Host(`{site}.example.org`)",
            f"services.{site}.loadbalancer.server.port": commit[f"{site} port"],
        }
        if rule := commit[f"{site} access"]:
            option, value = ACCESS_RULES[rule]
            labels[f"routers.{site}.middlewares"] = f"{site}-{rule}"
            labels[f"middlewares.{site}-{rule}.{rule}.{option}"] = value
        return {f"traefik.http.{key}": value for key, value in labels.items()}


def list_services(commit):
    """List the full names of a commit's services."""
    names = [f"notes_{commit[role]}" for role in ROLES if commit[role]]
    return [*names, "notes_db", "blog_blog"]


def select(entries, name):
    """Return the entries for the services or the site of one application."""
    return {key: value for key, value in entries.items() if key.startswith(name)}


def replace_files(commit, name, other):
    """Return a commit in which one application has the files of another commit."""
    keys = [key for key in FIRST_COMMIT if not key.startswith(STACKS)]
    return commit | {
        key: other[key] for key in keys if key.startswith("blog") == (name == "blog")
    }


def get_owner(source):
    """Return the application that has a source."""
    return "blog" if source == "blog" else "notes"


def get_values(commit, stack, role):
    """Return what a commit gives a service apart from its image."""
    if role == "blog":
        return {"variable": commit[f"{stack} level"]}
    if role == "web":
        values = {key: commit[key] for key in ("command", "variable", "config")}
        return values | {"secret": commit.get(f"{stack} web.env", "")}
    return {"secret": commit.get(f"{stack} .env", "")}


def get_access(commit, site):
    return frozenset(commit[f"{site} access"].split())


def get_role(service):
    """Return the role of a service, such as `web` for `notes_web17`."""
    return re.search("_([a-z]+)", service)[1]


def get_source(service):
    return SOURCES[get_role(service)]


def get_port(code):
    """Return the port on which a version of a web server listens."""
    return re.search(r"-port(\d+)", code)[1]


def is_faulty(text):
    return any(word in text for word in FAULTS)
