"""Generates the random events of a team, in groups that belong together."""

import dataclasses

from tests.team.simulation import application
from tests.team.simulation.team import Event

_PEOPLE = ("ada", "bob")
_EDITS = ("notes", "notes", "blog", "blog", "db", "command", "variable", "config")
_FAULTS = (
    ("notes", "typo"),
    ("notes", "broken"),
    ("notes", "badsql"),
    ("notes", "badsql"),
    ("variable", "broken"),
    ("blog", "broken"),
)


class Work:
    """One person's piece of work on one stack. `number` makes its values unique."""

    def __init__(self, pick, number):
        self._pick = pick
        self._number = number
        self._stack = pick.choice(application.STACKS)
        self._author = pick.choice(_PEOPLE)

    def list_events(self):
        weights = {
            self._release: 4,
            self._release_application: 2,
            self._regret_release: 4,
            self._fail: 4,
            self._get_killed: 3,
            self._get_ahead_of_prod: 5,
            self._maintain: 4,
        }
        (work,) = self._pick.choices(list(weights), list(weights.values()))
        return work()

    def _release(self):
        return [*self._develop(), *self._deploy()]

    def _release_application(self):
        """Release one application, while the other application has changed too."""
        release = self._command("up_application", self._pick.choice(application.SITES))
        changes = [self._change("edit", site) for site in application.SITES]
        return [*changes, release, *self._maybe(self._roll_back())]

    def _regret_release(self):
        revert = [self._change("revert", "notes"), *self._deploy()]
        sequels = [
            revert,
            self._change_secret(),
            [self._change_services(), *self._deploy()],
            [self._command("promote")],
            [self._command("lift"), *self._deploy()],
            self._maintain(),
            [self._command("lose_swarm")],
        ]
        return [*self._release(), self._roll_back(), *self._pick.choice(sequels)]

    def _fail(self):
        causes = [self._change("edit", *self._pick.choice(_FAULTS))]
        if self._pick.random() < (0.6 if self._stack == "prod" else 0.1):
            causes = [self._change("edit", "notes"), self._change("lock_table")]
        return [*self._develop(), *causes, *self._deploy(), *self._recover()]

    def _get_killed(self):
        *events, last = [self._change("edit", "notes"), *self._release()]
        kill = self._pick.choice(["migrate", self._pick.randint(1, 12)])
        if self._pick.random() < 0.15:
            events.append(last)
            last = self._roll_back()
            return [
                *events,
                dataclasses.replace(last, kill=self._pick.randint(1, 4)),
                last,
            ]
        revert = [self._change("revert", "notes"), *self._deploy()]
        sequel = self._pick.choice([[last], [last], revert, self._recover()])
        return [*events, dataclasses.replace(last, kill=kill), *sequel]

    def _get_ahead_of_prod(self):
        """Release to test, while a colleague works on prod."""
        (colleague,) = set(_PEOPLE) - {self._author}
        commands = [
            Event("promote", colleague, "prod", is_stale=True),
            Event("up", colleague, "prod", "--keep-images"),
            Event("up", "ci", "prod", "--keep-images"),
            Event("up", colleague, "prod"),
            Event("pulumi_up", colleague, "prod"),
            Event("pulumi_up", "ci", "prod"),
        ]
        release = Event(self._pick.choice(["up", "pulumi_up"]), self._author)
        changes = [
            self._change("edit", "notes"),
            self._change_services(),
            *self._develop(),
        ]
        setting = self._change(
            "edit", f"prod {self._pick.choice(['level', 'colleague'])}"
        )
        return [*changes, release, *self._maybe(setting), self._pick.choice(commands)]

    def _maintain(self):
        setting = f"{self._stack} {self._pick.choice(['level', 'colleague'])}"
        tag = self._change("move_tag", self._pick.choice(["blog", "db"]))
        chores = [
            [self._change("edit", setting), *self._deploy()],
            [self._change("edit", setting), self._command("up", "--keep-images")],
            self._change_secret(),
            [self._change("edit_env"), *self._deploy()],
            [tag, *self._maybe(self._command("up", "--pull"))],
            [self._command("refresh"), *self._maybe(*self._deploy())],
            [self._roll_back()],
            [self._command("lift")],
            [self._command("lose_swarm")],
            self._deploy(),
        ]
        return self._pick.choice(chores)

    def _recover(self):
        value = self._pick.choice(["", f"v{self._number}fix"])
        fix = Event("fix", self._author, self._stack, value=value)
        advice = dataclasses.replace(fix, kind="follow_advice")
        reactions = [
            [advice, fix],
            [advice, fix],
            [dataclasses.replace(advice, subject="status"), fix],
            [self._roll_back(), fix, *self._deploy()],
            [self._command("up", "--keep-images"), fix],
            [fix, *self._maybe(*self._deploy())],
            [self._command("lose_swarm"), fix, *self._deploy()],
            [self._command("up_application", "blog"), fix],
        ]
        return self._pick.choice(reactions)

    def _develop(self):
        site = self._pick.choice(application.SITES)
        rule = self._pick.choice(["", "", "basicauth", *application.ACCESS_RULES])
        port = self._set(f"{site} port", str(8000 + self._number))
        changes = [
            [self._change("edit", self._pick.choice(_EDITS))],
            [self._change("edit", self._pick.choice(_EDITS))],
            [self._change_services()],
            [port],
            [self._set(f"{site} access", rule), self._change("edit", site)],
        ]
        return [
            *self._maybe(self._change("edit", "notes")),
            *self._pick.choice(changes),
        ]

    def _change_services(self):
        """Add, rename or remove a service."""
        role = self._pick.choice([*application.ROLES, "migrate"])
        is_removed = role != "web" and self._pick.random() < 0.25
        return self._set(role, "" if is_removed else f"{role}{self._number}")

    def _change_secret(self):
        update = self._pick.choice([self._command("up", "--keep-images"), self._up()])
        return [self._change("edit_env"), self._change("import_env"), update]

    def _deploy(self):
        if self._stack == "test" or self._pick.random() < 0.3:
            return [self._up()]
        age = self._pick.choice([None] * 7 + [0, 1, 2])
        promotion = dataclasses.replace(self._command("promote"), age=age)
        return [dataclasses.replace(self._up(), stack="test"), promotion]

    def _up(self):
        # With promotions and advice, plain Pulumi makes a third of all deployments.
        if self._pick.random() < 0.55:
            return self._command("pulumi_up")
        if self._pick.random() < 0.2:
            return self._command("up_application", "notes")
        option = self._pick.choice([""] * 7 + ["--keep-images", "--pull", "--build"])
        if self._pick.random() < 0.15:
            option += " --use-checkout"
        return self._command("up", option)

    def _roll_back(self):
        named = self._pick.choice([""] * 10 + ["db", "migrate"])
        age = self._pick.choice([None] * 8 + [0, 1, 2, 3])
        return dataclasses.replace(self._command("rollback", named), age=age)

    def _command(self, kind, subject=""):
        actor = self._pick.choice([*_PEOPLE, "ci"])
        is_stale = self._pick.random() < 0.1
        return Event(kind, actor, self._stack, subject, is_stale=is_stale)

    def _change(self, kind, subject="", word="v"):
        return Event(kind, self._author, self._stack, subject, f"{word}{self._number}")

    def _set(self, key, value):
        return Event("edit", self._author, self._stack, key, value)

    def _maybe(self, *events):
        return events if self._pick.random() < 0.5 else ()
