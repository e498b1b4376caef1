"""What people have asked of a stack, and what its swarm then ran.

The history never reads the release record, and does not know which machine ran a command.
So a command passes only if every machine would deploy the same.
"""

import collections
import dataclasses

from tests.team.simulation import application, swarms

RESTORABLE = ("code", "command", "variable", "config")
MIXTURE = "no set of its files suits all"
"""A part of the refusal after a partial failure."""


@dataclasses.dataclass(frozen=True)
class Release:
    """A commit, and the long-running services after its successful deployment."""

    commit: dict
    running: dict[str, swarms.Version]
    responding: frozenset[str]
    """The sites that responded."""
    specs: dict[str, swarms.Version]
    """All services, including the migration."""

    @property
    def digests(self):
        return {version.digest for version in self.specs.values()}

    @property
    def has_rejected_job(self):
        """True if a rollback had suspended a job for which it had no older image."""
        return len({version.code for version in _select(self.specs, "notes")}) > 1

    def get_version(self, source):
        return _select(self.running, source)[0]


@dataclasses.dataclass
class Command:
    """A command, and what happened while it ran."""

    words: list[str]
    commit: dict
    """The checkout's commit, with the deployed files that the command has announced to keep."""
    recording: swarms.Recording
    kept: dict[str, dict] = dataclasses.field(default_factory=dict)
    """For each application whose edits wait, the commit of its deployed files."""
    code: int = 1
    text: str = ""
    is_killed: bool = False
    is_recovery: bool = False
    """Whether it creates a new swarm. `before` is then the last moment of the lost swarm."""
    has_built: bool = False
    has_locked_table: bool = False
    people: frozenset[str] = frozenset()
    """Who may log in afterwards."""
    promoted: Release | None = None
    is_behind: bool = False
    """Whether the checkout is missing the promoted commit."""
    listed: list[dict] = dataclasses.field(default_factory=list)
    """The output of `releases --json` after a success, the newest first."""

    @property
    def before(self):
        return self.recording.moments[0]

    @property
    def after(self):
        return self.recording.moments[-1]

    @property
    def started(self):
        return [task for task, _ in self.recording.starts]

    @property
    def deploys(self):
        return "up" in self.words or "promote" in self.words

    @property
    def applications(self):
        """The application that the command names, or else all applications."""
        named = [name for name in application.SITES if name in self.words]
        return tuple(named or application.SITES)

    @property
    def is_partial(self):
        return self.applications != application.SITES

    @property
    def services(self):
        """The services that the commit has in the command's applications."""
        services = application.list_services(self.commit)
        return {name for name in services if name.startswith(self.applications)}

    @property
    def rolls_back(self):
        return "rollback" in self.words and "--lift" not in self.words

    @property
    def is_refused_for_files(self):
        text = " ".join(self.text.split())
        return bool(self.code) and ("To deploy these edits" in text or MIXTURE in text)

    @property
    def has_changed_services(self):
        moments = self.recording.moments
        is_written = any(moment.specs != self.before.specs for moment in moments)
        # A faulty service that a killed update has left behind keeps restarting.
        return is_written or any(
            task.role == "migrate" or task in self.after.tasks for task in self.started
        )

    def select(self, name):
        """Return the command with only what has happened to one application."""
        return dataclasses.replace(self, recording=self.recording.select(name))

    def find_number(self):
        """Return the release that the command names, if any."""
        return next((int(word) for word in self.words if word.isdigit()), None)

    def names(self, role):
        """True if the command has a service under `--service`."""
        return role in " ".join(self.words).partition("--service")[2]

    def is_new(self, task):
        """True if no service in the task's role had its code before the command."""
        versions = [*self.before.specs.items(), *self.before.running.items()]
        return not any(
            application.get_role(name) == task.role and old.code == task.version.code
            for name, old in versions
        )


@dataclasses.dataclass
class Rollback:
    """What rollbacks have undone in one source, by the field of a `Version`."""

    rejected: dict[str, str]
    restored: dict[str, str]
    requests: list[dict]
    """What the last successful deployment, and the failed ones after it, had asked for."""
    commits: list[dict] = dataclasses.field(default_factory=list)
    """The commits of the restored releases."""
    is_certain: bool = True
    """False once a fix may have ended the rollback, for example in a failed update."""

    @property
    def restores_port(self):
        codes = [self.restored["code"], self.rejected["code"]]
        return len({application.get_port(one) for one in codes if "-port" in one}) > 1

    @property
    def restores_values(self):
        """True if it has restored a command, variable, config or backend port."""
        return self.restores_port or self.restored.keys() != {"code"}

    def may_hold(self, request):
        """False if a deployment has new code, or a new value for all restored values."""
        parts = [key for key in self.restored if key != "code"]
        if self.restored["code"] != self.rejected["code"] or not parts:
            parts.append("code")
        if self.restores_values and self.rejected["code"].startswith("ghost:"):
            # releases.md, "Roll back": a moved tag does not end a rollback that restored values.
            tag = request["code"].partition("=")[0]
            if self.rejected["code"].startswith(f"{tag}="):
                request = request | {"code": self.rejected["code"]}
        return any(
            earlier["code"] == request["code"] and earlier[part] == request[part]
            for earlier in self.requests
            for part in parts
        )


class History:
    """One stack before a command. `add` moves on to the time after it."""

    def __init__(self, app, stack, tags, upstream=None):
        self.app = app
        self.stack = stack
        self.upstream = upstream
        """The history of the stack from which this one is promoted."""
        self.releases = {}
        self.current = None
        """The release that `releases` last marked as running."""
        self.good = None
        """What ran after the last deployment or rollback that left a complete release."""
        self.undo_targets = []
        """What `rollback` without a number may restore."""
        self.rollbacks = {}
        self.promotion = None
        self.has_unfinished_promotion = False
        self.was_job_held = False
        """Whether a rollback has happened since the migration last ran."""
        self.was_job_suspended = False
        """Whether the last rollback has left the migration out."""
        self.rejected_jobs = set()
        """The jobs that a rollback has held, because the restored release did not have them."""
        self.digests = set()
        """The images that have run in this stack, or were promoted to it."""
        self.contexts = {}
        """By digest, the compose file with which this stack built an image."""
        self.access = {}
        """By version of a web server, the access rules that it relies on."""
        self.full_updates = []
        """The commits of the last successful full update, and of the failed ones after it."""
        self.released_alone = ""
        """The application, if `up APPLICATION` has made the newest release."""
        self.was_killed = False
        """Whether a deployment was killed since the last successful full update."""
        self.interrupted_services = set()
        """The services that killed updates have created."""
        self.files = {name: [] for name in application.SITES}
        """The commit of each application's last successful deployment, and the failed ones since."""
        self.settled = {}
        """For each completely deployed application, the settings of its services."""
        self._tags = tags
        self._is_rolling_back = False
        self._last_targets = []
        self._before_newest = []
        self._requests = collections.defaultdict(list)

    @property
    def has_newer_service(self):
        """True if a rollback has left a service that the restored release does not have."""
        if not self.good:
            return False
        names = application.list_services(self.good.commit)
        return bool(self.good.running.keys() - set(names))

    @property
    def released_services(self):
        return {name for release in self.releases.values() for name in release.specs}

    def keeps_images(self, command):
        """True if a deployment is to leave every service its image."""
        if "promote" in command.words or "--build" in command.words:
            return False
        return "--keep-images" in command.words or self.has_unfinished_promotion

    def releases_nothing(self, command):
        """True if a deployment is to leave each application its deployed files."""
        if {"promote", "--build", "--use-checkout"}.intersection(command.words):
            return False
        is_promoted = self.promotion or self.has_unfinished_promotion
        return bool(is_promoted) or "--keep-images" in command.words

    def may_be_mixed(self, name):
        """True if an update of an application has failed since its last successful one."""
        return len(self.files[name]) > 1

    def get_settings(self, command):
        """Return the settings of a command that reach a service."""
        keys = [f"{self.stack} {key}" for key in ("level", *application.ENV_FILES)]
        return [command.commit.get(key) for key in keys]

    def must_hold(self, command, source):
        """True if a deployment asks for exactly what a rollback has rejected."""
        rollback = self.rollbacks[source]
        request = self.get_request(command, source)
        if command.promoted and rollback.restores_port:
            # releases.md, "Roll back": an edit of a restored value, here the port, is a fix.
            port = command.commit[f"{source} port"]
            if port != application.get_port(request["code"]):
                return False
        return rollback.is_certain and rollback.rejected.items() <= request.items()

    def is_revert_of_failure(self, task, old):
        """True if a task's code had run without a release, and other code was built since."""
        is_released = self.good and old.digest in self.good.digests
        earlier = self._requests[task.source]
        return not is_released and earlier and earlier[-1]["code"] != old.code

    def can_recover_with(self, commit):
        """False if the runbook asks for an edit, because a commit has an unreleased service."""
        return self.good.specs.keys() >= set(application.list_services(commit))

    def find_promotion(self, command):
        """Return the release whose images a deployment is to run, if any."""
        if "--build" in command.words:
            return None
        return command.promoted or self.promotion

    def get_request(self, command, source):
        """Return the code and the values that a deployment asks for."""
        role = "web" if source == "notes" else source
        values = application.get_values(command.commit, self.stack, role)
        return values | {"code": self._get_code(command, source)}

    def _get_code(self, command, source):
        earlier = self._requests[source]
        if self.keeps_images(command) and earlier:
            return earlier[-1]["code"]
        code = self.app.get_code(command.commit, source)
        promotion = self.find_promotion(command)
        promoted = [promotion.get_version(source).code] if promotion else []
        if self.app.is_built(source):
            return promoted[0] if promoted else code

        pinned = []
        if "--pull" not in command.words:
            rollback = self.rollbacks.get(source)
            pinned += [rollback.rejected["code"]] if rollback else []
            pinned += sorted(command.before.list_codes(source))
        known = (one for one in promoted + pinned if one.startswith(f"{code}="))
        return next(known, f"{code}={self._tags.get(code, 'first')}")

    def list_allowed(self, command, service, part):
        """Return the values that a deployment may give one field of a service's version."""
        role = application.get_role(service)
        source = application.SOURCES[role]
        request = self.get_request(command, source)
        values = application.get_values(command.commit, self.stack, role)
        if part != "code" and part not in values:
            return {""}
        if part == "code" and self.keeps_images(command):
            kept = self._list_kept(command.before, service)
            if command.is_recovery and service in self.good.specs:
                # disasters.md, "All managers are lost": an unfinished update may not count.
                kept.add(self.good.specs[service].code)
            return kept

        allowed = {(request | values)[part]}
        is_undone = self.has_unfinished_promotion and self.was_job_held
        if is_undone and self.keeps_images(command) and service in self.good.running:
            # releases.md, "Roll back": restored values stay until the promotion is repeated.
            restored = getattr(self.good.running[service], part)
            allowed |= {restored} if part in RESTORABLE else set()
        if command.is_recovery and service in command.before.running:
            # disasters.md, "All managers are lost": a failed service gets its working values.
            working = getattr(command.before.running[service], part)
            allowed |= {working} if part in RESTORABLE else set()
        rollback = self.rollbacks.get(source)
        if rollback and part in rollback.restored:
            # An update that keeps the images deploys no fix, whatever code a failed one had.
            is_kept = self.keeps_images(command) and any(
                earlier[part] == request[part] for earlier in rollback.requests
            )
            if is_kept or rollback.may_hold(request):
                allowed.add(rollback.restored[part])
        if (role, part) == ("db", "code") and self.find_promotion(command):
            allowed |= command.before.list_codes("db") - self._list_older_databases(
                self.find_promotion(command)
            )
        return allowed

    def _list_kept(self, before, service):
        if before.is_settled(service):
            return {before.running[service].code}
        source = application.get_source(service)
        versions = _select(before.specs, source)
        versions += [self.good.get_version(source)] if self.good else []
        return before.list_codes(source) | {version.code for version in versions}

    def _list_older_databases(self, promotion):
        """Return the databases that the other stack had run when it made a release."""
        codes = set()
        for release in self.upstream.releases.values():
            version = release.get_version("db")
            if version.digest in self.digests:
                codes.add(version.code)
            if release is promotion:
                break
        return codes

    def list_targets(self, command):
        """List the releases that a rollback may restore."""
        number = command.find_number()
        if number:
            return [self.releases[number]]
        # releases.md, "Roll back": naming a database completes the rollback that left it out.
        return self.undo_targets + (self._last_targets if command.names("db") else [])

    def find_only_undone(self, command):
        """Return the application to which a rollback has limited itself, if it may do so."""
        # applications.md, "Release one application": `rollback` undoes that release.
        name = self.released_alone
        if not name or not command.rolls_back or command.find_number():
            return ""
        (other,) = set(application.SITES) - {name}
        return "" if command.select(other).has_changed_services else name

    def get_needed_access(self, command, site, code):
        """Return the access rules that a version must not be served without."""
        needed = self.access.get(code, frozenset())
        if not command.deploys:
            return needed if code in command.before.list_codes(site) else frozenset()
        declared = application.get_access(command.commit, site)
        service = f"notes_{command.commit['web']}" if site == "notes" else "blog_blog"
        if code not in self.list_allowed(command, service, "code"):
            return needed
        return needed & declared if code in _list_web(command.before) else declared

    def make_release(self, command):
        """Return what a successful deployment releases, without its unfinished applications."""
        release = _make_release(command)
        if command.is_partial:
            release = _replace_application(self.good, release, *command.applications)
        if not (unfinished := self._list_unfinished(command)):
            return release
        finished = {
            service: version
            for service, version in release.running.items()
            if not service.startswith(unfinished)
        }
        return dataclasses.replace(self.good, running=self.good.running | finished)

    def _list_unfinished(self, command):
        """List the applications in which a deployment has kept images of a failed update."""
        names = {"notes"} if len(command.after.list_codes("notes")) > 1 else set()
        is_lifted = (
            self.good and self.good.has_rejected_job and "notes" not in self.rollbacks
        )
        if is_lifted and self.keeps_images(command):
            # adr/releases.md, "Limits": the job still has the image that was rolled back.
            names.add("notes")
        for service, version in command.after.specs.items():
            if self.keeps_images(command) and version.digest not in self.good.digests:
                names.add(service.partition("_")[0])
        return tuple(names.intersection(command.applications))

    def add(self, command):
        if command.is_partial:
            command = command.select(*command.applications)
        known = set(self.releases)
        self._add_access(command)
        self._add_files(command)
        kept_images = command.deploys and self.keeps_images(command)
        if command.deploys:
            self._add_deployment(command)
        elif command.rolls_back:
            self._add_rollback(command)
        elif "--lift" in command.words:
            self.rollbacks.clear()
            self.rejected_jobs.clear()
        self.rejected_jobs -= {task.service for task in command.started}
        self.digests.update(task.version.digest for task in command.started)
        job = command.before.migration
        has_failed = job and job.state == "failed"
        if command.rolls_back or (has_failed and kept_images):
            self.was_job_held = True
        elif any(task.role == "migrate" for task in command.started):
            self.was_job_held = False
        elif command.is_recovery:
            self.was_job_held = True
        if command.listed:
            numbers = [row["number"] for row in command.listed if row["running"]]
            if command.is_partial and not numbers:
                # A failure in the other application hides the mark.
                numbers = list(self.releases.keys() - known)
                if not numbers:
                    return
            self.current = self.releases.get(numbers[0]) if numbers else None

    def _add_files(self, command):
        for name in command.applications:
            if command.deploys and command.code == 0:
                self.files[name] = [command.commit]
                self.settled[name] = self.get_settings(command)
                # adr/releases.md, "Limits": plain Pulumi leaves what a killed update has created,
                # and a later update rolls back a service that the rejected release has added.
                has_leftovers = self.was_killed and "pulumi" in command.words
                if has_leftovers or len(command.after.list_codes(name)) > 1:
                    del self.settled[name]
            elif command.deploys and not command.is_refused_for_files:
                self.files[name].append(command.commit)
                self.settled.pop(name, None)
            elif "rollback" in command.words:
                self.settled.pop(name, None)

    def _add_access(self, command):
        for site, route in command.after.routes.items():
            for code in command.after.list_codes(site) & _list_web(command.after):
                needed = self.get_needed_access(command, site, code)
                is_released = command.deploys and command.code == 0
                self.access[code] = route.access if is_released else needed

    def _add_deployment(self, command):
        if command.is_refused_for_files and "promote" in command.words:
            return
        is_refused = command.code and not command.has_changed_services
        self._is_rolling_back &= bool(is_refused)
        if command.is_killed:
            created = command.after.specs.keys() - command.before.specs.keys()
            self.interrupted_services |= created
        if command.is_killed or not (command.code or command.is_partial):
            self.was_killed = command.is_killed
        if not command.is_partial:
            earlier = self.full_updates if command.code else []
            self.full_updates = [*earlier, command.commit]
        if is_refused and "promote" in command.words and not command.is_killed:
            return
        for source in set(application.SOURCES.values()):
            if application.get_owner(source) in command.applications:
                self._add_request(command, source)
        if not self.find_promotion(command):
            compose = self.app.make_compose(command.commit)
            for version in command.after.specs.values():
                self.contexts.setdefault(version.digest, compose)

        if command.promoted or (self.promotion and "--build" in command.words):
            self.has_unfinished_promotion = command.code != 0
            if command.promoted or command.code == 0:
                self.promotion = command.promoted
        if command.promoted:
            self.digests |= command.promoted.digests

        if command.code == 0:
            self._add_release(command)
        elif self.good:
            earlier = self.undo_targets if is_refused else []
            self.undo_targets = [self.good, *earlier]

    def _add_request(self, command, source):
        request = self.get_request(command, source)
        must_hold = source in self.rollbacks and self.must_hold(command, source)
        earlier = self._requests[source]
        if command.code == 0 and not self.keeps_images(command):
            earlier.clear()
        earlier.append(request)

        rollback = self.rollbacks.get(source)
        if rollback and not must_hold:
            rollback.is_certain = False
            is_released = command.code == 0 and not self.keeps_images(command)
            if is_released and not rollback.may_hold(request):
                del self.rollbacks[source]

    def _add_release(self, command):
        release = self.make_release(command)
        number = command.listed[0]["number"]
        if number not in self.releases:
            self.releases[number] = release
            self.released_alone = command.applications[0] if command.is_partial else ""
            self.undo_targets = list(filter(None, [self.good, self.current]))
            self._before_newest = list(self.undo_targets)
        else:
            self.undo_targets = self.undo_targets + self._before_newest
        if self._list_unfinished(command):
            self.undo_targets.append(release)
        self.good = release

    def _add_rollback(self, command):
        self.was_job_suspended = all(task.role != "migrate" for task in command.started)
        for service, after in command.after.running.items():
            before = command.before.specs.get(service, after)
            if self.has_unfinished_promotion and self.good:
                # releases.md, "Bring a change to production": it can be repeated.
                before = self.good.running.get(service, before)
            if before != after:
                self._reject(command, application.get_source(service), before, after)
            elif before.digest != after.digest:
                # adr/releases.md, "Limits": two builds of the same code can differ.
                self._may_reject(
                    application.get_source(service), after.code, after.code
                )
        for target in self.list_targets(command):
            self._reject_unreplaced(command, target)
            self.rejected_jobs |= {
                service
                for service in command.after.specs
                if application.get_role(service) == "migrate"
                and service not in application.list_services(target.commit)
            }
        self._reject_unreached(command)
        targets = self.list_targets(command)
        is_resumed = self._is_rolling_back
        self._is_rolling_back = command.is_killed
        if command.is_killed:
            for rollback in self.rollbacks.values():
                rollback.is_certain = False
            # What runs is no release, and the next rollback finishes this one.
            self.undo_targets = targets
        elif command.has_changed_services or command.code == 0 or is_resumed:
            commit = (targets or [self.good])[0].commit
            restored = dataclasses.replace(_make_release(command), commit=commit)
            if name := self.find_only_undone(command):
                restored = _replace_application(self.good, restored, name)
            self.good = restored
            self._last_targets = targets
            number = command.find_number()
            # Repeating a rollback goes no further, unless it has restored the newest release.
            is_newest = number == max(self.releases)
            self.undo_targets = [self.good, *(self._before_newest if is_newest else [])]

    def _reject(self, command, source, before, after):
        if self.has_unfinished_promotion and after in self.good.running.values():
            # The workflow must be able to retry the promotion.
            return
        empty = Rollback({"code": before.code}, {}, [])
        rollback = self.rollbacks.setdefault(source, empty)
        rollback.requests += self._requests[source]
        rollback.commits += [target.commit for target in self.list_targets(command)]
        rollback.restored["code"] = after.code
        for part in RESTORABLE:
            if getattr(before, part) != getattr(after, part):
                rollback.rejected.setdefault(part, getattr(before, part))
                rollback.restored[part] = getattr(after, part)

    def _reject_unreplaced(self, command, target):
        """Reject code that only a job has, or whose services are renamed, and so stay."""
        # adr/releases.md, "Limits": the next update rolls them back if their source is rolled back.
        restored = target.get_version("notes").code
        job = command.before.migration
        if job and job.version.code != restored:
            self._may_reject("notes", job.version.code, restored)
        shared = command.after.running.keys() & target.running.keys()
        if "notes" not in map(application.get_source, shared):
            for code in command.after.list_codes("notes") - {restored}:
                self._may_reject("notes", code, restored)

    def _may_reject(self, source, rejected, restored):
        requests = list(self._requests[source])
        rollback = Rollback({"code": rejected}, {"code": restored}, requests)
        rollback.is_certain = False
        self.rollbacks.setdefault(source, rollback)

    def _reject_unreached(self, command):
        """Reject the values of an unfinished update too, if it has not reached the web server."""
        rollback = self.rollbacks.get("notes")
        *earlier, request = self._requests["notes"]
        # A failed build has reached no service, so the rollback undoes an earlier update.
        deployed = {version.code for version in _select(command.before.specs, "notes")}
        if not (rollback and earlier and request["code"] in deployed):
            return
        for service, version in command.after.running.items():
            is_web = application.get_role(service) == "web"
            is_reached = command.before.specs[service].code == request["code"]
            # adr/releases.md, "Limits": under a new name, it gets the checkout's values.
            is_renamed = service != f"notes_{command.commit['web']}"
            for part in RESTORABLE if is_web and not is_reached else ():
                value = getattr(version, part)
                # adr/releases.md, "Limits": a killed update does not record its values.
                if value != request[part] or self.was_killed:
                    rollback.restored.setdefault(part, value)
                    rollback.rejected.setdefault(
                        part, value if is_renamed else request[part]
                    )


def _make_release(command):
    after = command.after
    responding = frozenset(filter(after.list_served, after.routes))
    return Release(command.commit, after.running, responding, after.specs)


def _replace_application(old, new, name):
    """Return a release in which only one application is new."""
    (other,) = set(application.SITES) - {name}
    notes, blog = (new, old) if name == "notes" else (old, new)
    commit = notes.commit | application.select(blog.commit, "blog")
    commit["number"] = max(old.commit["number"], new.commit["number"])
    return Release(
        commit,
        application.select(old.running, other) | application.select(new.running, name),
        (old.responding - {name}) | (new.responding - {other}),
        application.select(old.specs, other) | application.select(new.specs, name),
    )


def _select(versions, source):
    return [
        version
        for service, version in versions.items()
        if application.get_source(service) == source
    ]


def _list_web(moment):
    """Return the versions that the web servers run."""
    return {task.version.code for task in moment.tasks if task.role in ("web", "blog")}
