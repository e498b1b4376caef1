"""Where we send more than `docker stack deploy`, on purpose: it drops what a file asks
for although a swarm can do it. The files of the other comparisons avoid these keys.
"""

import pytest

from azure_swarm import compose
from tests.unit.compose import normal_form, real_deploy

pytestmark = pytest.mark.skipif(
    real_deploy.CLIENT is None, reason=real_deploy.NO_CLIENT
)


@pytest.mark.parametrize(
    "key",
    [
        "restart: 'no'",
        "security_opt: ['no-new-privileges:true']",
        "security_opt: [seccomp=unconfined]",
        "security_opt: [apparmor=unconfined]",
        "security_opt: [label=disable]",
    ],
)
def test_docker_drops_what_we_honour(tmp_path, key):
    plain = tmp_path / "plain.yaml"
    plain.write_text("{version: '3.8', services: {a: {image: x}}}")
    file = tmp_path / "compose.yaml"
    file.write_text(f"{{version: '3.8', services: {{a: {{image: x, {key}}}}}}}")

    with real_deploy.EmptySwarm() as swarm:
        by_docker = normal_form.of_deployed(swarm.deploy([file], "st", {}))

    assert by_docker == _convert(plain)
    assert by_docker != _convert(file)


def _convert(file):
    project = compose.load([file], "st", environment={})
    return normal_form.of_spec(compose.convert(project))
