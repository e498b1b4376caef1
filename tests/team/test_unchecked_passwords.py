"""A new password for RabbitMQ or MongoDB causes a warning, because no login can check it."""

import pytest

from tests import variations
from tests.team.data_story import Story, service

_WARNING = "only to an empty volume"
_RABBIT = {"RABBITMQ_DEFAULT_USER": "app", "RABBITMQ_DEFAULT_PASS": "${PASSWORD}"}
_MONGO = {
    "MONGO_INITDB_ROOT_USERNAME": "root",
    "MONGO_INITDB_ROOT_PASSWORD": "${PASSWORD}",
}


def _start(lab, **services):
    lab.image_volumes["rabbitmq:4"] = ["/var/lib/rabbitmq"]
    return Story(lab, {"variables": {"PASSWORD": "first-password"}}, **services)


def _rotate(story):
    story.ada.must("pulumi config set --secret --path variables.PASSWORD second-one")


@pytest.mark.parametrize(
    ("server", "advice"),
    variations.first(
        [
            (service(image="rabbitmq:4", environment=_RABBIT), "change_password"),
            (
                service("data:/data/db", image="mongo:7", environment=_MONGO),
                "db.changeUserPassword",
            ),
        ]
    ),
    ids=["RabbitMQ", "MongoDB"],
)
def test_a_new_password_is_explained_once(fast_lab, server, advice):
    # With a shared env file, the client has the server's variables too.
    web = service("uploads:/data", environment=server["environment"])
    story = _start(fast_lab, db=server, web=web)
    _rotate(story)

    preview = story.ada.must("preview").text
    update = story.up()

    assert preview.count(_WARNING) == 1
    assert "azure-swarm exec notes_db" in preview
    assert advice in preview
    assert "first-password" not in preview
    assert "second-one" not in preview
    assert _WARNING in update
    assert _WARNING not in story.first + story.up()


@pytest.mark.long
def test_a_new_user_must_be_created(fast_lab):
    story = _start(fast_lab, db=service(image="rabbitmq:4", environment=_RABBIT))
    renamed = _RABBIT | {"RABBITMQ_DEFAULT_USER": "other"}

    update = story.up(db=service(image="rabbitmq:4", environment=renamed))

    assert "Create that user" in update


@pytest.mark.long
def test_an_empty_volume_takes_the_new_password(fast_lab):
    keys = {"image": "mongo:7", "environment": _MONGO}
    story = _start(fast_lab, db=service("data:/data/db", **keys))
    _rotate(story)
    story.ada.set("dev", allowDataLoss=["notes_data"])

    assert _WARNING not in story.up(db=service("new:/data/db", **keys))
