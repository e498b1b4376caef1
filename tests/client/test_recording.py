"""The recording of `docker stack deploy` for every case, compared with the client of
this machine.
"""

import pytest

from azure_swarm import compose
from tests.unit.compose import case_files, real_deploy, record_cases


@pytest.mark.skipif(real_deploy.CLIENT is None, reason=real_deploy.NO_CLIENT)
def test_the_recording_matches_the_client():
    with real_deploy.EmptySwarm() as swarm:
        current = {
            case.name: record_cases.record(swarm, case)
            for case in case_files.read_cases(compose.Dialect.STACK)
        }

    assert current == case_files.read_recording()
