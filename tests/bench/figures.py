"""The ratio of two figures that were measured in one run, with its bound, as a table or as JSON.

Pure.
"""

import dataclasses
import json
import statistics
from collections.abc import Sequence

_HEADS = ("name", "figure A", "figure B", "ratio", "bound", "")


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
class Ratio:
    """Figure `a` divided by figure `b`, which should be at most `bound`.

    `load` is the load average before and after. `beside` has other figures from the
    same run, for information only.
    """

    name: str
    a: Figure
    b: Figure
    bound: float
    load: tuple[float, float]
    beside: Sequence[Figure] = ()

    @property
    def ratio(self) -> float:
        """The ratio of the medians."""
        return self.a.median / self.b.median

    @property
    def kept(self) -> bool:
        """True if the ratio is within its bound."""
        return self.ratio <= self.bound


def make_table(ratios: Sequence[Ratio], processors: int) -> str:
    """Return a table, and below it an explanation of the figures."""
    rows = [_HEADS, *(_make_row(ratio) for ratio in ratios)]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]
    return "\n".join(
        [
            *lines,
            "",
            *(line for ratio in ratios for line in _explain(ratio, processors)),
        ]
    )


def _make_row(ratio: Ratio) -> tuple[str, ...]:
    figures = (f"{ratio.a.median:.2f} s", f"{ratio.b.median:.2f} s")
    return (
        ratio.name,
        *figures,
        f"{ratio.ratio:.2f}",
        f"{ratio.bound:g}",
        "ok" if ratio.kept else "over",
    )


def _explain(ratio: Ratio, processors: int) -> list[str]:
    before, after = ratio.load
    load = f"load {before:.1f} before and {after:.1f} after, on {processors} processors"
    figures = [
        ("A =", ratio.a),
        ("B =", ratio.b),
        *(("beside:", figure) for figure in ratio.beside),
    ]
    return [
        f"{ratio.name}: {load}",
        *(f"  {key} {_describe(figure)}" for key, figure in figures),
    ]


def _describe(figure: Figure) -> str:
    return (
        f"{figure.what} ({', '.join(f'{seconds:.2f}' for seconds in figure.seconds)})"
    )


def make_json(ratios: Sequence[Ratio], processors: int) -> str:
    """Return the same as JSON."""
    rows = [
        {
            **dataclasses.asdict(ratio),
            "ratio": round(ratio.ratio, 3),
            "kept": ratio.kept,
        }
        for ratio in ratios
    ]
    return json.dumps({"processors": processors, "ratios": rows}, indent=2)
