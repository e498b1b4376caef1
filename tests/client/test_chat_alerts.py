"""The real Alertmanager writes to each chat in `notify` in that chat's format."""

import base64
import json
import subprocess
import uuid

import pytest

from tests import chats, checkout, waiting
from tests.client.declared_sites import SECONDS, docker
from tests.unit.stacks import environments

CHATS = ("slack", "teams", "discord")
ALERT = {
    "labels": {"alertname": "DataDiskFull", "severity": "critical"},
    "annotations": {
        "summary": "Over 85% <!here> & more.",
        "description": "Free space.",
    },
}


@pytest.fixture(scope="module")
def network():
    """A bridge without a way out."""
    name = f"azsw-chats-{uuid.uuid4().hex[:8]}"
    docker("network", "create", "--internal", name)
    yield json.loads(docker("network", "inspect", name))[0]
    docker("network", "rm", name)


@pytest.fixture(scope="module")
def server(network, tmp_path_factory):
    """The chats, after Alertmanager has received an alert."""
    subprocess.run(
        [checkout.ROOT / "azure_swarm/sandbox/images/monitoring/build"], check=True
    )
    dockerfile = (checkout.ROOT / "stacks/monitoring/Dockerfile").read_text()
    image = dockerfile.partition(" AS alertmanager")[0].split()[-1]

    with chats.listen(network["IPAM"]["Config"][0]["Gateway"]) as listening:
        notify = ", ".join(["team@example.org", *map(listening.make_recipient, CHATS)])
        deployed = environments.deploy_changed("dev", monitoring=True, notify=notify)
        secret = deployed.one("swarm:index:Secret", "monitoring_alertmanager")
        config = tmp_path_factory.mktemp("alertmanager") / "config.yml"
        config.write_bytes(base64.b64decode(secret.inputs["data"]))
        config.chmod(0o444)

        options = [f"--network={network['Name']}", f"--volume={config}:/config.yml:ro"]
        arguments = ["--config.file=/config.yml", "--storage.path=/alertmanager"]
        container = docker(
            "run", "-d", *options, image, *arguments, "--cluster.listen-address="
        )
        try:
            post = ["docker", "exec", container, "wget", "-qO-"]
            post += ["--header=Content-Type: application/json"]
            post += [
                f"--post-data={json.dumps([ALERT])}",
                "http://127.0.0.1:9093/api/v2/alerts",
            ]
            waiting.wait_for(
                lambda: subprocess.run(post).returncode == 0,
                SECONDS,
                "the alert is accepted",
            )
            yield listening
        finally:
            docker("rm", "--force", "--volumes", container)


@pytest.mark.parametrize(
    ("chat", "summary"),
    [
        ("slack", "Over 85% &lt;!here&gt; &amp; more."),
        ("teams", "Over 85% <!here> & more."),
        ("discord", "Over 85% <!here> & more."),
    ],
)
def test_a_chat_shows_the_stack_the_problem_and_the_advice(server, chat, summary):
    message = server.wait_for_text(chat, "DataDiskFull", 60)

    assert message.strip().splitlines() == [
        "[FIRING] DataDiskFull in azure-swarm/dev",
        f"{summary} Free space.",
    ]
