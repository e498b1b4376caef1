"""How `page` ends: with Ctrl-C, and with its terminal."""

import contextlib
import os
import pty
import subprocess
import sys

import pytest

SECONDS = 60.0


class Terminal:
    """A terminal in which `page` runs, without a stack."""

    def __init__(self, folder):
        for name in ("pulumi", "pulumi-language-python"):
            (folder / name).write_text("#!/bin/sh\necho null\n")
            (folder / name).chmod(0o755)
        self.screen, inside = pty.openpty()
        # Tests that run in the background, or under nohup, ignore these signals, and so
        # would the command.
        command = [
            "env",
            "--default-signal=INT,HUP",
            "setsid",
            "--ctty",
            sys.executable,
            "-m",
            "azure_swarm",
            "page",
        ]
        self.process = subprocess.Popen(
            [*command, "--stack", "dev"],
            env={
                **os.environ,
                "PATH": f"{folder}:{os.environ['PATH']}",
                "SANDBOX_HOME": str(folder / "sandbox"),
            },
            stdin=inside,
            stdout=inside,
            stderr=inside,
        )
        os.close(inside)

    def read(self):
        """Return what the command has written next."""
        return os.read(self.screen, 4096).decode()

    def read_rest(self):
        """Return all that it still writes until it ends."""
        text = ""
        # A terminal whose last user is gone fails.
        with contextlib.suppress(OSError):
            while piece := self.read():
                text += piece
        return text


@pytest.fixture
def terminal(tmp_path):
    started = Terminal(tmp_path)
    yield started
    started.process.kill()
    started.process.wait()


def test_ctrl_c_ends_the_page_without_a_word(terminal):
    address = terminal.read()

    os.write(terminal.screen, b"\x03")

    assert address.startswith("http://127.0.0.1:")
    assert terminal.read_rest().strip() == "^C"
    assert terminal.process.wait(SECONDS) == 0


def test_the_page_ends_with_its_terminal(terminal):
    terminal.read()

    os.close(terminal.screen)

    assert terminal.process.wait(SECONDS) != 0
