"""What a preview says about an application's compose files."""

import contextlib
import logging
import shlex

import pytest

from azure_swarm import compose, hints, testing
from azure_swarm.components import inputs
from azure_swarm.components.swarm import compose_stack, notices
from azure_swarm.compose import __main__ as command_line
from azure_swarm.compose import env_sources
from tests.unit.components import samples


@pytest.fixture
def deploy(tmp_path, caplog):
    """Return a function that deploys two files, and lists the messages by severity."""
    folder = tmp_path / "deploy"
    folder.mkdir()
    caplog.set_level(logging.INFO)

    def deploy(keys, variables=None):
        (tmp_path / "compose.yaml").write_text(
            "name: shop\nservices: {web: {image: a}}"
        )
        (folder / "prod.yaml").write_text(f"services: {{web: {{{keys}}}}}")

        def program():
            files = ["../compose.yaml", "prod.yaml"]
            model = compose_stack.read_compose_files("shop", files, variables).model
            args = {"cluster": samples.create_cluster(), "model": model}
            compose_stack.ComposeStack("shop", args)

        with contextlib.chdir(folder):
            testing.deploy(program)
        messages = {"INFO": [], "WARNING": []}
        for record in caplog.records:
            if "yaml" in record.getMessage():
                messages[record.levelname].append(record.getMessage())
        return messages

    return deploy


def test_harmless_notices_share_one_line_and_warnings_have_their_own(
    deploy, monkeypatch
):
    monkeypatch.setenv(hints.PROGRAM, "azure-swarm")

    messages = deploy("expose: [80], attach: false, privileged: true")

    assert messages["INFO"] == [
        "The compose files have 2 harmless notes. For details, run: azure-swarm compose "
        "check compose.yaml deploy/prod.yaml --as-deployed --stack shop"
    ]
    assert [text.split()[1] for text in messages["WARNING"]] == [
        "services.web.privileged"
    ]


def test_the_command_lists_the_notes_with_the_stacks_variables(
    deploy, tmp_path, capsys, monkeypatch
):
    settings = tmp_path / "deploy/Pulumi.dev.yaml"
    settings.write_text("config: {'shop:variables': {OWNER: ada}}")
    (summary,) = deploy("expose: [80], user: '${OWNER:?}'", {"OWNER": "ada"})["INFO"]
    arguments = shlex.split(summary.partition("azure-swarm compose ")[2])
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("gc.disable", lambda: None)

    code = command_line.main(arguments)

    (line,) = capsys.readouterr().out.splitlines()
    assert code == 0
    assert line.startswith(
        "note: deploy/prod.yaml:1: services.web.expose has no effect"
    )


@pytest.mark.parametrize(
    ("values", "is_suggested"),
    [
        ({"environment": {"OWNER": "ada"}}, True),
        ({"environment": {"OWNER": inputs.Hidden("ada")}}, False),
        ({"secrets": {"key": "a-password"}}, False),
        ({"stored": env_sources.StoredFiles({".env": env_sources.encode(b"")})}, False),
    ],
    ids=["plain variable", "secret variable", "secret", "env file"],
)
def test_the_command_is_not_suggested_if_it_needs_secrets_of_the_sandbox(
    tmp_path, values, is_suggested
):
    file = tmp_path / "compose.yaml"
    file.write_text("services: {web: {image: a}}")
    project = compose.load([file], "shop", **{"environment": {}, **values})

    assert bool(notices.make_check_command(project)) is is_suggested


def test_a_note_that_the_command_cannot_list_is_shown_in_full(deploy):
    messages = deploy("volumes: [/data]")

    (note,) = messages["INFO"]
    assert "has an anonymous volume at /data" in note
    assert messages["WARNING"] == []
