"""The real programs of earlier releases refuse a stack that this version has written."""

import copy

import pytest

import azure_swarm
from tests.team import released_version
from tests.upgrade import team

ADVICE = f"Install azure-swarm {azure_swarm.__version__} or later"
# Their `down` and `rotate-keys` do not check the format, and `refresh` first refreshes the state.
LINES = (
    "up -s test --yes",
    "pulumi up -s test --yes --skip-preview",
    "rollback 1 -s test --yes",
    "promote --from test -s prod --yes",
)
# Without a preview, the program of 0.3.0 updates the network and the hosts before it refuses.
PREVIEWED_LINES = tuple(line.removesuffix(" --skip-preview") for line in LINES)
MORE_LINES = (
    "preview -s test",
    "restart web -s test --yes",
    "restore db.data -s test --yes",
)


def read_state(ada, stack):
    """Return the resources by URN. Even a failed `pulumi up` encrypts and orders them anew."""
    export = ada.pulumi(f"stack export --show-secrets -s {stack}").json
    return {one["urn"]: one for one in export["deployment"]["resources"]}


def observe(lab, ada):
    """Return the states, Azure's resources, and the services with their tasks."""
    found = {"azure": lab._records.read_text(), "git": ada.git("status", "--short")}
    for stack in team.STACKS:
        found[stack] = {
            "state": read_state(ada, stack),
            "services": lab.specs(stack),
            "tasks": {name: lab.tasks(name, stack) for name in lab.specs(stack)},
        }
    return copy.deepcopy(found)


@pytest.mark.parametrize(
    ("release", "lines"),
    [
        pytest.param("b4495a7", LINES, id="0.5.0"),
        pytest.param("b4495a7", MORE_LINES, id="0.5.0 more", marks=pytest.mark.long),
        pytest.param("edb76f0", LINES, id="0.4.0", marks=pytest.mark.long),
        pytest.param("b2562df", PREVIEWED_LINES, id="0.3.0", marks=pytest.mark.long),
    ],
)
def test_an_earlier_release_refuses_and_changes_nothing(
    lab, tmp_path_factory, release, lines
):
    old = released_version.ReleasedVersion(release, tmp_path_factory.mktemp("old"))
    ada = team.restore("b4495a7/team-defaults-2", lab)
    released_version.consent(ada, "test")
    ada.must("up -s test --yes")
    ada.must("backup -s test --yes")
    # Only version 2 of the defaults is valid in all three releases.
    ada.set("test", defaultsVersion=2)
    ada.code("v5")
    ada.commit()
    before = observe(lab, ada)

    results = {line: old.run(ada, line) for line in lines}

    unrefused = {
        line: result.text
        for line, result in results.items()
        if result.code == 0 or ADVICE not in " ".join(result.text.split())
    }
    assert unrefused == {}
    assert observe(lab, ada) == before
