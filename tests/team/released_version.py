"""Runs the real code of a released version in the lab: command, program and provider.

Each command runs in a child process that imports the released package. The hosts and
registries are in memory, so they are passed to that process and back.
"""

import os
import pathlib
import pickle
import subprocess
import sys

import azure_swarm
from azure_swarm.cli import main as cli
from tests import checkout
from tests.doubles import virtual_time
from tests.team import checkouts
from tests.team.lab import Lab
from tests.upgrade import releases


class ReleasedVersion:
    """An installation of a released version, which any checkout of a lab can use."""

    def __init__(self, release, folder):
        self._folder = folder
        releases.unpack_files(release, self._folder)

    def start(self, lab, services, **options):
        """Return Ada's checkout after this version's `init`; see `Lab.start`."""
        ada = checkouts.Checkout(lab, "ada")
        self._call(ada, {"services": services, **options})
        return ada

    def run(self, person, line):
        """Run `azure-swarm LINE --cloud azure` in a person's checkout."""
        return self._call(person, {"line": line})

    def must(self, person, line):
        """Run a command that must succeed."""
        result = self.run(person, line)
        assert result.code == 0, result.text
        return result

    def _call(self, person, arguments):
        file = person.lab.folder / "exchange.pickle"
        save(file, person, arguments)
        subprocess.run(
            [sys.executable, "-m", __name__, file, person.name],
            cwd=self._folder,
            env={**os.environ, "PYTHONPATH": str(checkout.ROOT)},
            check=True,
        )
        return load(file, person)


def consent(person, *stacks):
    """Agree to the first update of stacks that were deployed with older defaults."""
    for stack in stacks:
        person.set(stack, defaultsVersion=3)


def save(file, person, message=None):
    """Write the parts of a person's lab that are in memory, and a message, to a file."""
    state = {
        "time": virtual_time.get_time(),
        "machines": person.lab._machines_by_ca,
        "registries": vars(person.lab.registries),
        "person": {"images": person.images, "builds": person.builds},
    }
    file.write_bytes(pickle.dumps((state, message)))


def load(file, person):
    """Put a saved state into a person's lab, and return the message."""
    state, message = pickle.loads(file.read_bytes())
    lab = person.lab
    virtual_time.set_time(state["time"])
    lab._machines_by_ca.update(state["machines"])
    vars(lab.registries).update(state["registries"])
    lab.tags = lab.registries.tags
    vars(person).update(state["person"])
    return message


def _run_child(file, name):
    release = pathlib.Path.cwd()
    assert pathlib.Path(azure_swarm.__file__).is_relative_to(release)
    # Up to 0.5.0, `main` also takes the name by which it was called.
    cli.main.__defaults__ = (cli.Caller("azure-swarm"),)
    lab = Lab(file.parent)
    lab.variables["PYTHONPATH"] = str(release)
    person = checkouts.Checkout(lab, name)
    arguments = load(file, person)
    with lab:
        if "line" in arguments:
            save(file, person, person.run(arguments["line"]))
        else:
            save(file, lab.start(**arguments))


if __name__ == "__main__":
    _run_child(pathlib.Path(sys.argv[1]), sys.argv[2])
