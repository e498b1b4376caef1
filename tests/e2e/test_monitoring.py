"""An environment with `monitoring`, as docs/monitoring.md has a plain user set it up."""

import pytest

from tests import waiting
from tests.e2e import plain_user

pytestmark = pytest.mark.long

# What each host should report: of its engine, its certificate and its disk.
METRICS = """engine_daemon_engine_info * on (instance) azure_swarm_certificate_expiry_seconds{certificate="swarm-node"}
    * on (instance) node_filesystem_avail_bytes{mountpoint="/etc/hostname"}"""


@pytest.fixture
def user(tmp_path):
    """A user who has deployed dev with monitoring.

    An engine that runs already would lack its own metrics.
    """
    settings = {"addressSpace": "10.94.0.0/16", "monitoring": "true"}
    with plain_user.create(tmp_path) as created:
        created.run(f"{plain_user.CHECKOUT}/sandbox/images/monitoring/build")
        for key, value in settings.items():
            created.run(
                f"{plain_user.CHECKOUT}/sandbox/run pulumi config set {key} {value} --stack dev"
            )
        created.make("up")
        yield created
        created.make("down")


def test_monitoring_watches_every_host_and_reports_a_service_that_fails(user):
    def run(service, command):
        return user.make("exec", f"SERVICE={service}", "CMD=sh", text=command)

    metrics = f"promtool query instant http://127.0.0.1:9090 'count({METRICS})'"
    waiting.wait_for(
        lambda: "=> 3 @" in run("prometheus", metrics), 90, "metrics of three hosts"
    )

    image = (
        "$(docker service inspect --format "
        "'{{.Spec.TaskTemplate.ContainerSpec.Image}}' monitoring_exporter)"
    )
    create = (
        "docker service create --detach --name broken --restart-delay 1s --entrypoint "
        f"false {image}"
    )
    user.make("ssh", "HOST=manager-0", "CMD=sh", text=create)
    query = "amtool alert query --alertmanager.url=http://127.0.0.1:9093 service=broken"
    waiting.wait_for(lambda: "TasksFail" in run("alertmanager", query), 180, "an alert")
