"""Which steps of a preview would take something away, and how a reason allows it."""

import pytest

from tests.upgrade import losses

HOST = "azure-native:compute:VirtualMachine"
SERVICE = "swarm:index:Service"


def make_resource(kind, name, **inputs):
    """Return a resource as Pulumi's state has it."""
    return {
        "urn": f"urn:pulumi:dev::shop::{kind}::{name}",
        "type": kind,
        "inputs": inputs,
    }


def make_step(operation, resource, **details):
    """Return a step as Pulumi's event log has it."""
    return {
        "op": operation,
        "urn": resource["urn"],
        "type": resource["type"],
        "new": resource,
        **details,
    }


def test_a_host_of_another_generation_replaces_the_old_one():
    old, new = (
        make_resource(HOST, f"worker-0-{digits}", vmSize=size)
        for digits, size in (("0a1b2c", 1), ("3d4e5f", 2))
    )

    assert list(losses.list_losses([make_step("create", new)], [old])) == [
        (
            f"{HOST} worker-0-0a1b2c",
            "is replaced by worker-0-3d4e5f, since vmSize changed",
        )
    ]


def test_a_resource_with_another_parent_needs_an_alias():
    old = make_resource(SERVICE, "shop_web")
    new = {**old, "urn": old["urn"].replace(SERVICE, f"team:index:Shop${SERVICE}")}

    assert list(
        losses.list_losses([make_step("delete", old), make_step("create", new)], [old])
    ) == [
        (
            f"{SERVICE} shop_web",
            "is deleted and created again, since it has another parent and no alias",
        )
    ]


@pytest.mark.parametrize(
    ("step", "fate"),
    [
        ({"operation": "delete"}, "is deleted"),
        ({"operation": "replace", "keys": ["name"]}, "is replaced, since name changed"),
        (
            {"operation": "update", "detailedDiff": {"spec.TaskTemplate.Networks": {}}},
            "restarts, since spec.TaskTemplate.Networks changed",
        ),
    ],
)
def test_a_service_goes_or_restarts(step, fate):
    service = make_resource(SERVICE, "shop_web")

    assert list(
        losses.list_losses([make_step(resource=service, **step)], [service])
    ) == [(f"{SERVICE} shop_web", fate)]


def test_other_updates_and_new_resources_are_harmless():
    service = make_resource(SERVICE, "shop_web")
    other = make_resource(SERVICE, "shop_api")
    steps = [
        make_step("update", service, detailedDiff={"spec.Labels.a": {}}),
        make_step("create", other),
    ]

    assert list(losses.list_losses(steps, [service])) == []


def test_a_reason_for_a_restart_allows_no_other_change(tmp_path, monkeypatch):
    monkeypatch.setattr(losses, "REASONS", tmp_path / "reasons.yaml")
    losses.REASONS.write_text(
        "[{environment: 1234567/*, resource: '*_web', restarts_for: [Networks]}]"
    )
    allowed = "restarts, since spec.TaskTemplate.Networks changed"
    others = [
        "restarts, since spec.TaskTemplate.Networks, spec.TaskTemplate.Resources changed",
        "is deleted",
    ]
    lost = [("shop_web", fate) for fate in (allowed, "gets other tasks", *others)]

    assert losses.drop_stated("1234567/dev", lost) == [
        f"shop_web {fate}." for fate in others
    ]


def test_a_stated_reason_allows_a_loss(tmp_path, monkeypatch):
    monkeypatch.setattr(losses, "REASONS", tmp_path / "reasons.yaml")
    losses.REASONS.write_text(
        f"[{{environment: 1234567/*, resource: '{SERVICE} *_web', reason: It had a hole.}}]"
    )
    lost = [
        (f"{SERVICE} shop_web", "is deleted"),
        (f"{SERVICE} shop_api", "is deleted"),
    ]

    assert losses.drop_stated("1234567/dev", lost) == [
        f"{SERVICE} shop_api is deleted."
    ]
