"""A goal for speed, and the figures that were measured for it. Pure."""

import dataclasses
import statistics
from collections.abc import Sequence


@dataclasses.dataclass(frozen=True)
class Figure:
    """What was timed, and how many seconds each run took."""

    what: str
    seconds: Sequence[float]

    @property
    def median(self) -> float:
        """The median in seconds."""
        return statistics.median(self.seconds)


@dataclasses.dataclass(frozen=True)
class Result:
    """Figure `a` divided by figure `b`, which should be at most `bound`.

    Without `b`, the bound is for the seconds of `a`. `beside` has other figures from
    the same run, for information only.
    """

    name: str
    a: Figure
    b: Figure | None
    bound: float
    beside: Sequence[Figure] = ()

    @property
    def value(self) -> float:
        """The ratio of the medians, or the seconds."""
        return self.a.median / self.b.median if self.b else self.a.median

    @property
    def is_met(self) -> bool:
        """True if the value is within the bound."""
        return self.value <= self.bound
