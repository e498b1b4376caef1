"""Which sender writes to which recipient in `notify`, and which alerts reach nobody."""

import base64

import pulumi
import pytest
import yaml

from azure_swarm.arm import catalogue
from azure_swarm.stacks import notifications
from tests.unit.stacks import environments
from tests.unit.test_recipients import HOOK, MAIL, SLACK, TEAMS

AZURE_GAP = "Alerts about an outage of the whole cluster"
CLUSTER_GAP = "Alerts about a full disk"
MONITORED = {"monitoring": True}
OWN = {**MONITORED, "alertmanagerConfig": "{route: {}, receivers: []}"}


@pytest.mark.parametrize(
    ("changes", "beginnings"),
    [
        ({}, []),
        ({**MONITORED, "notify": f"{SLACK} {MAIL}"}, []),
        ({**MONITORED, "notify": HOOK, "protect": True}, []),
        ({**MONITORED, "notify": f"webhook:{TEAMS}"}, []),
        ({**OWN, "notify": MAIL}, []),
        ({"protect": True}, ["Stack dev is protected, but nobody is alerted"]),
        ({**MONITORED, "notify": MAIL}, [CLUSTER_GAP]),
        ({**MONITORED, "notify": SLACK}, [AZURE_GAP]),
        ({"notify": SLACK}, [AZURE_GAP, "A chat in notify receives nothing while"]),
        ({**OWN, "notify": f"{SLACK} {MAIL}"}, ["A chat in notify receives nothing,"]),
        ({**MONITORED, "notify": TEAMS}, ["A URL in notify may belong to Microsoft"]),
        ({"notify": MAIL}, []),
        ({**OWN, "monitoring": False}, ["alertmanagerConfig has no effect while"]),
    ],
)
def test_a_preview_warns_of_alerts_that_reach_nobody(monkeypatch, changes, beginnings):
    warnings = []
    monkeypatch.setattr(pulumi, "warn", warnings.append)
    monkeypatch.setattr(pulumi, "get_stack", lambda: "dev")

    notifications.report_gaps(environments.load_settings("dev", **changes))

    assert len(warnings) == len(beginnings)
    assert all(map(str.startswith, warnings, beginnings, strict=True))


def test_each_sender_gets_the_recipients_that_it_can_write_to():
    notify = f"{SLACK} {MAIL} {HOOK} b@example.org"

    deployed = environments.deploy_changed("dev", monitoring=True, notify=notify)

    (group,) = deployed.all(catalogue.ACTION_GROUP)
    mails = {one["name"]: one["emailAddress"] for one in group.inputs["emailReceivers"]}
    hooks = {one["name"]: one["serviceUri"] for one in group.inputs["webhookReceivers"]}
    assert mails == {"notify": MAIL, "notify-3": "b@example.org"}
    assert hooks == {"notify-2": HOOK}
    secret = deployed.one("swarm:index:Secret", "monitoring_alertmanager")
    (receiver,) = yaml.safe_load(base64.b64decode(secret.inputs["data"]))["receivers"]
    assert [one["api_url"] for one in receiver["slack_configs"]] == [SLACK]
    assert receiver["webhook_configs"] == [{"url": HOOK}]
