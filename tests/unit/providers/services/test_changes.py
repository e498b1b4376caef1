"""What an update of a service changes, in words."""

import re

import pytest

from azure_swarm.providers.swarm.services import changes


def _make_spec(**container):
    return {
        "TaskTemplate": {"ContainerSpec": {"Image": "web:1", **container}},
        "Mode": {"Replicated": {"Replicas": 2}},
    }


@pytest.mark.parametrize(
    ("place", "value"),
    [
        ("Env", ["DSN=postgres://shop:hunter2@db"]),
        ("Args", ["--password=hunter2"]),
        ("Command", ["serve", "hunter2"]),
        ("Labels", {"traefik.basicauth": "hunter2"}),
        ("Healthcheck", {"Test": ["CMD", "ping", "hunter2"]}),
        (
            "Mounts",
            [
                {
                    "Target": "/x",
                    "VolumeOptions": {
                        "DriverConfig": {"Options": {"o": "password=hunter2"}}
                    },
                }
            ],
        ),
    ],
)
def test_free_text_is_shown_as_a_hash(place, value):
    (difference,) = changes.list_changes(_make_spec(**{place: value}), _make_spec())[
        -1:
    ]

    assert "hunter2" not in difference
    assert re.fullmatch(
        rf"TaskTemplate.ContainerSpec.{place}.*: \(absent\) -> #[0-9a-f]{{8}}",
        difference,
    )


def test_a_manual_scale_to_0_is_a_change():
    live = {**_make_spec(), "Mode": {"Replicated": {"Replicas": 0}}}

    differences = changes.list_changes(
        {**_make_spec(), "Mode": {"Replicated": {}}}, live
    )

    assert differences == ["Mode.Replicated.Replicas: 0 -> (absent)"]
