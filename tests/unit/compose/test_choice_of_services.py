"""Profiles, and the files that Docker Compose would merge by itself."""

import pytest

from azure_swarm import compose
from azure_swarm.compose import interpolation

_PLAIN = "services: {a: {image: x}}"
_PROFILES = """
services:
  a: {image: x, profiles: [one]}
  b: {image: x, profiles: [two]}
  c: {image: x}
"""
_OVERRIDE = "services: {a: {user: me}}"


@pytest.fixture
def load(tmp_path):
    """Write files, and load the first."""

    def load(files, environment=None, **options):
        for name, text in files.items():
            (tmp_path / name).write_text(text)
        first = tmp_path / next(iter(files))
        return compose.load([first], "st", environment=environment or {}, **options)

    return load


@pytest.mark.parametrize(
    ("dotenv", "given", "profiles", "services"),
    [
        ("one", {}, [], ["a", "c"]),
        ("one, two", {}, [], ["a", "b", "c"]),
        ("*", {}, [], ["a", "b", "c"]),
        ("one", {"COMPOSE_PROFILES": "two"}, [], ["b", "c"]),
        ("one", {"COMPOSE_PROFILES": ""}, [], ["c"]),
        ("one", {}, ["two"], ["b", "c"]),
    ],
)
def test_a_variable_activates_profiles(load, dotenv, given, profiles, services):
    files = {"c.yaml": _PROFILES, ".env": f"COMPOSE_PROFILES={dotenv}"}

    assert list(load(files, given, profiles=profiles).services) == services


@pytest.mark.parametrize(("text", "is_used"), [(_PROFILES, True), (_PLAIN, False)])
def test_only_a_file_with_profiles_uses_the_variable(load, text, is_used):
    variables = interpolation.Variables({"COMPOSE_PROFILES": "one"})

    load({"c.yaml": text}, variables)

    assert ("COMPOSE_PROFILES" in variables.used) is is_used


def test_a_file_without_an_active_service_has_a_warning(load):
    project = load({"c.yaml": "services: {a: {image: x, profiles: [one]}}"})

    assert str(project.notices[-1]).endswith(
        "c.yaml:1: services has no active service. "
        "Set the variable COMPOSE_PROFILES to one or more of one."
    )


def test_the_keys_of_an_inactive_service_have_warnings_only_if_inherited(load):
    text = """
services:
  idle: {image: x, profiles: [one], ipc: host, user: $UNSET}
  base: {image: x, profiles: [one], ipc: host}
  heir: {extends: base, profiles: [two]}
"""

    project = load({"c.yaml": text}, profiles=["two"])

    assert sorted(notice.full_key for notice in project.notices) == [
        "services.base",
        "services.base.ipc",
        "services.idle",
    ]


@pytest.mark.parametrize(
    ("name", "override"),
    [
        ("compose.yaml", "compose.override.yaml"),
        ("docker-compose.yaml", "docker-compose.override.yml"),
    ],
)
def test_an_override_file_is_not_read_and_the_advice_reads_it(load, name, override):
    project = load({name: _PLAIN, override: _OVERRIDE})
    [notice] = project.notices
    advised = load({"all.yaml": notice.reason.partition(" a file with ")[2]})

    assert "user" not in project.services["a"]
    assert advised.services["a"]["user"] == "me"
    assert advised.notices == []


@pytest.mark.parametrize(
    "dotenv",
    [
        "COMPOSE_FILE=compose.yaml:more.yaml",
        "COMPOSE_FILE=./compose.yaml,more.yaml\nCOMPOSE_PATH_SEPARATOR=,",
    ],
)
def test_the_variable_compose_file_has_one_warning(load, dotenv):
    others = {"more.yaml": _OVERRIDE, "compose.override.yaml": _OVERRIDE}

    project = load({"compose.yaml": _PLAIN, ".env": dotenv, **others})

    [notice] = project.notices
    assert "user" not in project.services["a"]
    assert notice.key == "COMPOSE_FILE"
    assert "more.yaml" not in str(notice)


@pytest.mark.parametrize(
    "files",
    [
        {"stack.yaml": _PLAIN},
        {"stack.yaml": _PLAIN, ".env": "COMPOSE_FILE=compose.yaml:more.yaml"},
        {"compose.yaml": _PLAIN, ".env": "COMPOSE_FILE=compose.yaml"},
        {"compose.yaml": f"include: [compose.override.yaml]\n{_PLAIN}"},
    ],
)
def test_no_warning_if_docker_compose_would_read_no_more(load, files):
    assert load(files | {"compose.override.yaml": _OVERRIDE}).notices == []
