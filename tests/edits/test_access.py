"""An old way to the hosts goes when the new one has worked once."""

from collections.abc import Mapping

import pytest

from tests.edits.small_stack import SmallStack

_WAYS: Mapping[str, Mapping[str, str]] = {
    "jump": {},
    "bastion": {"access": "bastion"},
    "private": {"access": "private"},
    "proxyCommand": {"proxyCommand": "ssh -W %h:%p gate.example.org"},
}


@pytest.fixture
def stack(tmp_path):
    with SmallStack(tmp_path).open() as opened:
        yield opened


def list_openings(azure):
    """List what exists on Azure, and from where each security group admits SSH."""
    openings = set()
    for record in azure:
        openings.add(record["id"])
        for rule in record["inputs"].get("securityRules", []):
            sources = rule.get(
                "sourceAddressPrefixes", [rule.get("sourceAddressPrefix")]
            )
            openings |= {
                f"{record['id']} {rule['access']} {source}"
                for source in sources
                if "ssh" in rule["name"]
            }
    return openings


@pytest.mark.parametrize(
    "old",
    [
        "jump",
        *(pytest.param(way, marks=pytest.mark.long) for way in _WAYS if way != "jump"),
    ],
)
def test_no_way_to_the_hosts_goes_before_the_next_one_has_worked(old, stack):
    stack.configure(**_WAYS[old])
    assert stack.project.up().error == ""
    before = list_openings(stack.project.save().azure)

    for new in _WAYS.keys() - {old}:
        stack.ways = {old}
        stack.configure(**_WAYS[new])
        refused = stack.project.up()

        assert "The previous access method is kept. Correct or revert" in refused.error
        assert before <= list_openings(stack.project.save().azure)

    stack.ways = {new}
    assert stack.project.up().error == ""
    assert stack.project.preview().changes == []
