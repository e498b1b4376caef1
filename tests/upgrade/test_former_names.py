"""Renamed modules and functions can still be imported by their released names."""

import pkgutil

import pytest


@pytest.mark.parametrize(
    ("package", "former", "current"),
    [
        ("arm", "doors:Door", "temporary_rules:TemporaryRule"),
        ("arm", "doors:list_doors", "temporary_rules:list_rules"),
        ("arm", "doors:drop", "temporary_rules:drop"),
        ("arm", "offers:ask", "quotas:ask"),
        (
            "components.azure",
            "resources:wait_for_door",
            "resources:wait_for_temporary_rule",
        ),
        ("compose", "readings:READINGS", "behavior_changes:READINGS"),
        ("engine_api", "judgement:judge", "rollout_status:judge"),
        ("providers.swarm.services", "revival:describe", "restart_stopped:describe"),
        ("providers.swarm.transport", "absence:NoManager", "manager_errors:NoManager"),
        ("sandbox", "troubles:answer", "fault_injection:answer"),
    ],
)
def test_a_former_name_refers_to_the_same_object(package, former, current):
    alias = pkgutil.resolve_name(f"azure_swarm.{package}.{former}")

    assert alias is pkgutil.resolve_name(f"azure_swarm.{package}.{current}")
