"""`COMPOSE_PROJECT_NAME` is the application's name everywhere."""

import dataclasses

import pytest

from azure_swarm import compose
from azure_swarm.compose import loader
from azure_swarm.engine_api import Service
from azure_swarm.migrations import project_names

DOTENV = "COMPOSE_PROJECT_NAME=shop\nNAME=${COMPOSE_PROJECT_NAME}\n"
USES = [
    "services: {db: {image: x, environment: ['A=${NAME}']}}",
    "services: {db: {image: x, env_file: .env}}",
    "version: '3'\nservices: {db: {image: x, environment: ['A=${COMPOSE_PROJECT_NAME}']}}",
]


def load(folder, text):
    (folder / ".env").write_text(DOTENV)
    (folder / "compose.yaml").write_text(text)
    return compose.load([folder / "compose.yaml"], "notes", environment={})


def convert(project, deployed=()):
    project_names.keep_deployed(project, lambda _name: deployed)
    compose.attach_local_files(project, lambda _name: deployed)
    return Service(compose.convert(project).services["db"])


def convert_as_older(project):
    """Return the service that a release with older defaults has deployed."""
    options = dataclasses.replace(project.given, reads_project_name=True)
    files = project.named_files
    return convert(loader.load_documents(files, "notes", options, project.dialect))


@pytest.mark.parametrize("text", USES)
def test_the_name_is_that_of_the_application(tmp_path, text):
    variables = convert(load(tmp_path, text)).environment

    assert variables[0].endswith("=notes")


@pytest.mark.parametrize("text", USES)
def test_a_deployed_value_with_the_older_name_is_refused(tmp_path, text):
    old = convert_as_older(load(tmp_path, text))
    assert old.environment[0].endswith("=shop")

    with pytest.raises(compose.ComposeError, match="would lose its deployed value"):
        convert(load(tmp_path, text), [old.source])


@pytest.mark.parametrize("text", USES)
def test_a_value_that_is_deployed_with_the_applications_name_passes(tmp_path, text):
    deployed = convert(load(tmp_path, text))

    again = convert(load(tmp_path, text), [deployed.source])

    assert again.environment == deployed.environment


def test_the_advice_keeps_a_project_name_from_an_env_file(tmp_path):
    (tmp_path / "db.env").write_text("COMPOSE_PROJECT_NAME=shop\n")
    text = "services:\n  db:\n    image: x\n    env_file: db.env\n"
    old = convert_as_older(load(tmp_path, text))
    with pytest.raises(compose.ComposeError, match="in the service's environment"):
        convert(load(tmp_path, text), [old.source])

    text += "    environment: {COMPOSE_PROJECT_NAME: shop}\n"

    assert convert(load(tmp_path, text), [old.source]).environment == old.environment


@pytest.mark.parametrize(
    ("mount", "rest"),
    [
        ("rows", "volumes: {rows: {name: '${NAME}_rows'}}"),
        ("rows", "volumes: {rows: {name: '${NAME}_rows', external: true}}"),
        ("rows", "volumes: {rows: {name: '${COMPOSE_PROJECT_NAME}'}}\nversion: '3'"),
        ("${NAME}", "volumes: {shop: {}, notes: {}}"),
        ("./data/${NAME}", ""),
        ("/srv/${NAME}", ""),
    ],
)
def test_only_a_deployed_volume_keeps_the_older_name(tmp_path, mount, rest):
    text = f"services: {{db: {{image: x, volumes: ['{mount}:/rows']}}}}\n{rest}"
    old = convert_as_older(load(tmp_path, text))
    new = convert(load(tmp_path, text))

    upgraded = convert(load(tmp_path, text), [old.source])

    assert upgraded.mounts == old.mounts != new.mounts
    assert convert(load(tmp_path, text), [new.source]).mounts == new.mounts
