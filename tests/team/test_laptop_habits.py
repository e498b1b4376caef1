"""What works with Docker Compose on a laptop, and needs advice in a deployment."""

import re

import pytest

from tests import checkout
from tests.team.data_story import Story, service
from tests.team.lab import FAST, WEB

_BUILT = {"build": "web", "deploy": FAST}


@pytest.mark.long
def test_init_and_the_preview_warn_once_of_an_inherited_health_check(fast_lab):
    dockerfile = "FROM scratch\nHEALTHCHECK CMD curl localhost:8000\n"
    services = {"web": _BUILT, "worker": {**_BUILT, "command": "celery worker"}}
    ada = fast_lab.start(services)
    ada.write("web/Dockerfile", dockerfile)

    texts = [ada.must("preview").text, ada.must("init", cloud=None).text]

    assert [text.count("HEALTHCHECK") for text in texts] == [1, 1]


def test_a_deployed_mount_with_pwd_stays_until_a_relative_path_copies_it(fast_lab):
    story = Story(fast_lab, {}, db=service("/srv/pg:/data"))
    tasks = fast_lab.tasks("notes_db")

    assert "with a relative path" in story.up(db=service("${PWD}/srv/pg:/data"))
    assert fast_lab.tasks("notes_db") == tasks
    with story.keeping():
        assert "notes_folder.srv.pg" in story.up(db=service("./srv/pg:/data"))


@pytest.mark.long
def test_a_failed_build_with_additional_contexts_names_the_docker_version(lab):
    build = {"context": "api", "additional_contexts": {"lib": "web"}}
    ada = lab.start({"web": _BUILT})
    ada.compose({"api": {**_BUILT, "build": build}, "web": _BUILT})
    ada.code("typo", "api")
    ada.code("typo")

    failed = ada.run("up --yes")

    assert set(re.findall(r"'(\w+)' uses additional_contexts", failed.text)) == {
        "notes_api"
    }


@pytest.mark.long
def test_the_manuals_command_keeps_the_plus_of_a_phone_number(lab):
    page = (checkout.ROOT / "docs/secrets.md").read_text()
    command = re.search(r"pulumi (config set .* variables\.DOMAIN)", page)[1]
    ada = lab.start({"web": WEB})

    ada.pulumi(f"{command} +4912 -s dev")

    assert ada.pulumi("config get --path variables.DOMAIN -s dev").last == "+4912"
