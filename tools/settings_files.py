"""Reads the settings files: Pulumi.yaml with the schema and the defaults, Pulumi.<stack>.yaml with a stack's settings.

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

import tools
from azure_swarm import user_files
from azure_swarm.components import validators
from azure_swarm.compose import documents, errors, scalars
from sandbox import home

__all__ = [
    "PROJECT",
    "ROOT",
    "decrypt",
    "find_subscription",
    "list_applications",
    "read",
    "read_all",
    "read_prices",
    "read_schema",
    "replace",
    "require_declared",
    "require_operator",
]

ROOT = pathlib.Path(__file__).resolve().parents[1]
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
# The setting whose values must be encrypted.
_SECRET = "registryAccounts"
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
# (docs/adr/0005-sandbox-addresses.md).
_SANDBOX_OPERATOR = ipaddress.IPv4Address(home.CLIENT_ADDRESS)
_SANDBOX_NETWORK = "203.0.113.0/24"


def read_schema(folder: pathlib.Path = ROOT) -> dict[str, dict[str, Any]]:
    """Return the schema of the settings."""
    return _read_config(folder / "Pulumi.yaml", "the schema of the settings")[1]


def read_prices() -> dict[str, Any]:
    """Read docs/prices.yaml."""
    prices: dict[str, Any] = yaml.safe_load(
        (ROOT / "docs/prices.yaml").read_text(encoding="utf-8")
    )
    return prices


def read(stack: str, folder: pathlib.Path = ROOT) -> dict[str, Any]:
    """Return the settings of a stack.

    This project's keys lose their namespace. Raise a `ToolError`.

    The stack's file has them, an environment of Pulumi ESC that the file names, or Pulumi Cloud.
    """
    file = folder / f"Pulumi.{stack}.yaml"
    if file.exists():
        sections, config = _read_config(file, f"the settings of stack {stack}")
        for section in sections:
            if section not in _SECTIONS:
                raise tools.ToolError(
                    f"{file.name}: {section} must be "
                    f"{_join(_SECTIONS)}{_suggest(_guess(section, _SECTIONS))}"
                )
        if sections.get("environment"):
            config = _open(
                stack,
                folder,
                f"{file.name}: environment must be one that Pulumi can open",
            )
    else:
        expected = (
            f"{file.name}: the file must exist, unless Pulumi Cloud has the settings"
        )
        config = _open(stack, folder, expected)
        # For a stack without settings, Pulumi answers with those of Pulumi.yaml: that
        # would be another environment.
        if config == _list_defaults(folder):
            raise tools.ToolError(f"{expected}; it has none.")
    settings = {}
    for key, value in config.items():
        namespace, _, name = key.rpartition(":")
        # Pulumi still accepts the older form azure-swarm:config:workers.
        namespace = namespace.removesuffix(":config")
        # Another one may be that of a provider, such as azuread.
        guess = _guess(namespace, _NAMESPACES, 0.8)
        if guess and guess != namespace:
            raise tools.ToolError(
                f"{file.name}: {key} must be in the namespace "
                f"{_join(_NAMESPACES)}{_suggest(f'{guess}:{name}')}"
            )
        settings[name if namespace in ("", PROJECT) else f"{namespace}:{name}"] = value
    own = {key: value for key, value in settings.items() if ":" not in key}
    where = f"{file.name}: {PROJECT}:"
    require_declared(where, own, folder)
    _require_types(where, own, folder)
    if not _is_encrypted(settings.get(_SECRET, {})):
        raise tools.ToolError(
            f"{where}{_SECRET} must be encrypted; set each account with "
            f"pulumi config set --secret --path '{_SECRET}[\"SERVER\"]'."
        )
    return settings


def read_all(stack: str, folder: pathlib.Path = ROOT) -> dict[str, Any]:
    """Return the settings of a stack with the defaults of the schema. Raise a `ToolError`."""
    return {
        **{key: entry["default"] for key, entry in read_schema(folder).items()},
        **read(stack, folder),
    }


def replace(file: pathlib.Path, settings: Mapping[str, Any]) -> str:
    """Return a stack's file with other values for some of this project's settings."""
    sections, config = _read_config(file, "the settings of a stack")
    others = {
        key: value
        for key, value in config.items()
        if key.rpartition(":")[2] not in settings
    }
    replaced = {f"{PROJECT}:{key}": value for key, value in settings.items()}
    # JSON is valid YAML.
    return json.dumps({**sections, "config": {**others, **replaced}})


def decrypt(value: Any) -> Any:
    """Return a setting with a sample in place of each encrypted account, which only Pulumi can decrypt."""
    if isinstance(value, dict):
        return (
            "user:password"
            if "secure" in value
            else {key: decrypt(item) for key, item in value.items()}
        )
    return value


def _is_encrypted(value: Any) -> bool:
    return isinstance(value, dict) and (
        "secure" in value or all(map(_is_encrypted, value.values()))
    )


def list_applications(stack: str, folder: pathlib.Path = ROOT) -> dict[str, str]:
    """Return a stack's compose files by application; none if the settings are broken."""
    try:
        value = read_all(stack, folder)["applications"]
        entries = json.loads(value) if isinstance(value, str) else value
        return dict(entry.split("=", 1) for entry in entries)
    except (AttributeError, TypeError, ValueError, tools.ToolError):
        return {}


def find_subscription(stack: str) -> str | None:
    """Return the subscription that azure-native would use for a stack without resources."""
    configured = read(stack).get("azure-native:subscriptionId") or os.environ.get(
        "ARM_SUBSCRIPTION_ID"
    )
    if configured:
        return str(configured)
    try:
        command = ["az", "account", "show", "--query", "id", "--output", "tsv"]
        return (
            subprocess.run(
                command, capture_output=True, encoding="utf-8", check=True
            ).stdout.strip()
            or None
        )
    except (OSError, subprocess.CalledProcessError):
        return None


def require_declared(
    where: str, keys: Iterable[str], folder: pathlib.Path = ROOT
) -> None:
    """Refuse keys that are not in the schema. `where` begins the message. Raise a `ToolError`."""
    declared = read_schema(folder)
    for key in keys:
        if key not in declared:
            raise tools.ToolError(
                f"{where}{key} is not declared in Pulumi.yaml{_suggest(_guess(key, declared))}"
            )


def _require_types(
    where: str, settings: Mapping[str, Any], folder: pathlib.Path
) -> None:
    """Refuse other values than numbers or booleans where the schema wants these: Pulumi's own refusal has no value."""
    declared = read_schema(folder)
    for key, value in settings.items():
        pattern, expected = _SCALARS.get(declared[key]["type"], (None, ""))
        text = str(value).lower() if isinstance(value, bool) else str(value)
        # An encrypted value is a map, and nothing means the default.
        if (
            pattern
            and not isinstance(value, dict | None)
            and not pattern.fullmatch(text)
        ):
            raise tools.ToolError(f"{where}{key} must be {expected}; got {text!r}.")


def require_operator(stack: str, cloud: str, folder: pathlib.Path = ROOT) -> None:
    """Refuse operatorNetworks that lock the operator out of a new environment.

    Raise a `ToolError`.
    """
    settings = read_all(stack, folder)
    value = settings["operatorNetworks"]
    try:
        networks = list(
            map(str, json.loads(value) if isinstance(value, str) else value)
        )
    except (TypeError, ValueError):
        # The program refuses these itself.
        return
    where = f"Pulumi.{stack}.yaml: {PROJECT}:operatorNetworks"
    for index, network in enumerate(networks):
        if expected := validators.operator_network(network):
            raise tools.ToolError(
                f"{where}[{index}] must be {expected}; got '{network}'."
            )
    # Private hosts are reached from inside their network, which always has access.
    if settings["access"] == "private":
        return
    if cloud == "sandbox" and not any(
        _SANDBOX_OPERATOR in ipaddress.IPv4Network(network) for network in networks
    ):
        raise tools.ToolError(
            f"{where} must contain {_SANDBOX_OPERATOR}, "
            f"the operator's address in the sandbox; got {networks}: add "
            f"{_SANDBOX_NETWORK}, which is harmless on Azure."
        )
    if (
        cloud == "azure"
        and not settings["proxyCommand"]
        and (expected := validators.reachable_from(networks))
    ):
        command = validators.allow_own_address(stack)
        raise tools.ToolError(
            f"{where} must be {expected}; got {networks}. To allow your own address, run: {command}"
        )


def _read_config(
    file: pathlib.Path, content: str
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the sections of a file, and the settings in its section config."""
    sections = _require_map(
        file.name, "the file", "a map with the section config", _load(file, content)
    )
    return sections, _require_map(
        file.name, "config", "a map of settings", sections.get("config")
    )


def _open(stack: str, folder: pathlib.Path, expected: str) -> dict[str, Any]:
    """Return all settings of a stack as Pulumi reads them.

    `expected` begins the sentence of the `ToolError`.
    """
    command = [
        "pulumi",
        "config",
        "--open",
        "--json",
        "--non-interactive",
        "--stack",
        stack,
    ]
    try:
        done = subprocess.run(
            command, cwd=folder, capture_output=True, encoding="utf-8"
        )
    except OSError as error:
        raise tools.ToolError(f"{expected}; the program pulumi is missing.") from error
    if done.returncode != 0:
        reason = done.stderr.strip().rpartition("\n")[2].removeprefix("error: ")
        raise tools.ToolError(f"{expected}; {reason}.")
    # Pulumi does not show secrets.
    hidden = {"secure": ""}
    return {
        key: hidden if entry["secret"] else entry.get("objectValue", entry.get("value"))
        for key, entry in json.loads(done.stdout).items()
    }


def _list_defaults(folder: pathlib.Path) -> dict[str, Any]:
    """Return the default of each setting as `_open` does."""
    defaults = {
        f"{PROJECT}:{key}": entry["default"]
        for key, entry in read_schema(folder).items()
    }
    return {
        key: default if isinstance(default, str | list | dict) else json.dumps(default)
        for key, default in defaults.items()
    }


def _load(file: pathlib.Path, content: str) -> Any:
    try:
        return next(
            iter(
                documents.read_values(
                    user_files.read(file), pathlib.Path(file.name), _resolve
                )
            ),
            None,
        )
    except OSError as error:
        reason = (error.strerror or str(error)).lower()
        raise tools.ToolError(
            f"{file.name}: the file must exist, with {content}; {reason}."
        ) from error
    except errors.FileError as error:
        raise tools.ToolError(str(error)) from error


def _resolve(text: str) -> Any:
    """Return the value of an unquoted scalar. Pulumi keeps a date as it is written."""
    value = scalars.resolve(text)
    return text if isinstance(value, scalars.Timestamp) else value


def _require_map(file: str, what: str, expected: str, value: Any) -> dict[str, Any]:
    if isinstance(value, dict | None):
        return {str(key): item for key, item in (value or {}).items()}
    raise tools.ToolError(
        f"{file}: {what} must be {expected}; got {_TYPES.get(type(value), 'something else')}."
    )


def _guess(word: str, known: Collection[str], likeness: float = 0.6) -> str:
    return next(iter(difflib.get_close_matches(word, known, 1, likeness)), "")


def _suggest(guess: str) -> str:
    return f"; did you mean {guess}?" if guess else "."


def _join(words: Iterable[str]) -> str:
    *others, last = words
    return f"{', '.join(others)} or {last}"
