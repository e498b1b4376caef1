"""A team sets `notify`, and tests its alerts with `check-alerts`."""

import re

import pytest

from azure_swarm.sandbox.types import alerts
from tests import webhook
from tests.team import lab as labs
from tests.team import notes
from tests.upgrade import world

WEB = {"web": {"build": "web", "ports": ["80:80"]}}
RULE = "azure-native:monitor:MetricAlert"
PASSCODE = "If Azure sends it a passcode"


@pytest.fixture
def hook():
    with webhook.listen("127.0.0.1") as receiver:
        yield receiver


def start(lab, notify, **settings):
    """Return Ada's checkout and the result of her first `up`."""
    ada = lab.start(WEB)
    ada.set("dev", notify=notify, publicPorts=[80], **settings)
    return ada, ada.must("up --yes")


def list_scopes(lab):
    rules = world._read_records(lab._records, RULE)
    return {rule["inputs"]["scopes"][0] for rule in rules}


def list_hosts(lab):
    machines = world._read_records(lab._records, world._MACHINE)
    return {machine["id"] for machine in machines if "jump" not in machine["id"]}


@pytest.mark.long
def test_a_test_alert_reaches_the_webhook_that_no_output_shows(lab, hook):
    urls = ["https://notes.example.org/"]
    ada, created = start(lab, hook.url, availabilityUrls=urls, protect="true")

    checked = ada.must("check-alerts")

    assert checked.stdout.startswith(
        "Azure Monitor: The webhook accepted the test alert.\n"
    )
    assert [body["schemaId"] for body in hook.bodies] == [
        "azureMonitorCommonAlertSchema"
    ]
    assert hook.path not in created.text + checked.text
    ada.must("refresh --yes")
    assert ada.pulumi("preview -s dev --expect-no-changes").code == 0


@pytest.mark.long
def test_a_webhook_that_rejects_the_test_fails_the_command(fast_lab, hook):
    ada, _ = start(fast_lab, hook.url)
    hook.status = 410

    checked = ada.run("check-alerts")

    assert checked.code == 1
    assert (
        "was not delivered to the receiver in the setting notify: HTTP Error 410"
        in checked.stdout
    )


def test_a_reason_from_azure_does_not_show_the_webhook(fast_lab, hook, monkeypatch):
    ada, _ = start(fast_lab, hook.url)
    reason = f"POST {hook.url} failed at {hook.path}"
    monkeypatch.setattr(alerts, "_post_sample", lambda _url: reason)

    assert "POST [secret] failed at /[secret]\n" in ada.run("check-alerts").stdout


def test_the_printed_commands_give_every_alert_a_recipient(fast_lab, hook):
    ada, created = start(fast_lab, f"slack:{hook.url}")
    checked = ada.run("check-alerts")
    assert checked.code == 1
    for result in (created, checked):
        assert (
            "reach nobody, because Azure Monitor cannot write to a chat" in result.text
        )

    notify, monitoring = re.findall(
        r"[Rr]un 'azure-swarm (pulumi .*?) --cloud", checked.stdout
    )
    ada.must(f"{notify} -- 'slack:{hook.url} team@example.org'")
    ada.must(monitoring)
    fixed = ada.must("up --yes")

    assert "reach nobody" not in fixed.text
    assert "receives nothing" not in fixed.text
    assert hook.path not in created.text + checked.text + fixed.text


@pytest.mark.long
def test_a_stack_without_alerts_fails_the_command(fast_lab):
    ada, _ = start(fast_lab, "")

    checked = ada.run("check-alerts")

    assert checked.code == 1
    assert "Stack dev sends no alerts. Set notify" in checked.text


@pytest.mark.long
def test_the_rule_of_a_replaced_host_goes_with_it(fast_lab, hook):
    ada, _ = start(fast_lab, hook.url)
    (old,) = list_hosts(fast_lab)

    ada.set("dev", hostImage="debian-12")
    ada.must("up --yes")

    (new,) = list_hosts(fast_lab)
    assert new != old
    assert list_scopes(fast_lab) & {old, new} == {new}


@pytest.mark.long
def test_the_passcode_is_mentioned_only_for_a_new_address(lab):
    ada, created = start(lab, "team@example.org")

    repeated = ada.must("preview")
    ada.set("dev", notify="m@example.org")
    changed = ada.must("preview")

    mentions = [PASSCODE in result.text for result in (created, repeated, changed)]
    assert mentions == [True, False, True]


@pytest.mark.long
def test_a_runner_promotes_to_a_prod_that_alone_has_monitoring(fast_lab):
    ada = fast_lab.start(WEB, stacks=("test", "prod"))
    ada.set("prod", monitoring="true")
    ada.release("v2", "test")

    ada.clone("ci").must("promote --from test -s prod --yes")

    assert fast_lab.running("prod")["web"] == "v2"
    assert fast_lab.tasks("monitoring_prometheus", "prod")


@pytest.mark.long
def test_a_failed_release_reports_no_error_of_an_alert(lab, hook):
    services = {"web": {**WEB["web"], "deploy": labs.FAST}, "db": notes.DATABASE}
    ada = lab.start(services, volumes=notes.VOLUMES)
    backups = {"schedule": "0 3 * * *"}
    ada.set("dev", notify=hook.url, publicPorts=[80], protect="true", backups=backups)

    for working_version in ("v2", "v3"):
        ada.code("broken")
        failed = ada.run("up --yes")
        assert "Service 'notes_web' failed" in failed.text
        assert "has a problem" not in failed.text
        ada.release(working_version)
