"""Finds the programs of others that judge our work. They are outside the checkout."""

import pathlib
import subprocess

_SETUP = pathlib.Path(__file__).resolve().parents[1] / "tools/setup/judge"


def find_program(judge: str) -> pathlib.Path:
    """Return the program of a judge, and install the judge if it is missing."""
    done = subprocess.run(
        [_SETUP, judge], stdout=subprocess.PIPE, text=True, check=True
    )
    return pathlib.Path(done.stdout.strip())
