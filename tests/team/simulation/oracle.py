"""Decides what one stack must run, from the commits and the commands alone.

The oracle never reads the release record, and does not know which machine ran a command.
So a command passes only if every machine would deploy the same. Where the manual allows
several outcomes, as in the middle of a failed `up`, the oracle follows each of them until
the swarm rules it out.
"""

import dataclasses

from tests.team.simulation import application
from tests.team.simulation.application import Image, Version

_REVERTIBLE = ("image", "command", "variable", "config")
_JOB = "migrate"


class Violation(Exception):
    """An invariant does not hold. The arguments are its name and the evidence."""


def require(condition, invariant, evidence=""):
    if not condition:
        raise Violation(invariant, evidence)


@dataclasses.dataclass(frozen=True)
class Request:
    """A deployment: a commit, with an option of `up` or with a promotion."""

    commit: dict
    option: str = ""
    promoted: list[dict[str, Version]] | None = None
    """The source stack's releases, up to the one that is promoted."""


@dataclasses.dataclass(frozen=True)
class _Memory:
    """What a stack must remember about a service."""

    declared: Version | None = None
    """What its last deployment asked for. The image is the source of the running image."""
    promoted: Image | None = None
    holds: tuple[set[str], ...] = ()
    """For each rollback that still holds, the parts that it has restored."""
    is_frozen: bool = False
    """Whether it keeps its image because a promotion has failed."""
    is_copied: bool = False
    """Whether its last deployment was that of a promoted image."""


class Oracle:
    """The history of one stack. Each `check_` method raises a `Violation`."""

    def __init__(self, app, stack, tags):
        self.releases = {}
        """By release number, the versions that the swarm ran after that deployment."""
        self.current = None
        """The number of the release that was last deployed or restored."""
        self.good = {}
        """The versions after the last deployment or rollback that succeeded."""
        self._app = app
        self._stack = stack
        self._tags = tags
        self._swarm = application.Swarm({}, {}, set(), set())
        self._memories = {service: [_Memory()] for service in application.SERVICES}
        # Where `rollback` without a number may go.
        self._fallbacks = []
        self._before_newest = []
        self._has_failed = False
        self._is_rolled_back = False
        # By service, the image that the first of its current rollbacks has replaced.
        self._rejected = {}

    def check_unchanged(self, swarm):
        require(
            swarm == self._swarm,
            "A command that deploys nothing changes nothing",
            swarm,
        )

    def check_deployment(self, request, code, swarm):
        was_promoted = any(
            item.promoted or item.is_frozen for item in self._memories["web"]
        )
        outcomes = {service: [] for service in self._memories}
        for service, memories in self._memories.items():
            for memory in memories:
                outcomes[service] += self._predict(service, memory, request)
        if code == 0:
            self._check_success(request, outcomes, swarm)
        else:
            self._check_failure(outcomes, swarm)
        self._swarm = swarm
        self._has_failed = code != 0
        if self._has_failed and request.promoted:
            self._freeze(request.promoted[-1])
        elif request.option == "--build":
            self._forget(promoted=None, is_frozen=was_promoted and self._has_failed)

    def check_release(self, number):
        """Note the newest release number after a deployment that succeeded."""
        versions = self._swarm.versions
        if _list_changes(self.good, versions):
            require(
                number not in self.releases,
                "A change of a service is a release",
                number,
            )
            self._fallbacks = (
                [self.good, self.releases[self.current]] if self.good else []
            )
            self._before_newest = list(self._fallbacks)
            self._is_rolled_back = False
        if number not in self.releases:
            self.releases[number] = versions
            self.current = number
        self.good = versions

    def check_running(self, number):
        """Note the release that is listed as running after a rollback."""
        running = self._swarm.versions
        release = self.releases.get(number)
        is_true = release and not _list_changes(running, _revert(running, release, ""))
        require(is_true, "`releases` marks the release that runs", number)
        self.current = number
        if number == max(self.releases):
            # The newest release runs again, so the next rollback undoes it.
            self._fallbacks = self._fallbacks + self._before_newest

    def check_rollback(self, number, named, code, swarm):
        """`number` is None for the previous release; `named` is the value of --service."""
        before = self._swarm.versions
        targets = [self.releases[number]] if number else self._list_fallbacks()
        undoes_failed_job = named == _JOB and _JOB in self._swarm.unsettled
        if undoes_failed_job and not number:
            # The job's version is that of its last successful run, so it hides the failure.
            targets = [self.good]
        if code and self._has_failed and not number:
            # It may refuse to go further back than the release that serves again.
            targets = [*targets, self.good]
        plans = [_revert(before, target, named) for target in targets]
        reached = [
            target
            for target, plan in zip(targets, plans, strict=True)
            if not _list_changes(plan, swarm.versions)
        ]
        evidence = _compare(plans[0], swarm.versions)
        require(
            reached,
            "A rollback restores the release, except jobs and databases",
            evidence,
        )

        changes = _list_changes(before, swarm.versions)
        for service in before.keys() - changes.keys():
            self._require_same_tasks(service, swarm)
        if changes:
            require(code == 0, "A rollback that worked exits with 0")
            require(not swarm.unsettled & changes.keys(), "Exit code 0 means converged")
            self.good = swarm.versions
            # Repeating the command goes no further.
            self._fallbacks = reached
            self._is_rolled_back = True
        elif code == 0:
            is_reached = any(not _list_changes(target, before) for target in reached)
            is_true = is_reached or self._is_rolled_back
            require(is_true, "A rollback that can revert nothing fails")
            self._fallbacks += reached

        for service, parts in changes.items():
            if not any(memory.holds for memory in self._memories[service]):
                self._rejected[service] = before[service].image.version
            self._memories[service] = [
                dataclasses.replace(memory, holds=(*memory.holds, parts))
                for memory in self._memories[service]
            ]
        self._swarm = swarm

    def lift(self):
        self._forget(holds=())

    def _forget(self, **fields):
        for memories in self._memories.values():
            memories[:] = [dataclasses.replace(item, **fields) for item in memories]

    def _freeze(self, promoted):
        for service, memories in self._memories.items():
            image = promoted[service].image
            memories[:] = [
                dataclasses.replace(item, promoted=image, is_frozen=True)
                for item in memories
            ]

    def _list_fallbacks(self):
        running = self._swarm.versions
        fallbacks = self._fallbacks or [running]
        if _list_changes(running, _revert(running, self.good, "")):
            # A failed deployment has updated some services.
            return [self.good]
        if _list_changes(running, self.good):
            return [self.good, *fallbacks]
        return fallbacks

    def _predict(self, service, memory, request):
        """Yield each version that a deployment may give a service, with the new memory."""
        running = self._swarm.versions.get(service)
        declared = self._app.declare(request.commit, self._stack, service)
        if running and not declared.secret:
            # Neither the commit nor the stack has a value, so no machine may change it.
            declared = dataclasses.replace(declared, secret=running.secret)

        is_frozen = memory.is_frozen and not (
            request.promoted or request.option == "--build"
        )
        for promoted in self._list_promoted(service, memory, request):
            source, image = self._choose_image(
                service, declared.image, promoted, request
            )
            is_copied = promoted is not None
            if memory.holds and source == memory.declared.image and not source.digest:
                source = memory.declared.image
            if running and (is_frozen or request.option == "--keep-images"):
                source = memory.declared.image
                image = running.image
                is_copied = memory.is_copied
            wanted = dataclasses.replace(declared, image=source)
            version = dataclasses.replace(declared, image=image)
            remaining = _list_remaining_holds(memory, wanted)
            if memory.is_copied and not is_copied:
                # The end of a promotion may count as a change of the source.
                remaining.append(())
            is_pulled = request.option == "--pull" and source.version != image.version
            if is_pulled and image.version != self._rejected.get(service):
                # So may a tag that has moved since the rollback.
                remaining.append(())
            for holds in remaining:
                held = _copy_parts(version, running, set().union(*holds))
                yield held, _Memory(wanted, promoted, holds, is_frozen, is_copied)

    def _list_promoted(self, service, memory, request):
        """List the images that a promotion may give a service; None means no promotion."""
        if not request.promoted:
            return [None if request.option == "--build" else memory.promoted]
        images = [versions[service].image for versions in request.promoted]
        running = self._swarm.versions.get(service)
        digests = {image.digest for image in images}
        if service == "db" and running and running.image.digest not in digests:
            # The database may be newer than the release.
            return [images[-1], running.image]
        return images[-1:]

    def _choose_image(self, service, declared, promoted, request):
        """Return the source of a service's image, and the image."""
        tag = self._app.find_tag(request.commit, service)
        if not tag:
            return (promoted, promoted) if promoted else (declared, declared)
        if promoted and promoted.version.startswith(f"{tag}="):
            return Image(tag, promoted.digest), promoted
        running = self._swarm.versions.get(service)
        is_pinned = running and running.image.version.startswith(f"{tag}=")
        if is_pinned and request.option != "--pull":
            return declared, running.image
        return declared, Image(f"{tag}={self._tags.get(tag, 'first')}")

    def _check_success(self, request, outcomes, swarm):
        require(not swarm.unsettled, "Exit code 0 means converged", swarm.unsettled)
        people = {"ada", request.commit[f"{self._stack} colleague"]}
        evidence = f"expected {sorted(people)}; got {sorted(swarm.people)}"
        require(swarm.people == people, "Exactly the operators may log in", evidence)

        for service, possible in outcomes.items():
            self._memories[service] = self._follow(service, possible, swarm)

    def _check_failure(self, outcomes, swarm):
        failing = set()
        for service, possible in outcomes.items():
            if any(_is_faulty(version) for version, _ in possible):
                failing.add(service)
        require(failing, "A good commit deploys from every machine")

        for service, possible in outcomes.items():
            before = self._swarm.versions.get(service)
            after = swarm.versions.get(service)
            if before and service != _JOB:
                is_serving = after and service not in swarm.unsettled
                require(
                    is_serving,
                    "After a failed update the previous version serves",
                    service,
                )
            if _list_parts(before, after):
                self._memories[service] = self._follow(service, possible, swarm)
                continue
            if service not in failing:
                self._require_same_tasks(service, swarm)
            # The deployment may or may not have reached a service that it left as it was.
            self._memories[service] += [
                memory
                for version, memory in possible
                if not _list_parts(version, after)
            ]

    def _follow(self, service, possible, swarm):
        """Require one of a service's possible versions, and list the memories that fit."""
        before = self._swarm.versions.get(service)
        after = swarm.versions.get(service)
        fitting = [item for item in possible if not _list_parts(item[0], after)]
        expected = possible[0][0]
        parts = " and ".join(sorted(_list_parts(expected, after)))
        invariant = f"The commit and the stack decide the {parts}"
        require(fitting, invariant, f"{service}: expected {expected}; got {after}")

        # The first build after a promotion gives the same version another digest.
        was_copied = any(memory.is_copied for memory in self._memories[service])
        ends_promotion = was_copied and not all(item.is_copied for _, item in fitting)
        is_changed = any(_list_parts(version, before) for version, _ in fitting)
        if not is_changed and not (ends_promotion and _list_parts(before, after)):
            self._require_same_tasks(service, swarm)
        return [_add_digest(memory, after) for _, memory in fitting]

    def _require_same_tasks(self, service, swarm):
        if service not in self._swarm.unsettled:
            is_same = swarm.tasks.get(service) == self._swarm.tasks.get(service)
            require(is_same, "An unchanged service never restarts", service)


def _list_remaining_holds(memory, wanted):
    """List which holds may remain. The end of one may end the service's other holds, too."""
    changed = _list_parts(memory.declared, wanted)
    holds = tuple(parts for parts in memory.holds if not changed & {"image", *parts})
    return [holds] if holds in (memory.holds, ()) else [holds, ()]


def _add_digest(memory, running):
    """Return a memory with the digest that its source turned out to have."""
    if any("image" in parts for parts in memory.holds):
        return memory
    image = Image(memory.declared.image.version, running.image.digest)
    declared = dataclasses.replace(memory.declared, image=image)
    return dataclasses.replace(memory, declared=declared)


def _is_faulty(version):
    return "typo" in str(version) or "broken" in str(version)


def _list_parts(first, second):
    """Return the parts in which two versions differ. An unknown digest matches any."""
    if first is None or second is None:
        return set() if first is second else {"existence"}
    parts = {
        name for name, value in vars(first).items() if getattr(second, name) != value
    }
    if len({first.image.digest, second.image.digest} - {""}) > 1:
        parts.add("image")
    return parts


def _list_changes(first, second):
    """Return the differing parts of each service that differs between two sets of versions."""
    changes = {
        service: _list_parts(first.get(service), second.get(service))
        for service in application.SERVICES
    }
    return {service: parts for service, parts in changes.items() if parts}


def _compare(expected, actual):
    return "; ".join(
        f"{service}: expected {expected.get(service)}; got {actual.get(service)}"
        for service in _list_changes(expected, actual)
    )


def _copy_parts(version, source, parts):
    return dataclasses.replace(
        version, **{part: getattr(source, part) for part in parts}
    )


def _revert(running, target, named):
    """Return the versions after a rollback. The job and the database must be named."""
    services = {"web", "cache", named} - {""}
    return running | {
        service: _copy_parts(running[service], target[service], _REVERTIBLE)
        for service in services
    }
