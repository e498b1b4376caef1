"""The last column of a table wraps on a terminal, and stays whole in a pipe."""

import pytest

from azure_swarm.operate import messages, terminal

_TEXT = "no suitable node has enough memory"
_WIDE = "shop_web.1  worker-0  "


@pytest.mark.parametrize(
    ("is_terminal", "start", "text", "lines"),
    [
        (False, "HINT  ", _TEXT, [f"HINT  {_TEXT}"]),
        (False, "HINT  ", "one\ntwo", ["HINT  one", "      two"]),
        (True, _WIDE, "rejected", [f"{_WIDE}rejected"]),
        (True, "HINT  ", _TEXT, ["HINT  no suitable node has", "      enough memory"]),
        (
            True,
            _WIDE,
            _TEXT,
            [_WIDE.rstrip(), "    no suitable node has", "    enough memory"],
        ),
    ],
    ids=["pipe", "several lines", "fits exactly", "wraps", "too narrow"],
)
def test_a_row_fits_the_terminal(monkeypatch, is_terminal, start, text, lines):
    monkeypatch.setenv("COLUMNS", "30")
    monkeypatch.setattr(terminal, "is_interactive", lambda: is_terminal)

    assert messages.make_row(start, text).splitlines() == lines
