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


def _make_timed(restart=None, update=None, **container):
    spec = _make_spec(**container)
    spec["TaskTemplate"]["RestartPolicy"] = restart or {}
    return {**spec, "UpdateConfig": update or {}}


@pytest.mark.parametrize(
    ("path", "given"),
    [
        ("TaskTemplate.RestartPolicy.Delay", {"restart": {"Delay": 0}}),
        ("TaskTemplate.ContainerSpec.StopGracePeriod", {"StopGracePeriod": 0}),
        ("UpdateConfig.Delay", {"update": {"Delay": 5 * 10**9}}),
    ],
)
def test_a_value_that_is_not_the_default_differs_from_none(path, given):
    (added,) = changes.list_changes(_make_timed(**given), _make_timed())
    (removed,) = changes.list_changes(_make_timed(), _make_timed(**given))

    assert added.startswith(f"{path}: (absent) -> ")
    assert removed.startswith(path)


def test_a_zero_that_the_engine_does_not_report_is_no_change():
    zeros = _make_timed(update={"Delay": 0, "Monitor": 0})

    assert changes.list_changes(zeros, _make_timed()) == []


def _make_mounted(volume, size):
    options = {"DriverConfig": {"Options": {"o": f"size={size}"}}}
    mount = {"Type": "volume", "Source": volume, "VolumeOptions": options}
    return _make_spec(Mounts=[mount])


@pytest.mark.parametrize(
    ("volume", "size", "kept"),
    [("data", "2m", ["data"]), ("data", "1m", []), ("other", "2m", [])],
)
def test_a_volume_keeps_its_options_unless_it_gets_another_name(volume, size, kept):
    live = _make_mounted("data", "1m")

    assert changes.list_kept_volumes(_make_mounted(volume, size), live) == kept
