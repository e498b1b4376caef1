"""Which entries of a state count as leftovers of a move."""

from azure_swarm.operate.stack import moves

_TOKEN = "swarm:index:RandomToken"
_OLD = f"urn:pulumi:dev::shop::my:A${_TOKEN}::password"
_NEW = f"urn:pulumi:dev::shop::my:B${_TOKEN}::password"
_GOAL = {"goal": {"type": _TOKEN}}


def list_leftovers(entries, plans):
    resources = [{"type": _TOKEN, **entry} for entry in entries]
    export = {"deployment": {"resources": resources}}
    return moves.list_leftovers(export, {"resourcePlans": plans})


def test_a_namesake_is_a_copy_only_if_the_program_no_longer_declares_the_original():
    entries = [{"urn": _OLD}, {"urn": _NEW}]

    assert list_leftovers(entries, {_OLD: _GOAL, _NEW: _GOAL}) == set()
    assert list_leftovers(entries, {_OLD: {"steps": ["delete"]}, _NEW: _GOAL}) == {_NEW}


def test_an_unfinished_replacement_is_a_leftover():
    entries = [{"urn": _OLD}, {"urn": _OLD, "delete": True}]

    assert list_leftovers(entries, {_OLD: _GOAL}) == {_OLD}
