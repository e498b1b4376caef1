"""Files of this machine that a service mounts, in its container on a real engine."""

import pytest

from tests.sandbox.compose import real_engine, real_stack

_IMAGE = real_engine.find_image()
pytestmark = pytest.mark.skipif(
    _IMAGE is None, reason="needs an engine and the image of the sandbox's nodes"
)

_FILE = """
services:
  web: {image: "box:1", stop_grace_period: 1s, volumes: ["./motd:/etc/motd", "./conf:/etc/conf:ro"]}
"""


@pytest.fixture
def stack():
    with real_engine.RealEngine(str(_IMAGE)) as engine:
        engine.activate()
        yield real_stack.Stack(engine)


def _read(stack):
    container = stack.engine.docker(
        "ps", "--quiet", "--filter", "name=shop_web"
    ).split()[0]
    # The folder is read-only, so the new file must not appear.
    script = (
        "touch /etc/conf/new 2>/dev/null; cat /etc/motd /etc/conf/more/a; ls /etc/conf"
    )
    return stack.engine.docker("exec", container, "sh", "-c", script).split()


def test_mounted_files_are_in_the_container_and_a_change_updates_it(stack, tmp_path):
    (tmp_path / "conf/more").mkdir(parents=True)
    for path, text in (
        ("compose.yaml", _FILE),
        ("motd", "one\n"),
        ("conf/more/a", "two\n"),
        ("conf/b", "three\n"),
        ("conf/b~", "old\n"),
    ):
        (tmp_path / path).write_text(text)
    stack.up(tmp_path / "compose.yaml", "shop")
    before = _read(stack)

    (tmp_path / "conf/more/a").write_text("four\n")
    stack.up(tmp_path / "compose.yaml", "shop")

    assert (before, _read(stack)) == (
        ["one", "two", "b", "more"],
        ["one", "four", "b", "more"],
    )
