"""Two people with laptops, and CI with a fresh runner for each job."""

import dataclasses
import functools
import itertools
import re

from azure_swarm.providers.swarm.types import keys
from tests.team.simulation import application, oracle

_ADVICE = re.compile(r"azure-swarm (env import[^'`\n]*?) --cloud azure")
_SIGNALS = 128
_SECRET = "private-value"


@dataclasses.dataclass(frozen=True)
class Event:
    """Something that a person or CI does."""

    kind: str
    actor: str = "ada"
    stack: str = "test"
    subject: str = ""
    """A key of the commit, a service, or an option of `up`."""
    value: str = ""
    age: int | None = None
    """Names a release: 0 is the newest, 1 the one before."""
    is_stale: bool = False
    """Whether the person has forgotten to pull."""


class Team:
    """The checkouts, the branch main, and an oracle for each stack."""

    def __init__(self, lab, app):
        self.story = []
        """One line for each thing that has happened."""
        self.output = ""
        """The output of the last command."""
        self._lab = lab
        self._app = app
        self._jobs = itertools.count(1)
        self._oracles = {
            stack: oracle.Oracle(app, stack, lab.tags) for stack in application.STACKS
        }
        lab.fails = self._fails_health_check

        commit = application.FIRST_COMMIT
        files = app.make_files(commit) | app.make_env_files(f"{_SECRET}-ada")
        files[".gitignore"] = "*.env\n"
        ada = lab.start(
            files=files, stacks=application.STACKS, **app.make_compose(commit)
        )
        self._main = []
        # The commit in each checkout, and the value in its env files.
        self._commits = {}
        self._local = {}
        self._push(ada, commit)
        self.laptops = {"ada": ada, "bob": ada.clone("bob")}
        self.laptops["bob"].variables["PULUMI_OPTION_SKIP_PREVIEW"] = "true"
        self._commits["bob"] = commit
        for name in self.laptops:
            self.edit_env(Event("edit_env", name, value=name))
        self.story.clear()

    def play(self, event):
        """Call the method of an event's kind. False if the event is impossible now."""
        return getattr(self, event.kind)(event)

    def edit(self, event):
        """Commit a change of code, compose file, config, settings or people."""
        if self._main[-1][event.subject] == event.value:
            return False
        self.story.append(f"{event.actor} commits {event.subject} = {event.value}")
        self._push(
            self._pull(event.actor), self._main[-1] | {event.subject: event.value}
        )
        return True

    def revert(self, event):
        """Commit the last good value before the current one."""
        values = [commit[event.subject] for commit in self._main]
        earlier = [
            value for value in values if value != values[-1] and value.startswith("v")
        ]
        return bool(earlier) and self.edit(
            dataclasses.replace(event, value=earlier[-1])
        )

    def edit_env(self, event):
        """Change the env files on a laptop."""
        if not self._app.env_files:
            return False
        self.story.append(
            f"{event.actor} writes {event.value} into the local env files"
        )
        self._local[event.actor] = f"{_SECRET}-{event.value}"
        for name, text in self._app.make_env_files(self._local[event.actor]).items():
            self.laptops[event.actor].write(name, text)
        return True

    def import_env(self, event):
        """Store a laptop's env files in a stack."""
        if self._app.env_files:
            self._import(event.actor, event.stack, f"env import -s {event.stack}")
        return bool(self._app.env_files)

    def move_tag(self, event):
        """Let the publisher of an image push to its tag."""
        if tag := self._app.find_tag(self._main[-1], event.subject):
            self.story.append(f"the tag {tag} moves to {event.value}")
            self._lab.tags[tag] = event.value
        return bool(tag)

    def up(self, event):
        if event.subject and not self._oracles[event.stack].good:
            return False
        self._deploy(event, f"up --yes {event.subject}")
        return True

    def pulumi_up(self, event):
        self._deploy(event, "pulumi up --yes --skip-preview")
        return True

    def promote(self, event):
        source = self._oracles["test"]
        if not source.good:
            return False
        line = "promote --from test --yes"
        if number := self._find_release("test", event.age):
            line += f" --release {number}"
        last = number or source.current
        versions = [release for key, release in source.releases.items() if key <= last]
        self._deploy(dataclasses.replace(event, stack="prod"), line, versions)
        return True

    def rollback(self, event):
        judge = self._oracles[event.stack]
        if not judge.good:
            return False
        number = self._find_release(event.stack, event.age)
        line = f"rollback {number or ''} --yes"
        if event.subject:
            line += f" --service {event.subject}"
        checkout = self._open(event)
        result = self._run(checkout, event.stack, line)
        judge.check_rollback(
            number, event.subject, result.code, self._observe(event.stack)
        )
        if result.code == 0:
            rows = checkout.must(f"releases --json -s {event.stack}").json
            running = (row["number"] for row in rows if row["running"])
            judge.check_running(next(running, None))
        return True

    def lift(self, event):
        self._oracles[event.stack].lift()
        return self._run_without_effect(event, "rollback --lift --yes")

    def refresh(self, event):
        return self._run_without_effect(event, "refresh --yes")

    def _run_without_effect(self, event, line):
        judge = self._oracles[event.stack]
        if not judge.good:
            return False
        result = self._run(self._open(event), event.stack, line)
        oracle.require(result.code == 0, f"'{line}' works on every machine")
        judge.check_unchanged(self._observe(event.stack))
        return True

    def _deploy(self, event, line, promoted=None):
        judge = self._oracles[event.stack]
        checkout = self._open(event)
        commit = self._commits[checkout.name]
        builds = len(checkout.builds)
        result = self._run(checkout, event.stack, line)

        advice = _ADVICE.findall(result.text)
        is_stored = all(
            f"{event.stack} {name}" in commit for name in self._app.env_files
        )
        if result.code and advice and not is_stored:
            judge.check_unchanged(self._observe(event.stack))
            person = event.actor if event.actor in self.laptops else "ada"
            for command in dict.fromkeys(advice):
                self._import(person, event.stack, command)
            self._deploy(dataclasses.replace(event, is_stale=False), line, promoted)
            return

        request = oracle.Request(commit, event.subject, promoted)
        judge.check_deployment(request, result.code, self._observe(event.stack))
        if promoted or event.subject == "--keep-images":
            oracle.require(len(checkout.builds) == builds, "The command builds nothing")
        if result.code == 0:
            rows = checkout.must(f"releases --json -s {event.stack}").json
            number = max((row["number"] for row in rows), default=0)
            self.story[-1] += f", release {number}"
            judge.check_release(number)

    def _import(self, person, stack, line):
        checkout = self._pull(person)
        result = self._run(checkout, stack, line.replace(f"-s {stack}", ""))
        oracle.require(result.code == 0, "The advice of a refusal works")
        named = set(line.split()) & set(self._app.env_files)
        stored = {
            f"{stack} {name}": self._local[person]
            for name in named or self._app.env_files
        }
        self._push(checkout, self._main[-1] | stored)

    def _run(self, checkout, stack, line):
        line = " ".join([*line.split(), "-s", stack])
        behind = (
            " (not pulled)" if self._commits[checkout.name] != self._main[-1] else ""
        )
        self.story.append(f"{checkout.name}{behind}$ {line}")
        if line.startswith("pulumi "):
            result = checkout.pulumi(line.removeprefix("pulumi "))
        else:
            result = checkout.run(line)
        if result.code > _SIGNALS:
            # The command ran in this process, so it caught a signal for the simulation.
            raise KeyboardInterrupt
        self.story[-1] += " -> fails" if result.code else " -> succeeds"
        self.output = result.text

        oracle.require(_SECRET not in result.text, "No command prints a secret")
        oracle.require("Traceback" not in result.text, "No command crashes")
        for other in self._oracles.keys() - {stack}:
            self._oracles[other].check_unchanged(self._observe(other))
        return result

    def _open(self, event):
        """Return the checkout in which an event's command runs."""
        if event.actor in self.laptops:
            return (
                self.laptops[event.actor] if event.is_stale else self._pull(event.actor)
            )
        runner = self._origin.clone(f"runner-{next(self._jobs)}")
        self._commits[runner.name] = self._main[-1]
        return runner

    def _pull(self, person):
        laptop = self.laptops[person]
        if self._commits[person] is not self._main[-1]:
            laptop.git("fetch", str(self._origin.folder), "main")
            laptop.git("reset", "--hard", "FETCH_HEAD")
            self._commits[person] = self._main[-1]
        return laptop

    def _push(self, laptop, commit):
        """Write a commit's files, and make it the head of main."""
        laptop.compose(**self._app.make_compose(commit))
        for name, text in self._app.make_files(commit).items():
            laptop.write(name, text)
        for stack in application.STACKS:
            people = ["ada", commit[f"{stack} colleague"]]
            laptop.set(
                stack,
                operators={name: _create_key(name) for name in people},
                variables={"LEVEL": commit[f"{stack} level"]},
            )
        laptop.commit()
        self._origin = laptop
        self._main.append(commit)
        self._commits[laptop.name] = commit

    def _find_release(self, stack, age):
        numbers = sorted(self._oracles[stack].releases, reverse=True)
        return None if age is None else numbers[min(age, len(numbers) - 1)]

    def _observe(self, stack):
        return application.observe(self._lab, stack)

    def _fails_health_check(self, container):
        return (
            "broken"
            in f"{self._lab.describe(container['Image'])} {container.get('Env')}"
        )


@functools.cache
def _create_key(name):
    return keys.create_authority(name)["operatorPublicKey"]
