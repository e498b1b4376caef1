"""Small files that multiply each other are refused before they use up the memory."""

import pytest

from azure_swarm import compose

_SERVICE = "services: {web: {image: nginx}}\n"


def load(folder):
    return compose.load([folder / "0.yaml"], "shop", environment={})


def test_files_that_each_include_the_next_two_are_refused(tmp_path):
    for number in range(60):
        included = f"include: [{number + 1}.yaml, {number + 2}.yaml]\n"
        (tmp_path / f"{number}.yaml").write_text(included)
    for name in ("60.yaml", "61.yaml"):
        (tmp_path / name).write_text(_SERVICE)

    with pytest.raises(compose.ComposeError, match="more than 1000 times in total"):
        load(tmp_path)


def test_variables_that_each_repeat_the_previous_one_are_refused(tmp_path):
    lines = [f"V{number + 1}={f'${{V{number}}}' * 9}" for number in range(12)]
    (tmp_path / ".env").write_text("\n".join(["V0=text", *lines]))
    (tmp_path / "0.yaml").write_text(_SERVICE)

    with pytest.raises(
        compose.ComposeError, match=r"\.env.* grow beyond 2097152 characters"
    ):
        load(tmp_path)
