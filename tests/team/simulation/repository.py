"""The branch main, two people's laptops, and CI with a fresh runner for each job."""

import dataclasses
import functools
import itertools
import shlex

from azure_swarm.providers.swarm.types import keys
from tests.team.simulation import application


class Repository:
    """The project after `init`, and its checkouts."""

    def __init__(self, lab, app):
        self.main = []
        """The commits, the oldest first. Each has its position as `number`."""
        self._app = app
        self._commits = {}
        self._hashes = {}
        self._jobs = itertools.count(1)

        commit = app.make_first_commit()
        files = app.make_files(commit) | app.make_env_files("none")
        del files["blog/compose.yaml"]
        files[".gitignore"] = "*.env\n"
        compose = dataclasses.replace(app, has_sites=False).make_compose(commit)
        ada = lab.start(files=files, stacks=application.STACKS, **compose)
        self.push(ada, commit)
        self.laptops = {"ada": ada, "bob": self._clone("bob")}
        self.laptops["bob"].variables["PULUMI_OPTION_SKIP_PREVIEW"] = "true"

    @property
    def head(self):
        return self.main[-1]

    def get_commit(self, checkout):
        return self._commits[checkout.name]

    def pull(self, actor):
        """Return a checkout of the newest commit: a person's laptop, or a new runner."""
        if actor not in self.laptops:
            return self._clone(f"runner-{next(self._jobs)}")
        laptop = self.laptops[actor]
        if self._commits[actor] is not self.head:
            laptop.git("fetch", str(self._origin.folder), "main")
            laptop.git("reset", "--hard", "FETCH_HEAD")
            self._commits[actor] = self.head
        return laptop

    def find_commit(self, prefix):
        """Return the commit whose hash begins with a prefix."""
        (name,) = [one for one in self._hashes if one.startswith(prefix)]
        return self._hashes[name]

    def restore(self, checkout, command):
        """Run a `git restore` that a refusal has printed, in a clone that is not used again."""
        _, *words = shlex.split(command)
        checkout.git(*words)
        source = self.find_commit(words[1].removeprefix("--source="))
        name = "blog" if "blog/" in command else "notes"
        own = self._commits[checkout.name]
        self._commits[checkout.name] = application.replace_files(own, name, source)

    def write_files(self, checkout, name, other):
        """Give an application the files of another commit, in a clone that is not used again."""
        commit = application.replace_files(self._commits[checkout.name], name, other)
        self._write(checkout, commit)
        self._hashes[checkout.commit()] = self._commits[checkout.name] = commit

    def _write(self, checkout, commit):
        checkout.compose(**self._app.make_compose(commit))
        for name, text in self._app.make_files(commit).items():
            checkout.write(name, text)

    def push(self, laptop, commit):
        """Write a commit's files, and make it the head of main."""
        self._write(laptop, commit)
        for stack in application.STACKS:
            people = ["ada", commit[f"{stack} colleague"]]
            operators = {name: _create_key(name) for name in people}
            settings = self._app.make_settings(commit, stack)
            laptop.set(stack, operators=operators, **settings)
        self._origin = laptop
        self.main.append(commit | {"number": len(self.main)})
        self._hashes[laptop.commit()] = self._commits[laptop.name] = self.head

    def _clone(self, name):
        self._commits[name] = self.head
        return self._origin.clone(name)


@functools.cache
def _create_key(name):
    return keys.create_authority(name)["operatorPublicKey"]
