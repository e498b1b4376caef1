"""What an environment gets while a service has a schedule or a target for its use."""

import base64

import pulumi
import pytest
import yaml

from tests.unit.stacks import environments

JOB = "{replicas: 0, labels: {swarm.cronjob.enable: 'true', swarm.cronjob.schedule: '@daily'}}"
RANGE = "{labels: {azure-swarm.replicas: 1-4}}"
SCALED = "{labels: {azure-swarm.replicas: 1-4, azure-swarm.cpu-target: 50%}, resources: {limits: {cpus: '1'}}}"


@pytest.fixture
def deploy(tmp_path):
    def deploy(section, ports="[]"):
        file = tmp_path / "compose.yaml"
        file.write_text(
            f"services: {{a: {{image: localhost/a, deploy: {section}, ports: {ports}}}}}"
        )
        return environments.deploy_changed(
            "dev", applications=[f"app={file}"], monitoring=True
        )

    return deploy


def read_alert_groups(deployed):
    config = deployed.one("swarm:index:Config", "monitoring_alerts")
    return yaml.safe_load(base64.b64decode(config.inputs["data"]))["groups"]


@pytest.mark.parametrize(
    ("section", "automation", "groups"),
    [(RANGE, None, 1), (SCALED, True, 1), (JOB, True, 2)],
    ids=["range", "target", "schedule"],
)
def test_hosts_rules_and_prometheus_get_only_what_a_service_needs(
    deploy, section, automation, groups
):
    deployed = deploy(section)

    hosts = deployed.all("swarm:index:HostSoftware")
    group = deployed.one("azure-native:network:NetworkSecurityGroup")
    rules = [rule for rule in group.inputs["securityRules"] if "9181" in str(rule)]
    assert {host.inputs.get("automation") for host in hosts} == {automation}
    assert [rule["sourceAddressPrefix"] for rule in rules] == (
        ["10.80.0.0/17"] if automation else []
    )
    assert len(read_alert_groups(deployed)) == groups


def test_prometheus_keeps_its_other_alerts_beside_that_for_jobs(deploy):
    usual, jobs = read_alert_groups(deploy(JOB))

    text = (environments.ROOT / "stacks/monitoring/alerts.yml").read_text()
    revised = text.replace(
        "raise storageDiskGib and run 'azure-swarm up'",
        "run 'azure-swarm doctor' to see how to enlarge the disk",
    )
    assert revised != text
    assert [usual] == yaml.safe_load(revised)["groups"]
    assert [rule["alert"] for rule in jobs["rules"]] == ["JobFailed"]


def test_no_service_may_publish_the_port_of_the_measurements(deploy):
    with pytest.raises(pulumi.RunError, match="No service may publish port 9181"):
        deploy(SCALED, ports="['9181:80']")
