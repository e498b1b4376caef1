"""The test suites that a release needs in addition to CI."""

import dataclasses

from tests import engines

# These files check response times in containers, so they need the CPUs for themselves.
_ALONE = (
    "tests/e2e/test_automation.py",
    "tests/setup/test_bare_debian.py",
    "tests/setup/test_newest_engine.py",
)


@dataclasses.dataclass(frozen=True)
class Suite:
    """A selection of tests, and the way to run them."""

    name: str
    paths: tuple[str, ...]
    options: tuple[str, ...] = ()
    wrapper: tuple[str, ...] = ()
    """A command that runs pytest."""
    setup: tuple[tuple[str, ...], ...] = ()
    """Commands that install the suite's prerequisites."""
    engine: str = ""
    parallel: bool = False
    """Run each file in its own process. Measurements need the whole machine instead."""


def _make_engine_suites(version: str) -> list[Suite]:
    build = (".venv/bin/python", "-m", "tests.engines")
    contract = Suite(
        f"engine-{version}-contract",
        ("tests/sandbox/test_contract.py", "tests/sandbox/compose/test_commands.py"),
        setup=(build,),
        engine=version,
    )
    day_two = Suite(
        f"engine-{version}-day-two",
        ("tests/day_two",),
        options=("-m", "every_engine"),
        setup=(build,),
        engine=version,
    )
    return [contract, day_two]


ALL = [
    Suite(
        "long",
        ("tests",),
        options=(
            "-m",
            "long",
            "--ignore=tests/kernel",
            *(f"--ignore={file}" for file in _ALONE),
        ),
        setup=(
            ("azure_swarm/sandbox/images/build", "blobs"),
            ("tools/setup/judge", "registry"),
        ),
        # All containers together may have the CPU weight of one process outside them.
        wrapper=("nice", "-n", "5"),
        parallel=True,
    ),
    Suite("long-alone", _ALONE, options=("-m", "long")),
    Suite(
        "kernel",
        ("tests/kernel/test_ordinary_kernel.py",),
        wrapper=("tests/kernel/run",),
    ),
    Suite("boot", ("tests/kernel/azure",), options=("-x",)),
    Suite("disasters", ("tests/disasters",), options=("-x",)),
    Suite("day-two", ("tests/day_two",)),
    # CI and the suites above run on the default engine.
    *(
        suite
        for engine in engines.ALL
        if engine != engines.DEFAULT
        for suite in _make_engine_suites(engine.version)
    ),
    Suite("bench", ("tests/bench",), options=("--capture=no",)),
]
