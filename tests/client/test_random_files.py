"""Random files: we and the real client make the same of them.

What we load is compared with `docker stack config`, and what we convert with what
`docker stack deploy` sends.
"""

import pytest

from azure_swarm.compose import engine_rules
from tests.client import conftest, random_runs
from tests.unit.compose import real_deploy

_VALID_PER_DAMAGED = 10

pytestmark = pytest.mark.skipif(
    real_deploy.CLIENT is None, reason=real_deploy.NO_CLIENT
)


@pytest.fixture(autouse=True)
def _accept_everything(monkeypatch):
    """Refuse no more than the swarm in these tests, which has no managers that would."""
    monkeypatch.setattr(engine_rules, "find_refusals", lambda _project: iter(()))


@pytest.mark.long
def test_valid_files_mean_the_same_to_both():
    seeds = range(conftest.SEED, conftest.SEED + conftest.CASES)

    assert random_runs.run(random_runs.compare_valid, seeds) == []


def test_damaged_files_mean_the_same_to_both():
    seeds = range(
        conftest.SEED, conftest.SEED + -(-conftest.CASES // _VALID_PER_DAMAGED)
    )

    assert random_runs.run(random_runs.compare_damaged, seeds) == []
