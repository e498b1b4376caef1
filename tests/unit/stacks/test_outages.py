"""The Azure Monitor alerts that the settings `notify` and `availabilityUrls` create."""

import json

import pytest

from azure_swarm import arm
from azure_swarm.arm import catalogue, costs, template
from azure_swarm.operate import settings_files
from tests.unit.stacks import environments

_HOOK = "https://hooks.example.org/token"
_URLS = ["https://notes.example.org/health", "http://notes.example.org:8080"]
_RULE = "azure-native:monitor:MetricAlert"
_STOPS = "azure-native:monitor:ActivityLogAlert"
_TEST = "azure-native:applicationinsights:WebTest"


@pytest.fixture(scope="module")
def watched():
    return environments.deploy_changed(
        "dev", notify=_HOOK, availabilityUrls=_URLS, protect=True
    )


def _find_rule(deployed, scope):
    (rule,) = (one for one in deployed.all(_RULE) if one.inputs["scopes"][0] == scope)
    return rule


def test_each_host_has_a_rule_that_is_deleted_before_its_vm(watched):
    hosts = [one for one in watched.all(catalogue.MACHINE) if "jump" not in one.name]

    rules = {host.name: _find_rule(watched, host.id) for host in hosts}

    assert len(rules) == 3
    assert all(host in rule.depends_on for host, rule in rules.items())


def test_a_host_must_be_unavailable_for_the_whole_window(watched):
    rule = _find_rule(watched, watched.all(catalogue.MACHINE)[0].id).inputs

    (criterion,) = rule["criteria"]["allOf"]
    condition = "{timeAggregation} {metricName} {operator} {threshold:g}"
    assert condition.format(**criterion) == "Maximum VmAvailabilityMetric LessThan 1"
    assert rule["windowSize"] == "PT5M"


def test_each_port_of_the_load_balancer_is_judged_by_itself(watched):
    balancer = watched.one("azure-native:network:LoadBalancer")

    (criterion,) = _find_rule(watched, balancer.id).inputs["criteria"]["allOf"]

    assert criterion["metricName"] == "DipAvailability"
    assert criterion["dimensions"] == [
        {"name": "FrontendPort", "operator": "Include", "values": ["80"]}
    ]


def test_every_rule_notifies_the_action_group_without_backups(watched):
    group = watched.one(catalogue.ACTION_GROUP)
    actions = [{"actionGroupId": group.id}]

    assert [one["serviceUri"] for one in group.inputs["webhookReceivers"]] == [_HOOK]
    assert [rule.inputs["actions"] for rule in watched.all(_RULE)] == [actions] * 6
    assert watched.one(_STOPS).inputs["actions"] == {"actionGroups": actions}


def test_only_an_https_url_has_a_certificate_check(watched):
    tests = [test.inputs for test in watched.all(_TEST)]

    assert {one["request"]["requestUrl"]: one["validationRules"] for one in tests} == {
        _URLS[0]: {
            "expectedHttpStatusCode": 200,
            "sSLCheck": True,
            "sSLCertRemainingLifetimeCheck": 7,
        },
        _URLS[1]: {"expectedHttpStatusCode": 200},
    }


def test_the_webhook_is_in_no_preview_and_no_template(watched):
    shown = json.dumps([arm.mask(resource) for resource in watched.resources])

    assert "hooks.example.org" not in shown
    assert "webhookReceivers" in watched.one(catalogue.ACTION_GROUP).secret_outputs
    assert "Microsoft.Insights" not in template.format_template(watched.resources)
    assert "no alerts for outages" in template.make_commands(watched.resources, "a")[0]


def test_the_alerts_have_prices(watched):
    prices = settings_files.read_prices(environments.ROOT)

    listed = {one.item: one for one in costs.list_costs(watched.resources, prices)}

    # Three hosts, one port and two URLs.
    assert listed["metric alert"].month == pytest.approx(6 * 0.1)
    # Two URLs from three locations, twelve times an hour.
    runs = 2 * 3 * 12 * 730
    assert listed["availability test"].month == pytest.approx(runs * 0.000645)


def test_a_stack_that_may_sleep_and_has_no_ports_watches_only_its_hosts():
    deployed = environments.deploy_changed("dev", applications=[], notify=_HOOK)

    assert len(deployed.all(_RULE)) == 3
    assert deployed.all(_STOPS) == deployed.all(_TEST) == []


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"availabilityUrls": ["notes.example.org"]}, "a public URL without cred"),
        (
            {"availabilityUrls": ["https://a:b@example.org"]},
            "a public URL without cred",
        ),
        ({"availabilityUrls": ["http://web:80/"]}, "a public URL without cred"),
        ({"availabilityUrls": _URLS * 2}, "a list without duplicates"),
        ({"availabilityUrls": _URLS, "notify": ""}, "empty until notify is set"),
    ],
)
def test_a_url_that_cannot_raise_an_alert_is_refused(changes, expected):
    config = environments.make_config("dev", **{"notify": _HOOK, **changes})

    refusal = environments.refusal_of_settings("dev", config)

    assert refusal.startswith("Pulumi.dev.yaml: azure-swarm:availabilityUrls")
    assert expected in refusal
