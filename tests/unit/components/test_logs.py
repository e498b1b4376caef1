"""The workspace for logs and metrics, and what resources send to it."""

import pytest

from azure_swarm.components.azure import logs
from tests.unit.components import samples

_WORKSPACE = "azure-native:operationalinsights:Workspace"
_SETTING = "azure-native:monitor:DiagnosticSetting"
_REGISTRY = (
    f"{samples.GROUP_ID}/providers/Microsoft.ContainerRegistry/registries/images"
)
_SOURCES = {
    "registry": logs.Source(resource_id=_REGISTRY),
    "group": logs.Source(resource_id=f"{samples.GROUP_ID}/nsg", metrics=False),
}


def _deploy(**args):
    return samples.deploy_on_network(
        logs.Logs, "logs", {"sources": _SOURCES, "retention_days": 30, **args}
    )


def test_the_workspace_has_a_retention_and_a_daily_quota():
    workspace = _deploy(retention_days=90, daily_gb=2).one(_WORKSPACE).inputs

    assert workspace["retentionInDays"] == 90
    assert workspace["workspaceCapping"] == {"dailyQuotaGb": 2}


def test_the_workspace_needs_a_role_and_has_no_key():
    assert _deploy().one(_WORKSPACE).inputs["features"] == {"disableLocalAuth": True}


def test_a_source_sends_the_logs_and_metrics_that_its_type_has():
    settings = {setting.name: setting.inputs for setting in _deploy().all(_SETTING)}

    assert settings["registry-diagnostics"]["logs"] == [
        {"categoryGroup": "allLogs", "enabled": True}
    ]
    assert settings["registry-diagnostics"]["metrics"] == [
        {"category": "AllMetrics", "enabled": True}
    ]
    assert "metrics" not in settings["group-diagnostics"]


def test_a_setting_belongs_to_its_resource_and_is_deleted_on_its_own():
    setting = _deploy().one(_SETTING, "registry-diagnostics")

    assert setting.inputs["resourceUri"] == _REGISTRY
    assert setting.inputs["workspaceId"].endswith("/workspaces/logs-workspace")
    assert setting.deleted_with == ""


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        (
            {"retention_days": 29},
            "retention_days must be a whole number from 30 to 730; got 29.",
        ),
        ({"daily_gb": 0}, "daily_gb must be a whole number from 1 to 1000; got 0."),
        ({"sources": {"a": "b"}}, "sources['a'] must be a Source; got 'b'."),
    ],
)
def test_a_wrong_input_is_refused(change, refusal):
    sentence = samples.refusal_on_network(
        logs.Logs, "logs", {"sources": _SOURCES, "retention_days": 30, **change}
    )

    assert sentence == f"Logs 'logs': {refusal}"
