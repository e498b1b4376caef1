"""The tables of all keys in docs/api/compose-keys.md."""

import copy
import functools
import json
import operator
import pathlib
from typing import Any

import pytest
import yaml

from azure_swarm import compose
from azure_swarm.compose import reference
from tests import variations

_GUIDE = pathlib.Path(__file__).parents[3] / "docs/api/compose-keys.md"


def test_keys_are_listed_with_their_treatment():
    listed = {key.path: key for key in reference.list_keys()}

    assert listed["services.*.image"] == reference.Entry("services.*.image", "honoured")
    assert listed["services.*.ports.[].target"].treatment == "honoured"
    assert listed["services.*.networks.*.aliases"].treatment == "honoured"
    assert listed["services.*.privileged"].treatment == "ignored"
    assert listed["services.*.tmpfs"].treatment == "honoured in `spec`"
    assert listed["services.*.volumes_from"].treatment == "refused"


def test_every_key_that_is_not_honoured_has_a_reason():
    assert [
        key.path
        for key in reference.list_keys()
        if "honoured" not in key.treatment and not key.reason
    ] == []


def test_the_guide_has_the_current_tables():
    guide = _GUIDE.read_text(encoding="utf-8")

    # `python -m azure_swarm.compose.reference docs/api/compose-keys.md` writes them.
    assert (
        guide.partition(reference.HEADING)[2]
        == f"{reference.make_markdown().partition(reference.HEADING)[2]}\n"
    )


def test_writing_replaces_the_old_tables(tmp_path):
    (tmp_path / "guide.md").write_text(f"Text.\n\n{reference.HEADING}\nold\n")

    reference.main([str(tmp_path / "guide.md")])

    assert (
        tmp_path / "guide.md"
    ).read_text() == f"Text.\n\n{reference.make_markdown()}\n"


def test_the_command_explains_itself(capsys):
    with pytest.raises(SystemExit) as ended:
        reference.main(["--help"])

    assert ended.value.code == 0
    assert "docs/api/compose-keys.md" in capsys.readouterr().out


def test_a_missing_file_is_refused(tmp_path, capsys):
    with pytest.raises(SystemExit) as ended:
        reference.main([str(tmp_path / "gone.md")])

    assert ended.value.code == 2
    assert (
        f"FILE must be a file with the heading '{reference.HEADING}'; got '{tmp_path}/gone.md'."
        in (capsys.readouterr().err)
    )


def _list_places(value, path, place=()):
    """Find the places in a file of a path such as `services.*.ports.[].target`."""
    first, _, rest = path.partition(".")
    if isinstance(value, list):
        keys: list[Any] = list(range(len(value))) if first == "[]" else []
    else:
        keys = (
            list(value)
            if first == "*"
            else [first]
            if isinstance(value, dict) and first in value
            else []
        )
    for key in keys:
        yield from (
            _list_places(value[key], rest, (*place, key)) if rest else [(*place, key)]
        )


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    """Return a folder with the files that `every-key.yaml` refers to."""
    folder = tmp_path_factory.mktemp("files")
    (folder / "part").mkdir()
    (folder / "part.yaml").write_text(
        "services: {part: {image: '${IMAGE}', volumes: [./x:/x]}}\n"
    )
    (folder / "part/other.env").write_text("IMAGE=redis\n")
    (folder / "base.yaml").write_text("services: {base: {image: redis}}\n")
    (folder / "one.env").write_text("FILE='1'\n")
    return folder


@pytest.fixture(scope="module")
def every_key():
    return yaml.safe_load(
        pathlib.Path(__file__).with_name("every-key.yaml").read_text()
    )


def _convert(folder, value):
    (folder / "compose.yaml").write_text(json.dumps(value))
    try:
        project = compose.load(
            [folder / "compose.yaml"], "st", environment={"FILE": "x"}
        )
        spec = compose.convert(project)
    except compose.ComposeError:
        return "refused"
    return str((vars(spec), project.profiles))


@pytest.mark.parametrize(
    "path",
    variations.sample(
        [key.path for key in reference.list_keys() if "honoured" in key.treatment],
        every=4,
    ),
)
def test_a_key_that_is_honoured_changes_something(path, files, every_key):
    whole = _convert(files, every_key)
    changed = []
    for place in _list_places(every_key, path):
        without = copy.deepcopy(every_key)
        del functools.reduce(operator.getitem, place[:-1], without)[place[-1]]
        changed.append(_convert(files, without) != whole)

    assert whole != "refused"
    assert any(changed)
