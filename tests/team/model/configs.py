"""A stack's configuration: its own file, with the defaults in Pulumi.yaml."""

import itertools
import json
import pathlib
import re

import yaml

from tests.team.model import values


class Config:
    """The configuration of a stack of the project in the working folder."""

    def __init__(self, stack, file=None):
        self._file = pathlib.Path(file or f"Pulumi.{stack}.yaml")
        self._project = read_project()
        self._content = _read(self._file) if self._file.exists() else {}
        self._own = self._content.setdefault("config", {})

    def describe(self, *, shows_secrets):
        """Return the output of `pulumi config --json`."""
        settings = {}
        for key, value in self._project.get("config", {}).items():
            if isinstance(value, dict):
                value = value.get("default", value.get("value"))
            if value is not None:
                settings[self._qualify(key)] = value
        settings |= {self._qualify(key): value for key, value in self._own.items()}
        return {key: _describe(value, shows_secrets) for key, value in settings.items()}

    def get(self, keys):
        """Return the output of `pulumi config get --json`. Raise a `KeyError`."""
        holder, key = self._locate(keys)
        return _describe(holder[key], shows_secrets=True)

    def set(self, keys, value):
        holder, key = self._locate(keys)
        if isinstance(holder, list) and key == len(holder):
            holder.append(None)
        holder[key] = value
        self._save()

    def remove(self, keys):
        holder, key = self._locate(keys)
        holder.pop(key, None)
        self._save()

    def _locate(self, keys):
        path = [self._qualify(keys[0]), *keys[1:]]
        holder = self._own
        for key, inner in itertools.pairwise(path):
            holder = holder.setdefault(key, [] if isinstance(inner, int) else {})
        return holder, path[-1]

    def _qualify(self, key):
        return key if ":" in key else f"{self._project['name']}:{key}"

    def _save(self):
        self._file.write_text(yaml.safe_dump(self._content))


def read_project():
    return _read(pathlib.Path("Pulumi.yaml"))


def encrypt(value):
    """Return a value in which every text is a secret."""
    if isinstance(value, str):
        return {"secure": values.encrypt(value)}
    return values.map_children(encrypt, value)


def guess_type(text):
    """Return a value as `pulumi config set --path` stores it inside an object."""
    return json.loads(text) if re.fullmatch(r"true|false|0|[1-9]\d*", text) else text


def _read(file):
    return yaml.load(file.read_text(), yaml.CSafeLoader) or {}


def _decrypt(value):
    if isinstance(value, dict) and value.keys() == {"secure"}:
        return values.decrypt(value["secure"])
    return values.map_children(_decrypt, value)


def _describe(stored, shows_secrets):
    value = _decrypt(stored)
    entry = {"secret": value != stored}
    if shows_secrets or not entry["secret"]:
        entry["value"] = value if isinstance(value, str) else json.dumps(value)
        if isinstance(value, dict | list):
            entry["objectValue"] = value
    return entry
