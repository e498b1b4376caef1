"""Starts the slowest files first: `-p tests.order`.

A slow file that starts late runs alone at the end, while the other workers are idle.
"""

import pytest

SLOWEST = (
    "tests/e2e/test_ordinary.py",
    "tests/installed/test_first_hour.py",
    "tests/installed/test_tutorial.py",
    "tests/sandbox/test_contract.py",
    "tests/sandbox/compose/test_adoption.py",
    "tests/sandbox/compose/test_parity.py",
    "tests/sandbox/compose/test_pulumi.py",
    "tests/sandbox/test_attached_disk.py",
    "tests/installed/test_spoke.py",
    "tests/languages/test_examples.py",
    "tests/e2e/test_upgrade.py",
)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Moves whole files, and keeps the order of the tests in each file."""
    items.sort(key=_get_rank)


def _get_rank(item: pytest.Item) -> int:
    file = item.nodeid.partition("::")[0]
    return SLOWEST.index(file) if file in SLOWEST else len(SLOWEST)
