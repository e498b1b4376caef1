"""Decides what a registry loses, and in which order; pure.

It decides by digest, for all repositories at once: a signature may live in another
repository than its image. docs/adr/images.md has the reasons for the rules.
"""

import collections
import dataclasses
import datetime
from collections.abc import Iterable, Mapping, Sequence

from azure_swarm.operate.registry import entries

_Links = Mapping[str, set[str]]


@dataclasses.dataclass(frozen=True)
class Deletion:
    """An entry that goes."""

    entry: entries.Entry
    built: datetime.datetime | None
    owners: set[str]
    """The digests that it is attached to, or else the lists that it is in."""


@dataclasses.dataclass(frozen=True)
class Plan:
    """What goes, in a safe order, and what stays only because of a doubt."""

    deletions: list[Deletion]
    undated: int
    """The number of images without a real date. A list counts as one."""
    unattached: int
    """The number of artifacts that belong to no image here."""


def make_plan(
    found: Sequence[entries.Entry],
    needed: Iterable[str],
    limit: datetime.datetime,
) -> Plan:
    """Plan to delete what is neither needed nor built since a moment, nor belongs to such."""
    graph = _Graph(found)

    # The signature of a list vouches for the platform's image that runs.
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
    """The links between the digests of a registry."""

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
                # A registry may delete the referrers with their subject.
                self.keeps[entry.digest].add(entry.subject)

    def list_dates(self, digest: str) -> list[datetime.datetime | None]:
        """List when an image was built, or each image in a list. Artifacts have no dates."""
        dates = []
        for part in _follow([digest], self._parts):
            for entry in self.copies.get(part, ()):
                if entry.kind is entries.Kind.IMAGE:
                    dates.append(entry.built)
        return dates

    def is_dependent(self, artifact: entries.Entry) -> bool:
        """True if an artifact has no use without other entries, and we know them all."""
        if artifact.is_named or artifact.owners - self.copies.keys():
            return False
        is_part = bool(self.lists[artifact.digest]) or artifact.is_marked
        return is_part or bool(artifact.owners)

    def sort(self, digests: set[str]) -> list[str]:
        """Put each digest after the lists that it is in, and after its attachments.

        So no list ever lacks a part, and no attachment is left without its owner.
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
    """Return the digests, and all that their links lead to."""
    reached = set(starts)
    pending = list(reached)
    while pending:
        new = links[pending.pop()] - reached
        reached |= new
        pending += new
    return reached
