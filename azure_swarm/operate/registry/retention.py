"""Decides which manifests to delete from a registry, and in which order, without I/O.

Decisions are made by digest across all repositories, because a signature may be stored in a
different repository from its image. docs/adr/images.md explains the rules.
"""

import collections
import dataclasses
import datetime
from collections.abc import Iterable, Mapping, Sequence

from azure_swarm.operate.registry import entries

_Links = Mapping[str, set[str]]


@dataclasses.dataclass(frozen=True)
class Deletion:
    """A manifest that is planned for deletion."""

    entry: entries.Entry
    built: datetime.datetime | None
    owners: set[str]
    """The digests that this manifest is attached to, or else the manifest lists that contain it."""


@dataclasses.dataclass(frozen=True)
class Plan:
    """The manifests to delete, in a safe order, and counts of manifests kept as a precaution."""

    deletions: list[Deletion]
    undated: int
    """The number of images kept because they have no build date. A manifest list counts once."""
    unattached: int
    """The number of artifacts kept because they do not belong to an image in this registry."""


def make_plan(
    found: Sequence[entries.Entry],
    needed: Iterable[str],
    limit: datetime.datetime,
) -> Plan:
    """Plan the deletion of images that are not in `needed` and were built before `limit`.

    The child manifests and attachments of retained images are kept. So are images without a build
    date, and artifacts that do not belong to a known image.
    """
    graph = _Graph(found)

    # Also keep the manifest lists that contain a needed image: a list's signature covers the
    # platform-specific image that is running.
    wanted = _follow(needed, graph.lists)
    undated = set()
    unattached = set()
    for entry in found:
        dates = graph.list_dates(entry.digest)
        if any(date and date >= limit for date in dates):
            wanted.add(entry.digest)
        elif None in dates:
            undated.add(entry.digest)
        elif not dates and not graph.is_dependent(entry):
            unattached.add(entry.digest)

    kept = _follow(wanted | undated | unattached, graph.keeps)
    deletions = []
    for digest in graph.sort(graph.copies.keys() - kept):
        built = max(filter(None, graph.list_dates(digest)), default=None)
        for entry in graph.copies[digest]:
            owners = entry.owners or graph.lists[digest]
            deletions.append(Deletion(entry, built, owners))

    uncounted = _follow(wanted, graph.keeps)
    uncounted.update(digest for digest, lists in graph.lists.items() if lists & kept)
    return Plan(deletions, len(undated - uncounted), len(unattached - uncounted))


class _Graph:
    """The references between a registry's manifests: list membership and attached artifacts."""

    def __init__(self, found: Iterable[entries.Entry]) -> None:
        self.copies: dict[str, list[entries.Entry]] = {}
        self.lists: _Links = collections.defaultdict(set)
        self.keeps: _Links = collections.defaultdict(set)
        self._parts: _Links = collections.defaultdict(set)
        self._attachments: _Links = collections.defaultdict(set)

        for entry in found:
            self.copies.setdefault(entry.digest, []).append(entry)
            for part in entry.parts:
                self.lists[part].add(entry.digest)
                self._parts[entry.digest].add(part)
                self.keeps[entry.digest].add(part)
            for owner in entry.owners:
                self._attachments[owner].add(entry.digest)
                self.keeps[owner].add(entry.digest)
            if entry.subject:
                # Keep the subject of a retained artifact: a registry may delete referrers together
                # with their subject.
                self.keeps[entry.digest].add(entry.subject)

    def list_dates(self, digest: str) -> list[datetime.datetime | None]:
        """List the build time of an image, or of each image in a manifest list.

        The result is empty for other artifacts.
        """
        dates = []
        for part in _follow([digest], self._parts):
            for entry in self.copies.get(part, ()):
                if entry.kind is entries.Kind.IMAGE:
                    dates.append(entry.built)
        return dates

    def is_dependent(self, artifact: entries.Entry) -> bool:
        """True if an artifact is only a child or attachment of other manifests.

        False if it has a regular tag, or is attached to a manifest that was not found.
        """
        if artifact.is_named or artifact.owners - self.copies.keys():
            return False
        is_part = bool(self.lists[artifact.digest]) or artifact.is_marked
        return is_part or bool(artifact.owners)

    def sort(self, digests: set[str]) -> list[str]:
        """Sort digests for deletion, each after its attachments and the lists that contain it.

        This order never leaves a manifest list with a missing child, or an orphaned attachment.
        """
        ordered = []
        waiting = set(digests)

        def add(digest: str) -> None:
            if digest not in waiting:
                return
            waiting.remove(digest)
            for earlier in sorted(self.lists[digest] | self._attachments[digest]):
                add(earlier)
            ordered.append(digest)

        for digest in self.copies:
            add(digest)
        return ordered


def _follow(starts: Iterable[str], links: _Links) -> set[str]:
    """Return the starting digests and all digests that are transitively reachable via `links`."""
    reached = set(starts)
    pending = list(reached)
    while pending:
        new = links[pending.pop()] - reached
        reached |= new
        pending += new
    return reached
