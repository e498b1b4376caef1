"""Plays the events of a team, and checks the invariants after each command."""

import dataclasses
import re
from unittest import mock

from azure_swarm.operate.health import endpoints, site_probes
from azure_swarm.releases import requests
from tests.team import ahead
from tests.team.model import kills
from tests.team.simulation import application, history, invariants, repository, swarms

_IMPORT = re.compile(r"azure-swarm (env import[^'`\n]*?) --cloud azure")
_ADVICE = re.compile(
    r"(?:[Rr]un\s+'|\n> )azure-swarm ((?:up|promote|rollback)\b[^'\n]*)"
)
_RESTORE = re.compile(r"first run '(git restore [^']*)'\. To deploy")
_KEPT = re.compile(r"Application '(\w+)' keeps its deployed files of commit (\w+)")
_PROMOTING = re.compile(r"Promoting release (\d+)")
_ADVICE_WORKS = "The advice after a failure leads to one complete release."
_SIGNALS = 128
_SECONDS_TO_NOTICE = 30
"""How long the swarm continues after a kill, before anybody runs the next command."""


@dataclasses.dataclass(frozen=True)
class Event:
    """Something that a person or CI does."""

    kind: str
    actor: str = "ada"
    stack: str = "test"
    subject: str = ""
    """A key of the commit, a role, an argument of `up`, or whose advice to follow."""
    value: str = ""
    age: int | None = None
    """Names a release: 0 is the newest, 1 the one before."""
    is_stale: bool = False
    """Whether the person has forgotten to pull."""
    kill: int | str | None = None
    """Kills the command after this many changes in the swarm, or when a role starts."""


class Team:
    """Each kind of event is a method, which returns False if the event is impossible now."""

    def __init__(self, lab, app):
        self.story = []
        """One line for each thing that has happened."""
        self.violations = {}
        """The output of the command for each invariant that has been violated."""
        self.swarms = swarms.Swarms(lab)
        self.repository = repository.Repository(lab, app)
        self._lab = lab
        self._app = app
        test = history.History(app, "test", lab.tags)
        prod = history.History(app, "prod", lab.tags, upstream=test)
        self._histories = {"test": test, "prod": prod}
        self._last_deployments = {}
        self._local_secrets = {}

        # The sites exist only in memory, so `status` must not connect to them.
        lab.enter_context(mock.patch.object(endpoints, "probe_all", return_value={}))
        lab.enter_context(
            mock.patch.object(site_probes, "take_survey", return_value=None)
        )
        for name in self.repository.laptops:
            self.edit_env(Event("edit_env", name, value=name))
        self.story.clear()

    def play(self, event):
        return getattr(self, event.kind)(event)

    def edit(self, event):
        """Commit a change of code, services, routes, config, settings or people."""
        head = self.repository.head
        if head[event.subject] == event.value:
            return False
        self._tell(f"{event.actor} commits {event.subject} = {event.value!r}")
        laptop = self.repository.pull(event.actor)
        self.repository.push(laptop, head | {event.subject: event.value})
        return True

    def revert(self, event):
        """Commit the last good value before the current one."""
        *earlier, current = [commit[event.subject] for commit in self.repository.main]
        for value in reversed(earlier):
            if value != current and not application.is_faulty(value):
                return self.edit(dataclasses.replace(event, value=value))
        return False

    def fix(self, event):
        """Remove every cause of a failure, with the event's value or else by reverting."""
        watcher = self.swarms[event.stack]
        was_locked = watcher.has_locked_table
        if was_locked:
            self._tell(f"the table in {event.stack} is unlocked")
            watcher.has_locked_table = False
        head = self.repository.head
        faulty = [key for key in head if application.is_faulty(str(head[key]))]
        for key in faulty:
            change = self.edit if event.value else self.revert
            change(dataclasses.replace(event, subject=key))
        return was_locked or bool(faulty)

    def lock_table(self, event):
        """Let the migrations of a stack fail until the next fix."""
        self._tell(f"a table in {event.stack} is locked")
        self.swarms[event.stack].has_locked_table = True
        return True

    def edit_env(self, event):
        """Change the env files on a laptop."""
        if not self._app.env_files:
            return False
        self._tell(f"{event.actor} writes {event.value} into the local env files")
        secret = self._local_secrets[event.actor] = (
            f"{application.SECRET}-{event.value}"
        )
        for name, text in self._app.make_env_files(secret).items():
            self.repository.laptops[event.actor].write(name, text)
        return True

    def import_env(self, event):
        """Store a laptop's env files in a stack."""
        if self._app.env_files:
            self._import(event, "env import")
        return bool(self._app.env_files)

    def move_tag(self, event):
        """Let the publisher of an image push to its tag."""
        if self._app.is_built(event.subject):
            return False
        tag = self._app.get_code(self.repository.head, event.subject)
        self._tell(f"the tag {tag} moves to {event.value}")
        self._lab.tags[tag] = event.value
        return True

    def up(self, event):
        if event.subject and not self._histories[event.stack].good:
            return False
        self._deploy(event, f"up --yes {event.subject}")
        return True

    def up_application(self, event):
        """Release one application."""
        return self.up(event)

    def pulumi_up(self, event):
        self._deploy(event, "pulumi up --yes --skip-preview")
        return True

    def promote(self, event):
        if not self._histories["test"].good:
            return False
        line = "promote --from test --yes"
        if number := self._find_release("test", event.age):
            # adr/releases.md, "Limits": such a release would run the job that it had suspended.
            if self._histories["test"].releases[number].has_rejected_job:
                return False
            line += f" --release {number}"
        self._deploy(dataclasses.replace(event, stack="prod"), line)
        return True

    def rollback(self, event):
        if not self._histories[event.stack].good:
            return False
        line = f"rollback {self._find_release(event.stack, event.age) or ''} --yes"
        services = self.swarms[event.stack].now.specs
        if named := [
            one for one in services if application.get_role(one) == event.subject
        ]:
            line += f" --service {named[-1]}"
        self._run(event, line)
        return True

    def lift(self, event):
        return self._maintain(event, "rollback --lift --yes")

    def refresh(self, event):
        return self._maintain(event, "refresh --yes")

    def lose_swarm(self, event):
        """Delete all managers, and follow "All managers are lost" in docs/disasters.md."""
        past = self._histories[event.stack]
        watcher = self.swarms[event.stack]
        if not past.good or watcher.has_locked_table:
            return False
        if not all(map(past.can_recover_with, past.files["notes"])):
            return False

        self._tell(f"the swarm of {event.stack} is lost")
        checkout = self.repository.pull("ci")
        lost = watcher.now
        watcher.lose(event.stack)
        checkout.must(f"refresh --force --yes -s {event.stack}")
        line = "up --keep-images --yes"
        if any(map(past.may_be_mixed, application.SITES)):
            preview = checkout.run(f"preview --keep-images -s {event.stack}")
            if history.MIXTURE in ahead.unwrap(preview.text):
                self._restore_all(checkout, past)
                line += " --use-checkout"
        command = self._run(event, line, checkout, lost)
        self._last_deployments[event.stack] = command
        return True

    def _restore_all(self, checkout, past):
        """Give a clone the files of each application's last successful deployment."""
        for name in application.SITES:
            self.repository.write_files(checkout, name, past.files[name][0])

    def follow_advice(self, event):
        """Run the commands that a failed deployment printed, or those that `status` prints."""
        failure = self._last_deployments.get(event.stack)
        if not failure or failure.code == 0 or not failure.has_changed_services:
            return False
        text = failure.text
        is_mixed = len(failure.after.list_codes("notes")) > 1
        needs_advice = True
        if event.subject == "status" or failure.is_killed or "pulumi" in failure.words:
            text = self._run(event, "status").text
            needs_advice = is_mixed
        if "add its options" in text and "--build" in failure.words:
            text = text.replace("> azure-swarm up", "> azure-swarm up --build")
        lines = _list_advice(text)
        self._tell(f"{event.actor} follows the advice {lines}")
        if needs_advice and not lines:
            self._report(_ADVICE_WORKS, f"there is no advice in {text!r}", failure)

        while lines:
            line = lines.pop(0)
            if not line.startswith("rollback"):
                self.fix(event)
            if line.startswith("promote") and not self._is_head_tested():
                self._deploy(Event("up"), "up --yes")
            # adr/releases.md, "Limits": a rollback does not change a service that is newer.
            was_partial = self._histories[event.stack].has_newer_service
            command = self._deploy(event, f"{line} --yes")
            # releases.md, "Bring a change to production": `promote` refuses what test has
            # rolled back. An invariant checks that it may.
            if "a version that stack test has rolled back" in command.text:
                break
            codes = command.after.list_codes("notes")
            is_partial = command.rolls_back and (
                command.has_changed_services or was_partial
            )
            if is_partial and command.code and (rest := _list_advice(command.text)):
                # An invariant checks that this rollback could not have been complete.
                lines = rest
            elif command.code or (len(codes) > 1 and (command.deploys or not lines)):
                self._report(_ADVICE_WORKS, f"notes runs {sorted(codes)}", command)
        return True

    def _is_head_tested(self):
        release = self._histories["test"].current
        return release and release.commit is self.repository.head

    def _maintain(self, event, line):
        if not self._histories[event.stack].good:
            return False
        command = self._run(event, line)
        if command.code:
            self._report("Maintenance works on every machine.", line, command)
        return True

    def _deploy(self, event, line):
        """Run a deployment. If it asks for the env files, import them and repeat it.

        If it refuses the checkout's files, CI restores them for a promotion. Others insist.
        """
        checkout = self._open(event)
        command = self._run(event, line, checkout)
        for _ in range(len(application.SITES) + 1):
            restore = _RESTORE.search(ahead.unwrap(command.text))
            if command.code and (advice := _IMPORT.findall(command.text)):
                for advised in dict.fromkeys(advice):
                    self._import(event, advised)
                checkout = self.repository.pull(event.actor)
            elif not command.is_refused_for_files:
                break
            elif event.actor == "ci" and "promote" in line:
                self._tell("ci restores the files of the release")
                self.repository.restore(checkout, restore[1])
            else:
                line += " --use-checkout"
            command = self._run(event, line, checkout)
        self._last_deployments[event.stack] = command
        return command

    def _import(self, event, line):
        person = event.actor if event.actor in self.repository.laptops else "ada"
        command = self._run(Event("import_env", person, event.stack), f"{line} --yes")
        if command.code:
            self._report("The advice of a refusal works.", line, command)
        named = set(line.split()) & set(self._app.env_files)
        stored = {
            f"{event.stack} {name}": self._local_secrets[person]
            for name in named or self._app.env_files
        }
        laptop = self.repository.laptops[person]
        self.repository.push(laptop, self.repository.head | stored)

    def _run(self, event, line, checkout=None, lost=None):
        """Run a command, check it, and add it to the stack's history.

        `lost` is the last moment of a swarm that the command replaces.
        """
        checkout = checkout or self._open(event)
        words = line.replace("--cloud azure", "").split()
        if "-s" not in words:
            words += ["-s", event.stack]
        commit = self.repository.get_commit(checkout)
        commands = {
            stack: history.Command([], commit, self.swarms[stack].begin_recording())
            for stack in application.STACKS
        }
        command = commands[event.stack]
        command.words = words
        if lost:
            command.is_recovery = True
            command.recording.moments.insert(0, lost)
        if "promote" in words:
            self._note_promotion(command)

        behind = "" if commit is self.repository.head else " (not pulled)"
        self.story.append(f"{checkout.name}{behind}$ {' '.join(words)}")
        self._execute(event, checkout, command)
        self.story[-1] += f" -> {_describe(command)}"
        if "promote" in words and command.has_changed_services and not command.promoted:
            # If the other stack's last update has failed, its last release is promoted.
            test = self._histories["test"]
            named = _PROMOTING.search(command.text)
            command.promoted = test.releases[int(named[1])] if named else test.good

        for stack, observed in commands.items():
            past = self._histories[stack]
            violations = dict(invariants.list_violations(observed, past))
            for invariant, evidence in violations.items():
                self._report(invariant, evidence, command)
        self._histories[event.stack].add(command)
        return command

    def _note_promotion(self, command):
        test = self._histories["test"]
        number = command.find_number()
        command.promoted = test.releases[number] if number else test.current
        if release := command.promoted:
            command.is_behind = command.commit["number"] < release.commit["number"]

    def _execute(self, event, checkout, command):
        watcher = self.swarms[event.stack]
        line = " ".join(command.words)
        checkout.builds.clear()
        preview = ""
        if event.kill is not None and command.deploys and "promote" not in line:
            # A killed command has no output that shows which files it has kept.
            options = re.sub(r"^(pulumi )?up|--yes|--skip-preview", "", line)
            preview = checkout.run(f"preview {options}").text
        with kills.Kill(lambda: _is_due(event.kill, command)) as kill:
            if line.startswith("pulumi "):
                result = _run_pulumi(checkout, line.removeprefix("pulumi "))
            else:
                result = checkout.run(line)

        announcement = preview if kill.has_happened else result.text
        for name, prefix in _KEPT.findall(ahead.unwrap(announcement)):
            command.kept[name] = self.repository.find_commit(prefix)
            command.commit = application.replace_files(
                command.commit, name, command.kept[name]
            )
        if kill.has_happened:
            command.is_killed = True
            watcher.prolong_migrations(2 * _SECONDS_TO_NOTICE)
            watcher.wait(_SECONDS_TO_NOTICE)
            checkout.pulumi(f"cancel --yes -s {event.stack}")
        elif result.code > _SIGNALS:
            # The command ran in this process, so it caught a signal for the simulation.
            raise KeyboardInterrupt
        else:
            command.code = result.code
            command.text = result.text
        watcher.wait_for_proxies()

        # Every stack builds the images of the built-in proxy itself.
        command.has_built = bool(set(checkout.builds) - {"ours"})
        command.has_locked_table = watcher.has_locked_table
        command.people = watcher.list_people()
        if command.rolls_back or (command.deploys and command.code == 0):
            command.listed = checkout.must(f"releases --json -s {event.stack}").json

    def _open(self, event):
        """Return the checkout in which an event's command runs."""
        if event.is_stale and event.actor in self.repository.laptops:
            return self.repository.laptops[event.actor]
        return self.repository.pull(event.actor)

    def _find_release(self, stack, age):
        numbers = sorted(self._histories[stack].releases, reverse=True)
        return None if age is None else numbers[min(age, len(numbers) - 1)]

    def _tell(self, line):
        self.story.append(line)
        print(line)

    def _report(self, invariant, evidence, command):
        self.story.append(f"  VIOLATED: {invariant} {evidence}")
        self.violations.setdefault(invariant, command.text)


def _run_pulumi(checkout, line):
    """Run plain Pulumi, which has a variable in place of `--use-checkout`."""
    variables = {requests.USE_CHECKOUT: "1"} if "--use-checkout" in line else {}
    with mock.patch.dict(checkout.variables, variables):
        return checkout.pulumi(line.replace(" --use-checkout", ""))


def _list_advice(text):
    """List the advised commands. A rollback comes first, because it would undo the fix."""
    # The warning about edits that wait offers a choice, and is no way out of a failure.
    text = re.sub(r"running\s+images,\s+run\s+'[^']*'", "", text)
    lines = dict.fromkeys(_ADVICE.findall(text))
    return sorted(lines, key=lambda line: not line.startswith("rollback"))


def _is_due(kill, command):
    if isinstance(kill, str):
        return any(task.role == kill for task in command.started)
    return kill is not None and len(command.recording.moments) > kill


def _describe(command):
    """Return how a command ended, and what runs if it has changed a service."""
    parts = ["fails" if command.code else "succeeds"]
    if command.is_killed:
        parts = ["is killed"]
    parts += [f"release {row['number']}" for row in command.listed if row["running"]]
    if command.has_changed_services:
        for service, version in sorted(command.after.running.items()):
            parts.append(f"{service.partition('_')[2]} {version.code}")
    job = command.after.migration
    if job != command.before.migration:
        parts.append(f"migration {job.version.code} {job.state}")
    return ", ".join(parts)
