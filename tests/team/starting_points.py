"""Reaches each starting point of the `fast_lab` once per process, and gives each test a copy.

States, settings and git repositories contain absolute paths. A copy is therefore valid
only in the folder of the original, and the fixture puts every lab there.
"""

import functools
import gc
import inspect
import io
import pickle
import shutil
import tempfile
from unittest import mock

import pytest

from azure_swarm.providers.swarm.volumes import snapshots
from tests.doubles import virtual_time
from tests.team import fast_lab

# What a test may set before the start.
_INPUTS = ("variables", "tags", "image_volumes", "triggers", "unreadable")
# What else a lab has in memory, besides its registries.
_MEMORY = ("migrations", "_machines_by_ca", "_backends")
_copies = {}


def shared(start):
    """Decorate a function or a fixture that deploys to the new lab in its first argument.

    It may depend only on its other arguments, which need a complete `repr`, and must
    neither leave a patch nor take a snapshot. It runs unshared with the real Pulumi, and
    in a test that has already used the lab, patched anything or set `lab.fails`.
    """

    @functools.wraps(start)
    def reach(*arguments, **options):
        # pytest passes fixtures by name.
        call = inspect.signature(start).bind(*arguments, **options)
        call.apply_defaults()
        lab, *others = call.arguments.values()
        if not _is_untouched(lab):
            return start(*arguments, **options)

        inputs = [getattr(lab, name) for name in _INPUTS]
        key = start.__module__, start.__qualname__, repr((others, inputs))
        if key not in _copies:
            _copies[key] = _Copy(lab, start(*arguments, **options))
        # The first test gets a copy too, so that the order of tests makes no difference.
        return _copies[key].restore(lab)

    return reach


class _Copy:
    """A lab's files and memory, and the result of the function that has deployed to it."""

    def __init__(self, lab, result):
        assert not _is_patched(lab), "A copy would not have the patch."
        assert "/snapshots/" not in lab._records.read_text(), "Its name could recur."
        self._folder = tempfile.mkdtemp(prefix="start-", dir=lab.folder.parent)
        shutil.copytree(lab.folder, self._folder, symlinks=True, dirs_exist_ok=True)
        self._time = virtual_time.get_time()

        memory = {name: getattr(lab, name) for name in _INPUTS + _MEMORY}
        file = io.BytesIO()
        pickler = pickle.Pickler(file)
        pickler.persistent_id = lambda value: "lab" if value is lab else None
        pickler.dump((memory, vars(lab.registries), result))
        self._pickled = file.getvalue()

    def restore(self, lab):
        """Put the files and the memory into a lab, and return the result for that lab."""
        shutil.rmtree(lab.folder)
        shutil.copytree(self._folder, lab.folder, symlinks=True)
        virtual_time.set_time(self._time)

        unpickler = pickle.Unpickler(io.BytesIO(self._pickled))
        unpickler.persistent_load = lambda _id: lab
        memory, registries, result = unpickler.load()
        vars(lab).update(memory)
        vars(lab.registries).update(registries)
        return result


def _is_untouched(lab):
    return (
        isinstance(lab, fast_lab.FastLab)
        and lab.fails == lab.is_broken
        and not (lab.folder / "ada").exists()
        and not lab._records.exists()
        and not _is_patched(lab)
    )


def _is_patched(lab):
    """True if a patch is in force, other than the lab's own and the clock of conftest.py."""
    for found in gc.get_referrers(mock._patch, pytest.MonkeyPatch):
        if type(found) is mock._patch:
            if found.is_started and found not in lab.patches:
                return True
        elif type(found) is pytest.MonkeyPatch:
            patched = [(owner, name) for owner, name, _ in found._setattr]
            if found._setitem or any(one != (snapshots, "datetime") for one in patched):
                return True
    return False
