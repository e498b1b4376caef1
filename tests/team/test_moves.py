"""A program moves what it has deployed into a component, and follows the refusal's advice."""

import re

import pytest

from tests.team.own_programs import DB, Program

_CLUSTER = 'Cluster("main", ARGS, pulumi.ResourceOptions({}))'
_PLATFORM = """\
platform = pulumi.ComponentResource("my:Platform", "platform", None, pulumi.ResourceOptions({}))
Cluster("main", ARGS, pulumi.ResourceOptions(parent=platform))
"""
_OUTER = 'outer = pulumi.ComponentResource("my:Outer", "outer")\n'

# In CI, tests/unit/operate/stack covers the refusal of a moved resource.
pytestmark = pytest.mark.long


@pytest.mark.parametrize(
    ("code", "old", "new", "named"),
    [
        pytest.param(_CLUSTER, "", "parent=outer", "the Cluster 'main'.", id="into"),
        pytest.param(_CLUSTER, "parent=outer", "", "the Cluster 'main'.", id="out"),
        pytest.param(
            _PLATFORM, "", "parent=outer", "$my:Platform::platform.", id="own"
        ),
    ],
)
def test_the_advised_alias_works_after_a_plain_up_has_failed(
    lab, code, old, new, named
):
    program = Program(lab, _OUTER + code.format(old), db=DB)
    program.up()
    azure = lab._records.read_text()
    urns = program.list_urns()

    program.write(_OUTER + code.format(new))
    program.up(fails=True)
    refusal = program.ada.run("up --yes").last

    assert refusal.endswith(named)
    assert program.list_urns() == urns

    (alias,) = re.findall(r"add (aliases=.*?) to the", refusal)
    program.write(_OUTER + code.format(f"{alias}, {new}"))
    program.up()

    assert lab._records.read_text() == azure
    assert len(program.list_urns()) == len(urns)
