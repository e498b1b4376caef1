"""The plan of the hosts."""

import pytest

from tests.unit.stacks import environments

_SETS = {"zones": [], "availabilitySets": True}


@pytest.mark.parametrize(
    ("changes", "fix"),
    [
        (
            {"zones": ["1", "2"]},
            "If the region has three zones, add the third zone to the 'zones' setting.",
        ),
        (
            {"zones": ["1", "2"], "managers": 5},
            "If the region has three zones, add the third zone to the 'zones' setting.",
        ),
        (_SETS, "If the region has three fault domains, set faultDomains to 3."),
    ],
)
def test_managers_in_two_places_are_a_risk(changes, fix):
    (warning,) = environments.load_settings("prod", **changes).plan.list_warnings()

    assert warning.endswith(fix)


@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"zones": []},
        {"zones": ["1"]},
        {"zones": ["1", "2"], "managers": 1},
        {**_SETS, "faultDomains": 3},
    ],
)
def test_other_plans_give_no_warning(changes):
    assert (
        list(environments.load_settings("prod", **changes).plan.list_warnings()) == []
    )


def test_the_warning_is_shown_and_the_setting_fixes_it(caplog):
    environments.deploy_changed("prod", **_SETS)
    assert "set faultDomains to 3" in caplog.text
    caplog.clear()

    fixed = environments.deploy_changed("prod", **_SETS, faultDomains=3)

    assert "faultDomains" not in caplog.text
    sets = fixed.all("azure-native:compute:AvailabilitySet")
    assert [
        availability_set.inputs["platformFaultDomainCount"] for availability_set in sets
    ] == [3, 3]
