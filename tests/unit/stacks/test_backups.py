"""The settings `backups` and `notify`."""

import base64
import json

import pytest
import yaml

from azure_swarm import arm, testing
from azure_swarm.arm import costs, disk_backup, template
from azure_swarm.operate import settings_files
from tests.unit.stacks import environments

_NIGHTLY = {"schedule": "0 3 * * *"}
_HOOK = "https://user:word@hooks.example.org/a?token=b#c"
_GROUP = "azure-native:monitor:ActionGroup"
_RULE = "azure-native:monitor:ScheduledQueryRule"
_SCHEDULES = "a map whose schedule is daily, such as '0 3 * * *', or every 1, 2, 4, 6,"


@pytest.fixture(scope="module")
def watched():
    return environments.deploy_changed(
        "dev", backups=_NIGHTLY, notify=_HOOK, monitoring=True
    )


def _read_alertmanager(deployed):
    secret = deployed.one("swarm:index:Secret", "monitoring_alertmanager")
    return yaml.safe_load(base64.b64decode(secret.inputs["data"]))


@pytest.mark.parametrize(
    ("cron", "interval", "late_hours"),
    [
        ("5 23 * * *", "R/2024-01-01T23:05:00+00:00/P1D", 27),
        ("30 */4 * * *", "R/2024-01-01T00:30:00+00:00/PT4H", 7),
        ("0 * * * *", "R/2024-01-01T00:00:00+00:00/PT1H", 4),
    ],
)
def test_a_cron_expression_becomes_an_interval(cron, interval, late_hours):
    schedule = disk_backup.read_schedule(cron)

    rule, _ = disk_backup.make_policy(schedule, 1)["policyRules"]

    assert rule["trigger"]["schedule"]["repeatingTimeIntervals"] == [interval]
    assert schedule.late_hours == late_hours


@pytest.mark.parametrize(
    ("key", "value", "expected"),
    [
        ("backups", {"schedule": "0 3 * * 0"}, _SCHEDULES),
        ("backups", {"schedule": "0 */3 * * *"}, _SCHEDULES),
        ("backups", {"schedule": "0 24 * * *"}, _SCHEDULES),
        ("backups", {"keepDays": 3}, _SCHEDULES),
        ("backups", {**_NIGHTLY, "keep": 3}, "a map with the keys schedule and keepD"),
        ("backups", {**_NIGHTLY, "keepDays": True}, "a whole number from 1 to 360,"),
        ("backups", {"schedule": "0 * * * *", "keepDays": 18}, "from 1 to 17,"),
        ("backups", {**_NIGHTLY, "keepDays": "two"}, "a whole number from 1 to 360,"),
        ("backups", "0 3 * * *", "a map; got '0 3 * * *'"),
        ("notify", "hooks.example.org/a@b.c", "/hook'; got a hidden value"),
        ("notify", "a@example.org and b@example.org", "(entry 2 is neither)"),
    ],
)
def test_what_azure_cannot_do_is_refused(key, value, expected):
    config = environments.make_config("dev", **{key: value})

    refusal = environments.refusal_of_settings("dev", config)

    assert refusal.startswith(f"Pulumi.dev.yaml: azure-swarm:{key} must be ")
    assert expected in refusal


def test_an_encrypted_notify_has_a_valid_sample():
    config = testing.make_config({"azure-swarm:notify": {"secure": "v1:abc"}})

    loaded = environments.load_settings("dev", notify=config["azure-swarm:notify"])

    assert loaded.backups.has_webhook


def test_quoted_days_and_extra_whitespace_are_accepted():
    typed = {"schedule": " 0  3 * * *", "keepDays": "21"}

    options = environments.load_settings("dev", backups=typed).backups

    assert options.keep_days == 21
    assert disk_backup.read_schedule(options.backups["schedule"]).hour == 3


def test_the_schedule_is_for_the_disk_and_comes_after_the_services(watched):
    schedule = watched.one(disk_backup.SCHEDULE)

    assert schedule.inputs == {
        "diskId": watched.one("azure-native:compute:Disk").id,
        "schedule": "0 3 * * *",
        "keepDays": 14,
    }
    assert "shop_store" in schedule.depends_on


def test_the_rule_reads_the_vaults_jobs_and_tells_the_webhook(watched):
    rule = watched.one(_RULE).inputs
    group = watched.one(_GROUP, "backup-alert-notify")
    setting = watched.one("azure-native:monitor:DiagnosticSetting").inputs

    assert (
        setting["resourceUri"] == watched.one(disk_backup.SCHEDULE).outputs["vaultId"]
    )
    assert rule["scopes"] == [setting["workspaceId"]]
    assert (
        '("2026-01-01T00:00:00Z") + 1d) + 27h' in rule["criteria"]["allOf"][0]["query"]
    )
    assert rule["actions"] == {"actionGroups": [group.id]}
    assert [one["serviceUri"] for one in group.inputs["webhookReceivers"]] == [_HOOK]


def test_the_webhook_is_secret_wherever_it_goes(watched):
    shown = json.dumps([arm.mask(resource) for resource in watched.resources])

    assert "hooks.example.org" not in shown
    assert (
        "webhookReceivers" in watched.one(_GROUP, "backup-alert-notify").secret_outputs
    )
    assert (
        "data" in watched.one("swarm:index:Secret", "monitoring_alertmanager").secrets
    )


def test_the_webhook_gets_the_alerts_of_monitoring(watched):
    config = _read_alertmanager(watched)

    (receiver,) = config["receivers"]
    assert config["route"]["receiver"] == receiver["name"]
    assert receiver["webhook_configs"] == [{"url": _HOOK}]


def test_a_file_for_alertmanager_goes_before_the_webhook_and_no_disk_has_no_schedule():
    own = {"route": {"receiver": "team"}, "receivers": [{"name": "team"}]}

    deployed = environments.deploy_changed(
        "dev",
        applications=[],
        backups=_NIGHTLY,
        notify=_HOOK,
        monitoring=True,
        alertmanagerConfig=yaml.safe_dump(own),
    )

    assert _read_alertmanager(deployed) == own
    assert deployed.all(disk_backup.SCHEDULE) == deployed.all(_RULE) == []


def test_an_address_gets_mail():
    deployed = environments.deploy_changed(
        "dev", backups=_NIGHTLY, notify="team@example.org"
    )

    group = deployed.one(_GROUP, "backup-alert-notify").inputs
    assert group["emailReceivers"][0]["emailAddress"] == "team@example.org"
    assert group["webhookReceivers"] == []


def test_a_template_says_that_it_has_no_backups(watched):
    text = template.format_template(watched.resources)

    assert "Microsoft.Insights" not in text
    assert "Microsoft.OperationalInsights" not in text
    assert "schedules no backups" in template.make_commands(watched.resources, "a")[0]


@pytest.mark.parametrize("size", ["prod", "small"])
def test_a_new_project_backs_up_every_four_hours_within_azures_limits(size):
    file = (
        environments.ROOT
        / f"azure_swarm/scaffold/templates/Pulumi.{size}.yaml.template"
    )
    setting = yaml.safe_load(
        file.read_text().partition("$name:backups:")[2].split("\n")[0]
    )
    schedule = disk_backup.read_schedule(setting["schedule"])

    assert schedule.hours == 4
    assert setting["keepDays"] <= schedule.most_days
    # docs/backups.md promises room for about 400 of a disk's 500 snapshots.
    assert schedule.count_backups(setting["keepDays"]) == 84
    # A job that starts two hours late is not reported, but a missed job is.
    assert 4 + 2 < schedule.late_hours < 4 + 4


def test_the_alert_has_a_price(watched):
    prices = settings_files.read_prices(environments.ROOT)

    months = {
        one.item: one.month for one in costs.list_costs(watched.resources, prices)
    }

    assert months["log search alert"] == 0.5
