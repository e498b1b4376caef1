"""Takes the pictures in README.md of a stack that runs in your sandbox: `python -m
tests.picture --stack dev`.
"""

import argparse
import os
import pathlib
import signal
import subprocess

from tests import browser

CHECKOUT = pathlib.Path(__file__).resolve().parents[1]
_WIDTH = 1200
_HEIGHT = 900
_SECONDS = 60.0


def main() -> None:
    """Write docs/page.png, and docs/page-dark.png for readers who prefer dark pages."""
    parser = argparse.ArgumentParser(
        prog="python -m tests.picture", description=__doc__
    )
    parser.add_argument(
        "--stack", default="dev", help="an environment with a Pulumi.<stack>.yaml"
    )
    command = ["./azure-swarm", "page", "--stack", parser.parse_args().stack]
    with (
        subprocess.Popen(
            command,
            cwd=CHECKOUT,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        ) as page,
        browser.start() as tab,
    ):
        try:
            url = next(iter(page.stdout or ())).strip()
            for name, dark in {"page": False, "page-dark": True}.items():
                tab.open(url, _WIDTH, _HEIGHT, dark)
                tab.wait_for("Healthy", _SECONDS)
                # A service's CPU usage appears with the second measurement.
                tab.wait_for(" vCPU\n", _SECONDS)
                tab.save_picture(CHECKOUT / f"docs/{name}.png")
        finally:
            # As Ctrl-C does.
            os.killpg(page.pid, signal.SIGINT)


if __name__ == "__main__":
    main()
