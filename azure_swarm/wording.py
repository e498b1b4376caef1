"""Makes advice name what the reader can edit: a stack setting, or an input in their program.

Only the standard program, `stacks.main`, reads the settings. Programs, providers and commands
all run in the project's folder, so each finds out there which kind of program the reader has.
"""

import functools
import json
import pathlib
import re

import yaml

from azure_swarm import hints, user_files

NEW_SECRET = "gets a new secret value for "
"""Precedes the variables in the provider's note, from which a preview's summary reads them."""
NOTHING_DELETED = (
    "Nothing is deleted until every resource succeeds. "
    "Fix the errors above, and run the update again."
)
"""The program's last error after a failed resource, which the summary of an update omits."""

_STANDARD_PROGRAM = re.compile(
    rb"^[^#\n]*stacks(\.| import \(?\s*(\w+,\s*)*)main\b",
    re.MULTILINE,
)
_KEY = re.compile(r"(?<=setting )\w+|\b[a-z]+[A-Z]\w*")
# The settings that do not have an input of the same name in the Python components.
_PYTHON_INPUTS = {
    "composeAllowOutside": "allow_outside",
    "drainedHosts": "HostPlan.drained",
    "hostLabels": "labels of HostPlan or SwarmCluster",
    "managerSize": "HostPlan.size of the managers",
    "storageHost": "host with the label 'storage'",
    "workerSize": "HostPlan.size of the workers",
    "workers": "workers of make_plan",
}


def find_own_runtime() -> str | None:
    """Return the runtime of the reader's own program, such as `go`, or None if settings apply."""
    file = user_files.find_project(pathlib.Path.cwd())
    if file is None:
        return None
    try:
        runtime, main = _parse_project(file.read_bytes())
        if runtime != "python":
            return runtime
        entry = file.parent / main
        source = (entry / "__main__.py" if entry.is_dir() else entry).read_bytes()
    except OSError, yaml.YAMLError, LookupError, TypeError:
        # A preview environment has no program file, and Pulumi reports an invalid project.
        return None
    return None if _STANDARD_PROGRAM.search(source) else runtime


def spell(phrase: str) -> str:
    """Adapt a phrase such as `the setting publicPorts` to the reader's program.

    Every camelCase word counts as a setting, so the phrase must not contain the user's values.
    """
    runtime = find_own_runtime()
    if runtime is None:
        return phrase
    renamed = _KEY.sub(lambda key: _name_input(key[0], runtime), phrase)
    return re.sub(r"\bsetting\b", "input", renamed)


def find_edit(key: str, value: object) -> str | None:
    """Return the instruction to set an input in an own program, or None if settings apply."""
    runtime = find_own_runtime()
    if runtime is None:
        return None
    if isinstance(value, list) and runtime != "python":
        # The generated SDKs accept only lists of strings.
        value = [str(item) for item in value]
    name = _name_input(key, runtime)
    return f"set the input {name} to {json.dumps(value)} in your program"


def make_update_command(commands: hints.Hints, key: str, value: int) -> str:
    """Return the command line that deploys a setting or an input without releasing code."""
    if edit := find_edit(key, value):
        return f"{commands.repair}  # First {edit}."
    return f"{commands.configure(key, str(value))} && {commands.repair}"


@functools.cache
def _parse_project(content: bytes) -> tuple[str, str]:
    """Return the runtime and the program's path from the content of a Pulumi.yaml."""
    project = yaml.load(content, yaml.CSafeLoader)
    runtime = project["runtime"]
    name = runtime if isinstance(runtime, str) else runtime["name"]
    return name, project.get("main", ".")


def _name_input(key: str, runtime: str) -> str:
    if runtime == "python":
        return _PYTHON_INPUTS.get(key) or re.sub("(?=[A-Z])", "_", key).lower()
    return key[0].upper() + key[1:] if runtime in ("go", "dotnet") else key
