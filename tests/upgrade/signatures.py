"""Reads the signatures of the library's documented modules.

This file also runs as a script in the folder of a release, so it uses only the standard
library.
"""

import annotationlib
import importlib
import inspect
import json
import os
import subprocess
import sys

_MODULES = (
    "azure_swarm",
    "azure_swarm.speed",
    "azure_swarm.stacks",
    "azure_swarm.stacks.outputs",
    "azure_swarm.testing",
)
_POSITIONAL = ("POSITIONAL_ONLY", "POSITIONAL_OR_KEYWORD")


def read(folder):
    """Return the parameters of each public name of these modules in a folder.

    The public attributes of classes are included.
    """
    done = subprocess.run(
        [sys.executable, "-P", __file__],
        cwd=folder,
        env={**os.environ, "PYTHONPATH": str(folder)},
        stdout=subprocess.PIPE,
        check=True,
    )
    return json.loads(done.stdout)


def list_broken(released, current, shown):
    """Yield the names and parameters whose change would make an existing call fail.

    Only the names and parameters among the words `shown` count.
    """
    for name, before in released.items():
        if not {*name.split(".")} <= shown:
            continue
        if name not in current:
            yield name
            continue

        after = current[name]
        gone = ({*before["names"]} - {*after["names"]}) & shown
        required = {*after["required"]} - {*before["required"]}
        yield from (f"{name}({parameter})" for parameter in gone | required)
        if after["positional"][: len(before["positional"])] != before["positional"]:
            yield name


def describe(value):
    """Return the names of all, of the required, and of the positional parameters."""
    try:
        # Some annotations name classes that only type checkers import.
        unevaluated = annotationlib.Format.STRING
        signature = inspect.signature(value, annotation_format=unevaluated)
        parameters = signature.parameters.values()
    except TypeError, ValueError:
        parameters = []
    named = [one for one in parameters if not one.kind.name.startswith("VAR_")]
    return {
        "names": [one.name for one in named],
        "required": [one.name for one in named if one.default is one.empty],
        "positional": [one.name for one in named if one.kind.name in _POSITIONAL],
    }


def _list_exports():
    for module_name in _MODULES:
        module = importlib.import_module(module_name)
        own = [
            name
            for name, value in vars(module).items()
            if getattr(value, "__module__", None) == module_name and name[0] != "_"
        ]
        for name in getattr(module, "__all__", own):
            value = getattr(module, name)
            yield f"{module_name}.{name}", value
            members = inspect.getmembers(value) if inspect.isclass(value) else []
            for attribute, member in members:
                if not attribute.startswith("_"):
                    yield f"{module_name}.{name}.{attribute}", member


if __name__ == "__main__":
    print(json.dumps({name: describe(value) for name, value in _list_exports()}))
