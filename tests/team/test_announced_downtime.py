"""A promotion pins pulled images, which restarts a service only if its digest changes."""

import pytest

from tests.team.lab import FAST, WEB

_DOWNTIME = "notes_db: Its only task stops"


@pytest.mark.parametrize(
    ("fixture", "content"),
    [
        ("fast_lab", "first"),
        pytest.param("lab", "first", marks=pytest.mark.long),
        pytest.param("fast_lab", "second", marks=pytest.mark.long),
    ],
)
def test_a_database_has_downtime_only_for_another_digest(request, fixture, content):
    lab = request.getfixturevalue(fixture)
    services = {"web": WEB, "db": {"image": "mysql:9", "deploy": FAST}}
    ada = lab.start(services, stacks=("test", "prod"))
    ada.must("up -s prod --yes")
    tasks = lab.tasks("notes_db", "prod")
    lab.tags["mysql:9"] = content
    ada.must("up -s test --yes")

    promotion = ada.must("promote --from test -s prod --yes").text
    build = ada.must("up -s prod --build --yes").text

    has_restarted = lab.tasks("notes_db", "prod") != tasks
    assert (_DOWNTIME in promotion) == has_restarted == (content == "second")
    assert _DOWNTIME not in build
