"""Drives a Chromium without a window over its DevTools protocol
(https://chromedevtools.github.io/devtools-protocol/).
"""

import base64
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

from tests import waiting

_SETUP = pathlib.Path(__file__).resolve().parents[1] / "tools/setup/chromium"
# Chromium reads its commands from descriptor 3 and answers at 4.
_START = 'exec "$0" "${@:3}" 3<&"$1" 4>&"$2"'
_OPTIONS = (
    "--remote-debugging-pipe",
    "--no-sandbox",
    "--disable-gpu",
    "--hide-scrollbars",
    "--no-first-run",
)
_SECONDS = 60.0


class Browser:
    """One tab.

    An error of a script on its page fails the test. `messages` has the other
    complaints.
    """

    def __init__(self, commands: int, answers: int) -> None:
        self.messages: list[str] = []
        self._commands = os.fdopen(commands, "wb", buffering=0)
        self._answers = os.fdopen(answers, "rb")
        self._number = 0
        self._session = ""
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self._session = self.call(
            "Target.attachToTarget", targetId=target, flatten=True
        )["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")

    def call(self, method: str, **parameters: Any) -> Any:
        """Send a command and return its result."""
        self._number += 1
        session = {"sessionId": self._session} if self._session else {}
        command = {
            "id": self._number,
            "method": method,
            "params": parameters,
            **session,
        }
        self._commands.write(json.dumps(command).encode() + b"\0")
        while (answer := self._read()).get("id") != self._number:
            assert answer.get("method") != "Runtime.exceptionThrown", answer["params"][
                "exceptionDetails"
            ]["exception"]
            if answer.get("method") == "Log.entryAdded":
                self.messages.append(answer["params"]["entry"]["text"])
        assert "error" not in answer, f"{method}: {answer['error']}"
        return answer["result"]

    def _read(self) -> Any:
        data = bytearray()
        while (letter := self._answers.read(1)) != b"\0":
            assert letter, "Chromium has ended"
            data += letter
        return json.loads(data)

    def open(
        self, url: str, width: int = 1280, height: int = 900, dark: bool = False
    ) -> None:
        """Open a page in a window of this size."""
        self.call(
            "Emulation.setDeviceMetricsOverride",
            width=width,
            height=height,
            deviceScaleFactor=1,
            mobile=False,
        )
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self.call(
            "Emulation.setEmulatedMedia",
            features=[scheme, {"name": "prefers-reduced-motion", "value": "reduce"}],
        )
        self.call("Page.navigate", url=url)

    def evaluate(self, expression: str) -> Any:
        """Return the value of a JavaScript expression on the page."""
        answer = self.call(
            "Runtime.evaluate",
            expression=expression,
            returnByValue=True,
            awaitPromise=True,
        )
        assert "exceptionDetails" not in answer, answer["exceptionDetails"]
        return answer["result"].get("value")

    def read(self) -> str:
        """Return the text that the page shows."""
        return str(self.evaluate("document.body?.innerText ?? ''"))

    def wait_for(self, text: str, seconds: float = _SECONDS) -> None:
        """Wait until the page shows a text."""
        waiting.wait_for(
            lambda: text in self.read(), seconds, f"the page shows {text!r}"
        )

    def save_picture(self, path: pathlib.Path) -> None:
        """Save what the window shows as PNG."""
        path.write_bytes(
            base64.b64decode(self.call("Page.captureScreenshot", format="png")["data"])
        )


@contextlib.contextmanager
def start() -> Iterator[Browser]:
    """Yield a browser with a profile of its own."""
    program = subprocess.run(
        [_SETUP], stdout=subprocess.PIPE, text=True, check=True
    ).stdout.strip()
    commands, to_browser = os.pipe()
    from_browser, answers = os.pipe()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        options = [*_OPTIONS, f"--user-data-dir={profile}"]
        process = subprocess.Popen(
            ["bash", "-c", _START, program, str(commands), str(answers), *options],
            pass_fds=(commands, answers),
            stderr=subprocess.DEVNULL,
        )
        os.close(commands)
        os.close(answers)
        try:
            yield Browser(to_browser, from_browser)
        finally:
            process.kill()
            process.wait()
