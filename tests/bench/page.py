"""The results of a run as text, and their places in the manual and the READMEs.

The text around them is written by hand.
"""

import dataclasses
import datetime
import json
import os
import pathlib
import platform
import re
import subprocess
import textwrap
from collections.abc import Sequence

from tests import measurement
from tests.bench.bench import WITH_REFERENCE
from tests.bench.figures import Figure, Result
from tests.e2e import environment
from tests.sandbox import pulumi_project

PAGE = "docs/speed.md"
README = "README.md"
GOALS = "tests/bench/README.md"
_SECTION = re.compile(r"(?<=^## Measured\n).*?(?=^## )", re.MULTILINE | re.DOTALL)
_SUMMARY = re.compile(r"^- A changed line is live .*\n(  .*\n)*", re.MULTILINE)
_TIMINGS_HEAD = """\
| operation | result | compared with | result | ratio |
| --- | ---: | --- | ---: | ---: |
"""
_GOALS_HEAD = """\
| name | A | B | result | goal | met |
| --- | ---: | ---: | ---: | ---: | --- |
"""


def describe_conditions() -> str:
    """Return the commit, date, hardware and versions of a run that is about to start."""
    load = os.getloadavg()[0]
    docker = environment.docker("version", "--format", "{{.Server.Version}}")
    pulumi = subprocess.check_output([pulumi_project.PULUMI, "version"], text=True)
    return (
        f"One run of commit {measurement.describe_commit()} on {datetime.date.today()}: "
        f"{measurement.describe_machine()}, a load of {load:.1f} at the start. "
        f"Pulumi {pulumi.strip().removeprefix('v')}, Docker {docker.strip()}, "
        f"Python {platform.python_version()}."
    )


def make_text(run: str, results: Sequence[Result], failed: Sequence[str] = ()) -> str:
    """Return a table, and below it the method and the spread of each row."""
    rows = "".join(map(_make_row, results))
    rows += "".join(f"| `{name}` | | | failed | | **no** |\n" for name in failed)
    methods = "".join(map(_explain, results))
    return f"{_wrap(run)}\n{_GOALS_HEAD}{rows}\n{methods}"


def make_json(run: str, results: Sequence[Result], failed: Sequence[str] = ()) -> str:
    """Return the same as JSON."""
    rows = [
        {
            **dataclasses.asdict(result),
            "ratio": round(result.value, 3),
            "kept": result.is_met,
        }
        for result in results
    ]
    answer = {
        "run": run,
        "processors": os.cpu_count(),
        "ratios": rows,
        "failed": failed,
    }
    return json.dumps(answer, indent=2)


def write(
    run: str,
    results: Sequence[Result],
    root: pathlib.Path = measurement.RESULTS_ROOT,
    failed: Sequence[str] = (),
) -> None:
    """Put the results of a whole run into both pages, and one of them into the README."""
    _replace(root / PAGE, _SECTION, f"{_make_timings(run, results, failed)}\n")
    _replace(root / GOALS, _SECTION, f"{make_text(run, results, failed)}\n")
    line = next((result for result in results if result.name == "one-line"), None)
    if line is None:
        return
    summary = (
        f"- A changed line is live after {line.a.median:.0f} s on two cores: "
        f"{line.value:.1f} times as long as `docker build`, `push` and `service update` "
        f"by hand ([speed]({PAGE}))."
    )
    _replace(root / README, _SUMMARY, _wrap(summary, "  "))


def _replace(file: pathlib.Path, pattern: re.Pattern[str], new: str) -> None:
    text, count = pattern.subn(lambda _: new, file.read_text())
    assert count == 1, f"{file} has {count} places for the results"
    file.write_text(text)


def _make_timings(run: str, results: Sequence[Result], failed: Sequence[str]) -> str:
    """Return the manual's table, which omits the goals and the reference version."""
    rows = []
    for result in results:
        if result.b.what == WITH_REFERENCE:
            continue
        figures = [
            f"{each.what} | {each.median:.1f} {each.unit}"
            for each in (result.a, result.b)
        ]
        rows.append(f"| {' | '.join(figures)} | {result.value:.2f} |\n")
    rows += [f"| `{name}` | failed | | | |\n" for name in failed]
    return f"{_wrap(run)}\n{_TIMINGS_HEAD}{''.join(rows)}"


def _make_row(result: Result) -> str:
    figures = [f"{each.median:.1f} {each.unit}" for each in (result.a, result.b)]
    ratios = [f"{result.value:.2f}", f"{result.bound:g}"]
    met = "yes" if result.is_met else "**no**"
    return f"| {' | '.join([f'`{result.name}`', *figures, *ratios, met])} |\n"


def _explain(result: Result) -> str:
    sentences = [_describe("A", result.a), _describe("B", result.b)]
    sentences += [_describe("Beside", figure) for figure in result.beside]
    return _wrap(f"- `{result.name}`. {' '.join(sentences)}", "  ")


def _describe(key: str, figure: Figure) -> str:
    values = figure.values
    spread = f"{figure.median:.1f} {figure.unit}"
    if len(values) > 1:
        spread = (
            f"{len(values)} runs, {min(values):.1f} to {max(values):.1f} {figure.unit}"
        )
    return f"{key}: {figure.what} ({spread})."


def _wrap(text: str, indent: str = "") -> str:
    lines = textwrap.wrap(text, 100, subsequent_indent=indent, break_on_hyphens=False)
    return "".join(f"{line}\n" for line in lines)
