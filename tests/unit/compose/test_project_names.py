"""With version 3 of the defaults, `COMPOSE_PROJECT_NAME` is the application's name everywhere."""

import pytest

from azure_swarm import compose, defaults
from azure_swarm.engine_api import Service

DOTENV = "COMPOSE_PROJECT_NAME=shop\nNAME=${COMPOSE_PROJECT_NAME}\n"


def convert(folder, text, version, deployed=()):
    (folder / ".env").write_text(DOTENV)
    (folder / "compose.yaml").write_text(text)
    project = compose.load(
        [folder / "compose.yaml"],
        "notes",
        environment={},
        rules=defaults.Defaults(version),
    )
    compose.attach_local_files(project, lambda _name: deployed)
    return Service(compose.convert(project).services["db"])


@pytest.mark.parametrize(("version", "name"), [(2, "shop"), (3, "notes")])
@pytest.mark.parametrize(
    "text",
    [
        "services: {db: {image: x, environment: ['A=${NAME}']}}",
        "services: {db: {image: x, env_file: .env}}",
        "version: '3'\nservices: {db: {image: x, environment: ['A=${COMPOSE_PROJECT_NAME}']}}",
    ],
)
def test_the_version_decides_the_name(tmp_path, text, version, name):
    variables = convert(tmp_path, text, version).environment

    assert variables[0].endswith(f"={name}")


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
    keys = f"image: x, volumes: ['{mount}:/rows'], environment: ['A=${{NAME}}']"
    text = f"services: {{db: {{{keys}}}}}\n{rest}"
    old = convert(tmp_path, text, 2)
    new = convert(tmp_path, text, 3)

    raised = convert(tmp_path, text, 3, [old.source])

    assert raised.mounts == old.mounts != new.mounts
    assert list(raised.environment) == ["A=notes"]
    assert convert(tmp_path, text, 3, [new.source]).mounts == new.mounts
