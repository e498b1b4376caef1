"""An environment with `monitoring`, as docs/monitoring.md has a plain user set it up."""

import subprocess

import pytest

from tests import checkout, waiting, webhook
from tests.e2e import plain_user

# In CI, test_ordinary.py monitors one host.
pytestmark = pytest.mark.long

# What each host should report: of its engine, its certificate and its disk.
METRICS = """engine_daemon_engine_info * on (instance) azure_swarm_certificate_expiry_seconds{certificate="swarm-node"}
    * on (instance) node_filesystem_avail_bytes{mountpoint="/etc/hostname"}"""


PULUMI = f"{plain_user.COMMAND} sandbox pulumi --stack dev"
AMTOOL = "amtool --alertmanager.url=http://127.0.0.1:9093"
SETTINGS = {
    "addressSpace": "10.94.0.0/16",
    "monitoring": "true",
    "workers": "1",
}


@pytest.fixture(scope="module")
def hook():
    with webhook.listen() as receiver:
        yield receiver


@pytest.fixture(scope="module")
def user(tmp_path_factory, hook):
    """A user who has deployed dev with monitoring.

    An engine that runs already would lack its own metrics.
    """
    # The plain user shares this machine's image cache, and may not write to it.
    subprocess.run(
        [checkout.ROOT / "azure_swarm/sandbox/images/monitoring/build"], check=True
    )
    with plain_user.create(tmp_path_factory.mktemp("monitoring")) as created:
        settings = created.home / plain_user.CHECKOUT / "Pulumi.dev.yaml"
        created.run(f"tee -a {settings}", "  azure-swarm:applications: []\n")
        created.run(f"{PULUMI} stack init")
        for key, value in SETTINGS.items():
            created.run(f"{PULUMI} config set {key} {value}")
        created.run(f"{PULUMI} config set --secret notify", hook.url)
        created.command("up")
        yield created
        created.command("down")


def run_in(user, service, command):
    return user.command("exec", service, "--", "sh", text=command)


def fail_check(user):
    """Return the output of a `check-alerts` that must fail."""
    return user.run(f"{plain_user.COMMAND} check-alerts", codes=[1])


def test_monitoring_watches_every_host(user):
    metrics = f"promtool query instant http://127.0.0.1:9090 'count({METRICS})'"

    waiting.wait_for(
        lambda: "=> 2 @" in run_in(user, "prometheus", metrics),
        90,
        "metrics of both hosts",
    )


def test_a_test_alert_arrives_from_both_senders(user, hook):
    output = user.command("check-alerts")

    assert "Azure Monitor: The webhook accepted the test alert." in output
    assert (
        "Alertmanager: The receiver notify accepted the test alert (webhook)." in output
    )
    assert [alert.labels["alertname"] for alert in hook.list_firing()] == ["TestAlert"]
    assert hook.bodies[0]["schemaId"] == "azureMonitorCommonAlertSchema"
    assert "TestAlert" not in run_in(user, "alertmanager", f"{AMTOOL} alert query")


def test_the_webhook_is_told_of_a_crash_loop(user, hook):
    image = (
        "$(docker service inspect --format "
        "'{{.Spec.TaskTemplate.ContainerSpec.Image}}' monitoring_exporter)"
    )
    create = (
        "docker service create --detach --name broken --restart-delay 1s --entrypoint "
        f"false {image}"
    )
    user.command("ssh", "manager-0", "--", "sh", text=create)

    alert = hook.wait_for("TasksFail", 180, service="broken")

    user.command("ssh", "manager-0", "--", "sh", text="docker service rm broken")
    assert "azure-swarm logs broken" in alert.annotations["description"]


def test_a_rejected_test_alert_fails_the_check(user, hook, monkeypatch):
    monkeypatch.setattr(hook, "status", 404)

    output = fail_check(user)

    assert "Azure Monitor: FAILED." in output
    assert "Alertmanager: FAILED. The receiver was unreachable, or rejected" in output
    logs = user.command("logs", "alertmanager")
    assert "unexpected status code 404" in logs
    assert hook.path not in output + logs


def test_a_silenced_test_alert_fails_the_check(user):
    run_in(user, "alertmanager", f"{AMTOOL} silence add -a me -c test TestAlert")

    assert "Alertmanager: FAILED. A silence" in fail_check(user)


def test_an_e_mail_address_leaves_alertmanager_without_a_recipient(user):
    user.run(f"{PULUMI} config set --secret notify", "team@example.org")
    user.command("up")

    output = fail_check(user)

    assert "The sandbox does not send e-mail." in output
    assert "Alertmanager: FAILED. Alerts about a full disk" in output
