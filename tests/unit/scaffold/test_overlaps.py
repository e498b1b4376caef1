"""`init` names a web service whose files cause downtime, and stores the answer about an overlap."""

import re

import pytest
import yaml

from azure_swarm.engine_api import overlap
from azure_swarm.scaffold import choices
from tests.unit.scaffold.repository import answer

VOLUMES = {"volumes": {"files": None}}
UNCHECKED = {"build": ".", "ports": ["80:3000"], "volumes": ["files:/data/files"]}
SITE = UNCHECKED | {"healthcheck": {"test": "curl -f localhost:3000/up"}}


@pytest.mark.parametrize(
    ("line", "label"), [("y", "true"), ("n", "false"), ("", "false")]
)
def test_the_answer_is_stored_and_enter_is_no_consent(repo, line, label):
    services = repo.adapt({"site": SITE}, answer(line), **VOLUMES)

    assert services["site"].labels[overlap.LABEL] == label
    assert repo.adapt_again().entries == []


def test_without_a_terminal_the_consent_is_a_comment(repo):
    site = SITE | {"deploy": {"labels": ["team=web"]}}

    services = repo.adapt({"site": site}, choices.ask_nobody, **VOLUMES)

    (choice,) = repo.draft.changes.open_choices
    assert (
        "'site' is down during each of its updates, because it writes to /data/files"
        in choice
    )
    assert "SQLite" in choice
    assert overlap.LABEL not in services["site"].labels
    enabled = repo.enable_suggestions()["site"]
    assert overlap.has_consent(enabled.source)
    assert enabled.labels["team"] == "web"


def test_a_site_without_a_health_check_gets_a_warning_instead_of_a_question(repo):
    repo.adapt({"site": UNCHECKED}, answer(), **VOLUMES)
    (warning,) = [text for text in repo.draft.changes.warnings if "is down" in text]
    label = yaml.safe_load(re.search(r'deploy label (\S+: "true")', warning)[1])

    services = repo.adapt(
        {"site": SITE | {"deploy": {"labels": label}}}, answer(), **VOLUMES
    )

    assert overlap.has_consent(services["site"].source)
    assert repo.draft.changes.warnings == []


@pytest.mark.parametrize(
    "keys",
    [
        {"volumes": ["files:/data/files:ro"]},
        {"volumes": ["files:/var/lib/postgresql/data"]},
        {"command": "bundle exec sidekiq"},
        {"deploy": {"update_config": {"order": "stop-first"}}},
        {"ports": [{"published": 80, "target": 80, "mode": "host"}]},
    ],
)
def test_a_service_that_cannot_overlap_raises_no_question(repo, keys):
    repo.adapt({"site": SITE | keys}, answer(), **VOLUMES)

    assert overlap.LABEL not in repo.override
