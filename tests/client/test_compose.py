"""This package reads files as Compose does, except for the differences that
`compose_differences.yaml` explains.
"""

import pathlib
import re

import pytest
import yaml

from tests.client import compose_files, compose_runs, conftest

_TABLE = yaml.safe_load(
    pathlib.Path(__file__)
    .with_name("compose_differences.yaml")
    .read_text(encoding="utf-8")
)
_EXPLAINED = [line for row in _TABLE for line in row["lines"]]
# At least so many that every known difference occurs.
_SEEDS = range(conftest.SEED, conftest.SEED + max(2000, conftest.CASES))


@pytest.fixture(scope="module")
def results(tmp_path_factory):
    """Return what became of every case."""
    folder = tmp_path_factory.mktemp("compose")
    cases = [
        *compose_files.list_theirs(folder),
        *compose_files.list_ours(),
        *compose_files.list_random(folder, _SEEDS),
        *compose_files.list_env_files(folder, _SEEDS),
    ]
    return list(compose_runs.compare(cases, folder))


@pytest.fixture(scope="module")
def found(results):
    """Return a line for each difference."""
    return [line for result in results for line in result.differences]


def _is_explained(line):
    return any(re.search(explained, line) for explained in _EXPLAINED)


def _is_needed(explained, found):
    return any(re.search(explained, line) for line in found)


def test_our_cases_and_a_random_sample_have_no_unexplained_difference(tmp_path):
    cases = [
        *compose_files.list_ours(),
        *compose_files.list_random(tmp_path, _SEEDS[:100]),
        *compose_files.list_env_files(tmp_path, _SEEDS[:100]),
    ]

    compared = list(compose_runs.compare(cases, tmp_path))

    lines = [line for result in compared for line in result.differences]
    assert [line for line in lines if not _is_explained(line)] == []
    assert sum(result.accepted for result in compared) > 100


@pytest.mark.long
def test_every_difference_is_explained(found):
    assert [line for line in found if not _is_explained(line)] == []


@pytest.mark.long
def test_every_explanation_is_needed(found):
    assert [pattern for pattern in _EXPLAINED if not _is_needed(pattern, found)] == []


@pytest.mark.long
def test_both_accept_many_files(results):
    accepted = sum(result.accepted for result in results)

    assert accepted > 3000
