"""Reads the settings files.

Pulumi.yaml has the schema and the defaults, and Pulumi.<stack>.yaml a stack's settings.
Pulumi silently ignores sections and namespaces that it does not know, so misspelt ones
are refused here.
"""

import difflib
import ipaddress
import json
import os
import pathlib
import re
import subprocess
from collections.abc import Collection, Iterable, Mapping
from typing import Any

import yaml

from azure_swarm import operate, user_files
from azure_swarm.components import validators
from azure_swarm.compose import documents, errors, scalars
from azure_swarm.sandbox import home

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = "azure-swarm"
_NAMESPACES = (PROJECT, "azure-native", "docker", "pulumi", "swarm")
# The fields of ProjectStack in Pulumi's sdk/go/common/workspace.
_SECTIONS = (
    "config",
    "encryptedkey",
    "encryptionsalt",
    "environment",
    "secretsprovider",
)
# The settings whose values must be encrypted, with the words for a value and its key.
_ENCRYPTED = {"registryAccounts": ("account", "SERVER"), "secrets": ("value", "NAME")}
# What Pulumi accepts for these types, and what to say about anything else.
_SCALARS = {
    "integer": (re.compile(r"[+-]?\d+(\.0)?"), "a whole number"),
    "boolean": (re.compile(r"true|false"), "true or false"),
}
_TYPES = {
    list: "a list",
    str: "a string",
    int: "a number",
    float: "a number",
    bool: "a boolean",
}
# The sandbox's operator has an address that no one has on Azure
# (docs/adr/sandbox.md).
_SANDBOX_OPERATOR = ipaddress.IPv4Address(home.CLIENT_ADDRESS)
_SANDBOX_NETWORK = "203.0.113.0/24"


def read_schema(folder: pathlib.Path = ROOT) -> dict[str, dict[str, Any]]:
    """Return the schema of the settings."""
    _, schema = _read_config(folder / "Pulumi.yaml", "the schema of the settings")
    return schema


def read_prices() -> dict[str, Any]:
    """Read docs/prices.yaml."""
    text = (ROOT / "docs/prices.yaml").read_text(encoding="utf-8")
    prices: dict[str, Any] = yaml.safe_load(text)
    return prices


def read(stack: str, folder: pathlib.Path = ROOT) -> dict[str, Any]:
    """Return the settings of a stack. Raise a `ToolError`.

    They come from the stack's file, from an environment of Pulumi ESC that the file
    names, or from Pulumi Cloud. This project's keys lose their namespace.
    """
    file = folder / f"Pulumi.{stack}.yaml"
    if file.exists():
        sections, config = _read_config(file, f"the settings of stack {stack}")
        for section in sections:
            if section not in _SECTIONS:
                hint = _suggest(_guess(section, _SECTIONS))
                raise operate.ToolError(
                    f"{file.name}: {section} must be {_join(_SECTIONS)}{hint}"
                )
        if sections.get("environment"):
            expected = f"{file.name}: environment must be one that Pulumi can open"
            config = _open(stack, folder, expected)
    else:
        expected = (
            f"{file.name}: the file must exist, unless Pulumi Cloud has the settings"
        )
        config = _open(stack, folder, expected)
        # For a stack without settings, Pulumi answers with the defaults of Pulumi.yaml.
        # Those would describe another environment.
        defaults = {}
        for key, entry in read_schema(folder).items():
            default = entry["default"]
            # Pulumi prints numbers and booleans as text.
            if not isinstance(default, str | list | dict):
                default = json.dumps(default)
            defaults[f"{PROJECT}:{key}"] = default
        if config == defaults:
            raise operate.ToolError(f"{expected}; it has none.")

    settings = {}
    for key, value in config.items():
        namespace, _, name = key.rpartition(":")
        # Pulumi still accepts the older form azure-swarm:config:workers.
        namespace = namespace.removesuffix(":config")
        # Refuse only near misses: other namespaces may be providers, such as azuread.
        guess = _guess(namespace, _NAMESPACES, 0.8)
        if guess and guess != namespace:
            hint = _suggest(f"{guess}:{name}")
            raise operate.ToolError(
                f"{file.name}: {key} must be in the namespace "
                f"{_join(_NAMESPACES)}{hint}"
            )
        if namespace in ("", PROJECT):
            settings[name] = value
        else:
            settings[f"{namespace}:{name}"] = value

    own = {key: value for key, value in settings.items() if ":" not in key}
    where = f"{file.name}: {PROJECT}:"
    require_declared(where, own, folder)
    _require_types(where, own, folder)
    _require_variables(f"{where}variables", settings.get("variables"))
    for key, (what, name) in _ENCRYPTED.items():
        if not _is_encrypted(settings.get(key, {})):
            raise operate.ToolError(
                f"{where}{key} must be encrypted; set each {what} with "
                f"pulumi config set --secret --path '{key}[\"{name}\"]'."
            )
    return settings


def read_all(stack: str, folder: pathlib.Path = ROOT) -> dict[str, Any]:
    """Return a stack's settings with the schema's defaults. Raise a `ToolError`."""
    schema = read_schema(folder)
    defaults = {key: entry["default"] for key, entry in schema.items()}
    return {**defaults, **read(stack, folder)}


def replace(
    file: pathlib.Path, settings: Mapping[str, Any], folder: pathlib.Path
) -> str:
    """Return a stack's file with other values for some of this project's settings."""
    sections, config = _read_config(file, "the settings of a stack")
    others = {
        key: value
        for key, value in config.items()
        if key.rpartition(":")[2] not in settings
    }
    replaced = {f"{PROJECT}:{key}": value for key, value in settings.items()}
    sections["config"] = others | replaced
    # JSON is valid YAML.
    return json.dumps(sections)


def decrypt(value: Any) -> Any:
    """Return a setting with a sample in place of each encrypted value.

    Only Pulumi can really decrypt them.
    """
    if not isinstance(value, dict):
        return value
    if "secure" in value:
        return "user:password"
    return {key: decrypt(item) for key, item in value.items()}


def _is_encrypted(value: Any) -> bool:
    if not isinstance(value, dict):
        return False
    return "secure" in value or all(map(_is_encrypted, value.values()))


def list_applications(stack: str, folder: pathlib.Path = ROOT) -> dict[str, str]:
    """Return a stack's compose files by application; none if settings are broken."""
    try:
        value = read_all(stack, folder)["applications"]
        entries = json.loads(value) if isinstance(value, str) else value
        return dict(entry.split("=", 1) for entry in entries)
    except (AttributeError, TypeError, ValueError, operate.ToolError):
        return {}


def find_subscription(stack: str, folder: pathlib.Path) -> str | None:
    """Return the subscription that azure-native would use for an empty stack."""
    if configured := read(stack, folder).get("azure-native:subscriptionId"):
        return str(configured)
    if variable := os.environ.get("ARM_SUBSCRIPTION_ID"):
        return variable

    command = ["az", "account", "show", "--query", "id", "--output", "tsv"]
    try:
        done = subprocess.run(
            command,
            capture_output=True,
            encoding="utf-8",
            check=True,
        )
    except (OSError, subprocess.CalledProcessError):
        return None
    return done.stdout.strip() or None


def require_declared(
    where: str,
    keys: Iterable[str],
    folder: pathlib.Path = ROOT,
) -> None:
    """Raise a `ToolError`, beginning with `where`, for a key that the schema lacks."""
    declared = read_schema(folder)
    for key in keys:
        if key not in declared:
            hint = _suggest(_guess(key, declared))
            raise operate.ToolError(
                f"{where}{key} is not declared in Pulumi.yaml{hint}"
            )


def _require_types(
    where: str,
    settings: Mapping[str, Any],
    folder: pathlib.Path,
) -> None:
    """Refuse a value that is not the number or boolean that the schema wants.

    Pulumi refuses it too, but its message does not show the value.
    """
    declared = read_schema(folder)
    for key, value in settings.items():
        kind = declared[key].get("type")
        # An encrypted value is a map, and None means the default.
        if kind not in _SCALARS or isinstance(value, dict | None):
            continue
        pattern, expected = _SCALARS[kind]
        text = str(value)
        if isinstance(value, bool):
            text = text.lower()
        if not pattern.fullmatch(text):
            raise operate.ToolError(f"{where}{key} must be {expected}; got {text!r}.")


def _require_variables(where: str, variables: Any) -> None:
    """Refuse variables that the program refuses, and 3.0, which it would get as 3."""
    if not isinstance(variables, dict):
        return
    for name, value in variables.items():
        if expected := validators.variable_value(decrypt(value)):
            found = errors.show(value)
            raise operate.ToolError(
                f"{where}[{name!r}] must be {expected}; got {found}."
            )


def require_operator(stack: str, cloud: str, folder: pathlib.Path = ROOT) -> None:
    """Refuse operatorNetworks that lock the operator out of a new environment.

    Raise a `ToolError`.
    """
    settings = read_all(stack, folder)
    value = settings["operatorNetworks"]
    try:
        entries = json.loads(value) if isinstance(value, str) else value
        networks = [str(entry) for entry in entries]
    except (TypeError, ValueError):
        # The program refuses these itself.
        return

    where = f"Pulumi.{stack}.yaml: {PROJECT}:operatorNetworks"
    for index, network in enumerate(networks):
        if expected := validators.operator_network(network):
            raise operate.ToolError(
                f"{where}[{index}] must be {expected}; got '{network}'."
            )

    # Private hosts are reached from inside their network, which always has access.
    if settings["access"] == "private":
        return
    if cloud == "sandbox":
        parsed = map(ipaddress.IPv4Network, networks)
        if not any(_SANDBOX_OPERATOR in network for network in parsed):
            raise operate.ToolError(
                f"{where} must contain {_SANDBOX_OPERATOR}, "
                f"the operator's address in the sandbox; got {networks}: "
                f"add {_SANDBOX_NETWORK}, which is harmless on Azure."
            )
    elif cloud == "azure" and not settings["proxyCommand"]:
        expected = validators.reachable_from(networks)
        if expected:
            command = validators.allow_own_address(stack)
            raise operate.ToolError(
                f"{where} must be {expected}; got {networks}. "
                f"To allow your own address, run: {command}"
            )


def _read_config(
    file: pathlib.Path,
    content: str,
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the sections of a file, and the settings in its section config.

    `content` says what the file should hold, for the error if it is missing.
    """
    name = file.name
    try:
        text = user_files.read(file)
        values = documents.read_values(text, pathlib.Path(name), _resolve)
        document = next(iter(values), None)
    except OSError as error:
        reason = (error.strerror or str(error)).lower()
        raise operate.ToolError(
            f"{name}: the file must exist, with {content}; {reason}."
        ) from error
    except errors.FileError as error:
        raise operate.ToolError(str(error)) from error

    sections = _require_map(name, "the file", "a map with the section config", document)
    config = _require_map(name, "config", "a map of settings", sections.get("config"))
    return sections, config


def _open(stack: str, folder: pathlib.Path, expected: str) -> dict[str, Any]:
    """Return all settings of a stack as Pulumi reads them.

    `expected` begins the sentence of the `ToolError`.
    """
    options = ["--open", "--json", "--non-interactive", "--stack", stack]
    command = ["pulumi", "config", *options]
    try:
        done = subprocess.run(
            command,
            cwd=folder,
            capture_output=True,
            encoding="utf-8",
        )
    except OSError as error:
        raise operate.ToolError(
            f"{expected}; the program pulumi is missing."
        ) from error
    if done.returncode != 0:
        last_line = done.stderr.strip().rpartition("\n")[2]
        reason = last_line.removeprefix("error: ")
        raise operate.ToolError(f"{expected}; {reason}.")

    config: dict[str, Any] = {}
    for key, entry in json.loads(done.stdout).items():
        if entry["secret"]:
            # Pulumi does not show secrets.
            config[key] = {"secure": ""}
        else:
            config[key] = entry.get("objectValue", entry.get("value"))
    return config


def _resolve(text: str) -> Any:
    """Return the value of an unquoted scalar. Pulumi keeps a date as it is written."""
    value = scalars.resolve(text)
    return text if isinstance(value, scalars.Timestamp) else value


def _require_map(file: str, what: str, expected: str, value: Any) -> dict[str, Any]:
    if value is None:
        return {}
    if isinstance(value, dict):
        return {str(key): item for key, item in value.items()}
    found = _TYPES.get(type(value), "something else")
    raise operate.ToolError(f"{file}: {what} must be {expected}; got {found}.")


def _guess(word: str, known: Collection[str], likeness: float = 0.6) -> str:
    matches = difflib.get_close_matches(word, known, n=1, cutoff=likeness)
    return matches[0] if matches else ""


def _suggest(guess: str) -> str:
    return f"; did you mean {guess}?" if guess else "."


def _join(words: Iterable[str]) -> str:
    *others, last = words
    return f"{', '.join(others)} or {last}"
