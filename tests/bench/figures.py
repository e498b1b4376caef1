"""A goal for speed, and the figures that were measured for it. Pure."""

import dataclasses
import statistics
from collections.abc import Sequence


@dataclasses.dataclass(frozen=True)
class Figure:
    """What was measured, and its value in each run."""

    what: str
    values: Sequence[float]
    unit: str = "s"

    @property
    def median(self) -> float:
        """The median of the runs."""
        return statistics.median(self.values)


@dataclasses.dataclass(frozen=True)
class Result:
    """Figure `a` divided by figure `b`, which should be at most `bound` if there is one."""

    name: str
    a: Figure
    b: Figure
    bound: float | None

    @property
    def value(self) -> float:
        """The ratio of the medians."""
        return self.a.median / self.b.median

    @property
    def is_met(self) -> bool:
        """True if the value is within the bound."""
        return self.bound is None or self.value <= self.bound
