"""A team that deploys examples/wordpress from several clones, with the installed wheel.

The hosts are real, and `--cloud azure` leads to the sandbox's emulator of Azure. So the
clones share only the git history and the state backend, as they would on Azure.
"""

import copy
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import urllib.parse
import urllib.request

import yaml

from tests import checkout, load, waiting
from tests.e2e import environment
from tests.installed import guide, team

EXAMPLE = checkout.ROOT / "examples/wordpress"
LAPTOP_PASSWORD = "laptop-only-password"
_IGNORED_FILES = {
    ".env": f"DB_NAME=blog\nDB_USER=editor\nDB_PASSWORD={LAPTOP_PASSWORD}\nHTTP_PORT=8090\n",
    "wordpress.env": "BANNER=Laptop\n",
}
_BUILD = "docker:index/remoteImage:RemoteImage"


class Clone:
    """A clone of the blog's repository."""

    def __init__(self, user):
        self.user = user
        self.folder = user.repository

    def run(self, line, typed=""):
        """Run `azure-swarm LINE --cloud azure`, which must not print a password."""
        words = [*shlex.split(line), "--cloud", "azure"]
        done = self.user.start("azure-swarm", *words, typed=typed)
        output = done.stdout + done.stderr
        print(f"{self.folder}$ azure-swarm {line}\n{output}")
        assert LAPTOP_PASSWORD not in output
        assert team.PASSWORD not in output
        return done

    def must(self, line, typed=""):
        """Run a command that must succeed, and return its standard output."""
        done = self.run(line, typed)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def export(self, stack):
        """Return a stack's state, including its secrets."""
        line = (
            f"azure-swarm pulumi stack export --show-secrets -s {stack} --cloud azure"
        )
        return json.loads(self.user.start(*line.split()).stdout)

    def open_site(self, stack):
        """Return the blog of a deployed stack."""
        outputs = self.must(f"pulumi stack output --json -s {stack}")
        return Site(self.user.sandbox, json.loads(outputs))

    def configure(self, stack, **settings):
        """Change settings in a stack's file. None removes a setting."""
        file = self.folder / f"deploy/Pulumi.{stack}.yaml"
        content = yaml.safe_load(file.read_text())
        for key, value in settings.items():
            content["config"][f"blog:{key}"] = value
            if value is None:
                del content["config"][f"blog:{key}"]
        file.write_text(yaml.safe_dump(content))

    def edit(self, name, pattern, replacement):
        """Commit a change of one file."""
        file = self.folder / name
        file.write_text(re.sub(pattern, replacement, file.read_text(), count=1))
        self.user.commit()

    def write_heading(self, heading):
        """Commit a theme with another heading, which may contain PHP."""
        self.edit("theme/index.php", "<h1>.*</h1>", f"<h1>{heading}</h1>")

    def list_builds(self):
        """Return the IDs of the images that were built for test, by their local names."""
        return {
            resource["outputs"]["name"]: resource["outputs"]["imageId"]
            for resource in self.export("test")["deployment"]["resources"]
            if resource["type"] == _BUILD
        }

    def clone(self, folder):
        """Return a clone as on a new machine, without ignored files or built images.

        All clones share one Docker engine, so the blog's images are removed from it.
        Another umask keeps the layer cache from reproducing their digests.
        """
        environment.docker("image", "rm", "--force", *self.list_builds())
        user = copy.copy(self.user)
        user.repository = folder / "blog"
        command = ["git", "clone", "--quiet", self.folder, user.repository]
        subprocess.run(command, umask=0o002, check=True)
        (user.repository / "deploy/.venv").symlink_to(self.folder / "deploy/.venv")
        (user.repository / ".git/info/exclude").write_text(".venv\n")
        assert not any((user.repository / name).exists() for name in _IGNORED_FILES)
        return Clone(user)


class Site:
    """The blog in a deployed stack, observed over HTTP and in the host's Docker engine."""

    def __init__(self, sandbox, outputs):
        (node,) = outputs["nodes"]
        containers = sandbox.containers()
        (self._host,) = [name for name in containers if node["name"] in name]
        self.url = outputs["ingress"]["blog_wordpress:8090"]

    def install(self):
        """Fill in the installation form of WordPress, which creates the first post."""
        form = {
            "weblog_title": "Blog",
            "user_name": "editor",
            "admin_password": "editor-password",
            "admin_password2": "editor-password",
            "admin_email": "editor@example.org",
        }
        url = f"{self.url}/wp-admin/install.php?step=2"
        body = urllib.parse.urlencode(form).encode()
        with urllib.request.urlopen(url, body, timeout=120) as response:
            assert b"Success" in response.read()

    def read(self, element="h1"):
        """Return an element of the front page, which must show the database's post."""
        page = waiting.wait_for(
            lambda: waiting.read_page(self.url), 60, "the blog responds"
        )
        assert "<h2>Hello world!</h2>" in page
        return re.search(f"<{element}>(.*)</{element}>", page)[1]

    def load(self):
        """Return a client that requests the front page twice a second."""
        url = urllib.parse.urlsplit(self.url)
        return load.Load(
            url.port,
            fresh=1,
            kept=0,
            pause=0.5,
            host=url.hostname,
            requests=[("GET", "/", None)],
        )

    def docker(self, *words):
        """Run docker on the host."""
        return environment.docker("exec", self._host, "docker", *words)

    def list_containers(self):
        """Return the ID of the running container of each service."""
        columns = '{{.Label "com.docker.swarm.service.name"}} {{.ID}}'
        rows = self.docker("ps", "--format", columns).splitlines()
        containers = dict(row.split() for row in rows)
        assert sorted(containers) == ["blog_db", "blog_wordpress", "wiki_pages"]
        return containers

    def read_spec(self, service):
        """Return the ContainerSpec of a service."""
        (found,) = json.loads(self.docker("service", "inspect", service))
        return found["Spec"]["TaskTemplate"]["ContainerSpec"]


def create_project(user, folder):
    """Return the first clone after `init`, with the empty one-host stacks test and prod."""
    shutil.copytree(EXAMPLE, user.repository, dirs_exist_ok=True)
    shutil.copytree(pathlib.Path(__file__).with_name("wiki"), user.repository / "wiki")
    with (user.repository / ".dockerignore").open("a") as ignored:
        ignored.write("wiki\n")
    for name, text in _IGNORED_FILES.items():
        (user.repository / name).write_text(text)
    user.create_repository()
    user.run("azure-swarm", "init", "--location", "swedencentral")
    user.run("azure-swarm", "setup")

    clone = Clone(guide.make_operator(user, folder))
    for stack, network in (("test", "10.74.0.0/16"), ("prod", "10.75.0.0/16")):
        clone.configure(
            stack,
            managers="1",
            monitoring=None,
            addressSpace=network,
            applications=["blog=../compose.yaml", "wiki=../wiki/compose.yaml"],
            # The sandbox's operator is in the second network.
            operatorNetworks=["20.1.2.3/32", "203.0.113.0/24"],
            **dict.fromkeys(["backups", "lock", "protect", "zones", "registrySku"]),
        )
        clone.must(f"pulumi stack init {stack} -s {stack}")
    user.commit()
    return clone
