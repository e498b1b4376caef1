"""Decides which release each application returns to, and what a rollback cannot restore."""

import dataclasses
from collections.abc import Collection, Mapping

from azure_swarm import operate
from azure_swarm.engine_api import Service, databases, one_off_jobs
from azure_swarm.operate.releases import history, later_settings, records, surveys
from azure_swarm.operate.stack import release_state
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import record, versions

KEEP_MOUNTS = (
    "When you revert the change, keep each new mount whose files were copied, "
    "because its old source is out of date."
)
_ADDED_LATER = (
    "Service {} was added later, and is not removed. If it has the source of a rolled-back "
    "service, the next update rolls it back too."
)


@dataclasses.dataclass(frozen=True)
class Step:
    """The rollback of one service."""

    release: record.Release
    running: versions.Version
    image: str
    parts: versions.Parts
    resumes: bool
    """Whether the user has named a suspended job, which may have zero replicas by now."""


@dataclasses.dataclass
class Plan:
    """A rollback before it is applied."""

    targets: dict[str, record.Release]
    """The release that each affected application returns to."""
    steps: dict[str, Step] = dataclasses.field(default_factory=dict)
    """The services to update."""
    jobs: dict[str, record.Release] = dataclasses.field(default_factory=dict)
    """The one-off jobs that are suspended instead of updated."""
    left: dict[str, str] = dataclasses.field(default_factory=dict)
    """By service, a sentence about the differences that remain."""
    blocked: list[str] = dataclasses.field(default_factory=list)
    """The services that remain missing or broken."""
    remounted: list[str] = dataclasses.field(default_factory=list)
    """The services in `steps` that may have other mounts than in their release."""

    @property
    def title(self) -> str:
        """The target releases as text, such as "release 2 (blog) and release 3 (wiki)"."""
        numbers = {name: release.number for name, release in self.targets.items()}
        if len(set(numbers.values())) == 1:
            return f"release {max(numbers.values())}"
        return " and ".join(f"release {numbers[name]} ({name})" for name in numbers)


class Planner:
    """Compares the release record with the services that the swarm runs."""

    def __init__(self, stack: Stack, survey: surveys.Survey | None = None) -> None:
        self._stack = stack
        self.survey = survey or surveys.take(stack)
        self.record = records.read(stack, self.survey)
        self.entries = release_state.index_services(stack.export)
        live = self.survey.services
        stated = release_state.read_versions(stack.export, self.record, live)
        self.running = {name: stated[name] for name in stated if name in live}
        self._task_images = self.survey.images
        # The state does not have what a killed update has done to these services.
        self._pending = release_state.list_pending(stack.whole_export)
        # `up --keep-images` suspends a failed job without holding it.
        idle = [name for name in live if one_off_jobs.is_idle(Service(live[name]))]
        self._suspended = {*idle, *self.record.list_suspended()}
        self.one_off = {*self.survey.list_one_off(), *self._suspended}
        """The one-off jobs, whether or not they are suspended."""

    def list_deviating(self) -> list[str]:
        """List the services that do not run their recorded version, except one-off jobs."""
        deviating = set(record.list_changed(self.record.services, self.running))
        for name, version in self.running.items():
            if not versions.is_same_image(version.image, self._task_images[name]):
                deviating.add(name)
        return sorted(deviating.difference(self.one_off))

    def can_roll_back(self, name: str) -> bool:
        """True if a rollback to the service's last successful version would change anything."""
        target = self.record.services.get(name)
        return (
            target is not None and name in self.running and self._is_due(name, target)
        )

    def suggest_rollback(self, goal: str, names: Collection[str]) -> str:
        """Return advice on how to roll back these services, including any databases."""
        hints = self._stack.hints
        targets = self.record.services
        exempt = [
            name
            for name in sorted(targets.keys() & self.running.keys() & set(names))
            if self._find_exemption(name, targets[name])
        ]
        if not exempt:
            return f"To {goal}, run '{hints.make('rollback')}'."
        command = hints.make("rollback", SERVICE=",".join(exempt))
        return (
            f"To {goal}, first check that the older image of {', '.join(exempt)} can read "
            f"the current data. Then run '{command}'. Without {hints.option('SERVICE')}, "
            "a rollback does not change a database's image."
        )

    def list_remounted(self, targets: Mapping[str, versions.Version]) -> list[str]:
        """List the services whose mounts differ from those of the given versions."""
        return [
            name
            for name in sorted(targets.keys() & self.running.keys())
            if "mounts" in targets[name].list_changes(self.running[name])
        ]

    def was_left_alone(self, name: str) -> bool:
        """True if a failed `up` updated a service, and the later rollback kept that update."""
        stored = self.record
        updated = stored.unreleased.get(name)
        has_update = (
            updated and name in self.running and updated.is_same(self.running[name])
        )
        if not has_update or record.get_application(name) not in stored.rolled_back:
            return False
        is_due = self.can_roll_back(name)
        return not is_due or bool(self._find_exemption(name, stored.services[name]))

    def list_applications(self, chosen: str) -> list[str]:
        """List the chosen application, or all. Raise an `OptionError` for an unknown one."""
        names = {*self.running, *self.record.services}
        known = record.list_applications(names)
        if chosen and chosen not in known:
            raise operate.OptionError(
                "APPLICATION", f"one of {', '.join(known)}", chosen
            )
        return [chosen] if chosen else known

    def find_services(self, chosen: str, application: str) -> list[str]:
        """Resolve a list such as "db,migrate" to full service names, or raise an `OptionError`."""
        known = list(
            record.select(self.running, application) if application else self.running
        )
        found = []
        for given in filter(None, map(str.strip, chosen.split(","))):
            matches = [
                name for name in known if given in (name, name.partition("_")[2])
            ]
            if len(matches) != 1:
                expected = f"one or more of {', '.join(sorted(known))}"
                raise operate.OptionError("SERVICE", expected, given)
            found += matches
        return found

    def plan(self, number: str, application: str, named: Collection[str]) -> Plan:
        """Plan a rollback. Raise a `ToolError` if it could not undo anything."""
        applications = self.list_applications(application)
        remounted = {
            name
            for release in self.record.releases
            for name in self.list_remounted(release.services)
        }
        for name in set(named).difference(self.one_off, remounted, self._pending):
            if not databases.is_database(self.survey.services[name]):
                expected = (
                    "a database or one-off job to roll back with all other services"
                )
                raise operate.OptionError("SERVICE", expected, name)
        if number:
            targets = dict.fromkeys(applications, find_release(self.record, number))
        else:
            targets = self._choose_targets(application, applications)
        # A named service may still have to follow an earlier rollback of its application.
        for key in map(record.get_application, named):
            if release := self.record.find(self.record.rolled_back.get(key, 0)):
                targets.setdefault(key, release)

        for key, release in targets.items():
            targets[key] = later_settings.apply(self.record, key, release)
        plan = Plan(targets)
        for name in self.running:
            if release := plan.targets.get(record.get_application(name)):
                self._plan_service(plan, name, release, name in named)
                self._note_later_settings(plan, name, release)
        self._add_blocked(plan)

        marks = self.record.rolled_back
        is_repeated = any(marks.get(key) == targets[key].number for key in targets)
        if not plan.steps and not is_repeated:
            self._require_effect(plan, is_explicit=bool(number))
        return plan

    def _choose_targets(
        self,
        application: str,
        applications: Collection[str],
    ) -> dict[str, record.Release]:
        """Choose the release that each application returns to if the user gave no number.

        After a failed or interrupted update, this is the release that ran before that update.
        Otherwise, it is the release that ran before the newest change. Repeating the rollback
        chooses the same release, not an older one.
        """
        stored = self.record
        alone = stored.released_alone
        if alone and not application and not history.has_failed(self._stack):
            # An earlier failure of another application is not the last change.
            applications = [alone]
        unfinished = set(map(record.get_application, self._list_unfinished()))
        numbers = {}
        for key in applications:
            if key in unfinished or stored.rolled_back.get(key) == stored.newest:
                numbers[key] = stored.get_current(key)

        undone = stored.find(stored.newest)
        if application:
            undone = stored.find_last_change(application)
        if undone and not numbers:
            for key in [application] if application else undone.previous:
                numbers[key] = stored.rolled_back.get(key, undone.previous[key])

        known = {release.number: release for release in stored.releases}
        if not numbers or not known.keys() >= set(numbers.values()):
            raise operate.ToolError(
                f"Stack {self._stack.name} has no earlier release to return to. "
                f"'{self._stack.hints.make('releases')}' lists its releases."
            )
        return {key: known[number] for key, number in numbers.items()}

    def _list_unfinished(self) -> list[str]:
        """List the services that a failed or killed run has touched."""
        deviating = self.list_deviating()
        marked = [
            name for name, entry in self.entries.items() if entry.get("initErrors")
        ]
        started = self._list_started()
        if (deviating or marked) and history.has_failed(self._stack):
            return [*deviating, *marked, *started]

        # Other changes by hand are no reason to keep the newest release.
        unfinished = [
            one for one in marked if release_state.is_rolling_back(self.entries[one])
        ]
        # `up APPLICATION` can succeed while the failure of another application remains.
        touched = {*self.record.failed, *self.record.unreleased}
        unfinished += touched.intersection([*deviating, *marked])
        for name in self.running.keys() & self.record.services.keys() & set(deviating):
            recorded = self.record.services[name].image
            if not versions.is_same_image(recorded, self._task_images[name]):
                unfinished.append(name)
        return [*unfinished, *started]

    def _list_started(self) -> list[str]:
        """List the services that a killed update was changing, and jobs that no release has run."""
        started = list(self._pending)
        stored = self.record
        for name in self.running.keys() & stored.services.keys() & self.one_off:
            known = [
                one.services[name] for one in stored.releases if name in one.services
            ]
            known += stored.holds[name].rejected if name in stored.holds else []
            if all(map(self.running[name].differs_from, known)):
                started.append(name)
        return started

    def _plan_service(
        self,
        plan: Plan,
        name: str,
        release: record.Release,
        is_named: bool,
    ) -> None:
        running = self.running[name]
        target = release.services.get(name)
        if target is None:
            self._leave_alone(plan, name, _ADDED_LATER.format(name))
            return

        is_suspended = name in self._suspended
        is_due = self._is_due(name, target) or (is_named and is_suspended)
        exemption = self._find_exemption(name, target)
        if is_due and exemption and not is_named:
            option = self._stack.hints.option("SERVICE", name)
            self._leave_alone(plan, name, f"{exemption} To include it, add {option}.")
            return

        parts = target.list_restorable(running)
        is_remounted = "mounts" in target.list_changes(running)
        if is_due and (is_remounted or name in self._pending):
            plan.remounted.append(name)
        if is_due:
            plan.steps[name] = Step(
                release, running, target.image, parts, is_named and is_suspended
            )
        kept = ", ".join(sorted(set(target.list_changes(running)) - parts.keys()))
        if kept and not is_suspended:
            plan.left[name] = f"These changes of {name} are not rolled back: {kept}."
            if is_remounted:
                plan.left[name] += f" {KEEP_MOUNTS}"

    def _leave_alone(self, plan: Plan, name: str, reason: str) -> None:
        """Leave a service out of the rollback. A one-off job is suspended instead."""
        plan.left[name] = reason
        if name in self.one_off:
            plan.jobs[name] = plan.targets[record.get_application(name)]

    def _note_later_settings(
        self, plan: Plan, name: str, target: record.Release
    ) -> None:
        """Name the values in which a service's target differs from the recorded release."""
        recorded = (self.record.find(target.number) or target).services.get(name)
        if recorded and (kept := recorded.list_changes(target.services[name])):
            plan.left[name] = (
                f"{plan.left.get(name, '')} Service {name} keeps what was changed without new "
                f"code: {', '.join(kept)}. To undo that too, revert the setting, and run "
                f"'{self._stack.hints.up(KEEP_IMAGES=True)}'."
            ).lstrip()

    def _is_due(self, name: str, target: versions.Version) -> bool:
        """True if a service still needs a rollback to reach the target version.

        That is so if its tasks, its live spec or the release record differ from the target, or
        if the Pulumi state shows an unfinished rollback.
        """
        return (
            not versions.is_same_image(target.image, self._task_images[name])
            or self.running[name].differs_from(target)
            or self.record.services.get(name, target).differs_from(target)
            or release_state.is_rolling_back(self.entries[name])
        )

    def _find_exemption(self, name: str, target: versions.Version) -> str:
        """Return why a one-off job or database is rolled back only on request; otherwise empty."""
        if name in self.one_off:
            return f"The one-off job {name} is not rerun with its older version."
        images = (self.running[name].image, self._task_images[name])
        has_image = all(versions.is_same_image(target.image, one) for one in images)
        if not has_image and databases.is_database(self.survey.services[name]):
            return (
                f"The database {name} is not rolled back, because another image may not "
                "read its data."
            )
        return ""

    def _add_blocked(self, plan: Plan) -> None:
        """Record in the plan which services will still be broken, missing or unrecorded."""
        deviating = self.list_deviating()
        for name in sorted(plan.left.keys() - plan.steps.keys()):
            if self.entries[name].get("initErrors") and name in deviating:
                plan.blocked.append(name)
        # The state does not have a service that a killed update has created.
        created = (self.survey.services.keys() & self._pending) - self.entries.keys()
        for application, release in plan.targets.items():
            for name in record.select(dict.fromkeys(sorted(created)), application):
                plan.left[name] = _ADDED_LATER.format(name)
            released = record.select(release.services, application)
            for name in sorted(released.keys() - self.running.keys()):
                plan.left[name] = (
                    f"Service {name} no longer exists, and is not recreated."
                )
                plan.blocked.append(name)

    def _require_effect(self, plan: Plan, *, is_explicit: bool) -> None:
        """Refuse a rollback that updates no service, unless the requested release already runs."""
        hints = self._stack.hints
        if plan.left:
            lines = [
                f"A rollback to {plan.title} would not change any service.",
                *plan.left.values(),
                "A rollback does not restore mounts, secret values or other options. "
                f"Revert the change and {self.record.suggest_release(hints)}, "
                "or name an earlier release.",
            ]
            raise operate.ToolError("\n".join(lines))

        for key, release in plan.targets.items():
            if not is_explicit and release.number == self.record.get_current(key):
                raise operate.ToolError(
                    f"Nothing was rolled back: the last update failed, and {plan.title} is "
                    "still deployed. To undo that release too, name an earlier one from "
                    f"'{hints.make('releases')}'."
                )

    def apply_to_record(self, plan: Plan) -> None:
        """Update the in-memory release record as if the planned rollback had been applied."""
        stored = self.record
        for name, step in plan.steps.items():
            built = release_state.list_last_built(self._stack.export, stored, name)
            stored.roll_back(name, step.running, step.release, built)
        for name, release in plan.jobs.items():
            stored.roll_back(name, self.running[name], release, is_suspended=True)
        self._hold_unchanged(plan)
        self._hold_failed(plan)
        # Running a suspended job again undoes nothing.
        undone = [name for name, step in plan.steps.items() if not step.resumes]
        changed = set(map(record.get_application, [*undone, *plan.left]))
        remaining = record.list_applications(plan.left.keys() - plan.jobs.keys())
        for key, release in plan.targets.items():
            if key in stored.files and key not in remaining:
                # Nothing is left of a failed update, so the files from before it suit again.
                stored.mark_files(key, is_mixed=False)
            last_change = stored.find_last_change(key) or release
            # A newer release has older code if the application was rolled back at that time.
            newest = record.select(stored.releases[-1].services, key)
            differs = record.list_changed(newest, record.select(release.services, key))
            if release.number < last_change.number or differs:
                stored.rolled_back[key] = release.number
            elif stored.get_current(key) < last_change.number:
                # The user has gone forward again.
                del stored.rolled_back[key]
            elif key in changed:
                stored.rolled_back[key] = stored.newest

    def _hold_failed(self, plan: Plan) -> None:
        """Reject what failed updates were to give to services, except to databases."""
        for name in sorted(self.record.attempted.keys() & self.running.keys()):
            release = plan.targets.get(record.get_application(name))
            is_database = databases.is_database(self.survey.services[name])
            if release and name in release.services and not is_database:
                is_job = name in self.one_off
                self.record.reject_attempts(name, release, is_suspended=is_job)

    def _hold_unchanged(self, plan: Plan) -> None:
        """Keep the next `up` from redeploying a bad image to services that are already rolled back.

        These services need no update, but the release record does not keep them rolled back,
        as after `rollback --lift`.
        """
        stored = self.record
        for application, release in plan.targets.items():
            for name, target in record.select(release.services, application).items():
                running = stored.services.get(name)
                if name in stored.holds or not running or not running.is_same(target):
                    continue
                built = release_state.list_last_built(self._stack.export, stored, name)
                if built and built[0].image != target.image:
                    is_job = name in self.one_off
                    stored.holds[name] = record.Hold(
                        release.number, target, built, is_job
                    )


def find_release(stored: record.Record, number: str) -> record.Release:
    """Return the release that a user has named. Raise an `OptionError`."""
    known = {str(release.number): release for release in stored.releases}
    if number not in known:
        expected = f"one of {', '.join(known) or 'the releases, but there is none'}"
        raise operate.OptionError("RELEASE", expected, number)
    return known[number]
