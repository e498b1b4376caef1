"""When `init` allows paths outside an application's folder."""

import json

import pytest

from azure_swarm import compose
from azure_swarm.scaffold import draft


def create(folder, service, settings):
    (folder / "app").mkdir()
    (folder / "shared.conf").write_text("A=1\n")
    (folder / "base.yaml").write_text("services: {web: {image: nginx}}")
    file = folder / "app/compose.yaml"
    file.write_text(json.dumps({"services": {"web": {"image": "nginx", **service}}}))
    draft.create("app", [file], settings, folder, lambda _question: None)


@pytest.mark.parametrize(
    "service",
    [
        {"env_file": "../shared.conf"},
        {"volumes": ["../shared.conf:/etc/shared.conf:ro"]},
        {"extends": {"file": "../base.yaml", "service": "web"}},
    ],
)
def test_a_path_outside_turns_the_setting_on(tmp_path, service):
    settings = {}

    create(tmp_path, service, settings)

    assert settings["composeAllowOutside"] is True


def test_another_refusal_leaves_the_setting_off(tmp_path):
    settings = {}

    with pytest.raises(compose.ComposeError, match="ports"):
        create(tmp_path, {"ports": ["many"]}, settings)

    assert "composeAllowOutside" not in settings
