"""Reads and validates a project's settings files.

Pulumi.<stack>.yaml overrides Pulumi.yaml, which overrides azure-swarm's defaults.
Validation is needed because Pulumi silently ignores unknown sections and namespaces. It
only applies to projects that run azure-swarm's standard program, which are recognized
by the `applications` setting in their Pulumi.yaml.
"""

import dataclasses
import difflib
import functools
import ipaddress
import json
import os
import pathlib
import re
import subprocess
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any

from azure_swarm import hints, operate
from azure_swarm.arm import regions
from azure_swarm.components import validators
from azure_swarm.compose import errors, pulumi_files
from azure_swarm.operate import programs, projects
from azure_swarm.sandbox import home

_Reader = Callable[[pathlib.Path], Any]
_PACKAGE = pathlib.Path(__file__).parents[1]
_PROVIDERS = ("azure-native", "docker", "pulumi", "swarm")
# The fields of ProjectStack in Pulumi's sdk/go/common/workspace.
_SECTIONS = (
    "config",
    "encryptedkey",
    "encryptionsalt",
    "environment",
    "secretsprovider",
)
# Settings that must be encrypted, with the terms that errors use for a value and its key.
_ENCRYPTED = {"registryAccounts": ("account", "SERVER"), "secrets": ("value", "NAME")}
# For each type: the pattern that Pulumi accepts, and its description in error messages.
_SCALARS = {
    int: (re.compile(r"[+-]?\d+(\.0)?"), "a whole number"),
    bool: (re.compile(r"true|false"), "true or false"),
}
_TYPES = {
    list: "a list",
    str: "a string",
    int: "a number",
    float: "a number",
    bool: "a boolean",
}
# In the sandbox, the operator connects from an IP address that is never used on Azure
# (docs/adr/sandbox.md).
_SANDBOX_OPERATOR = ipaddress.IPv4Address(home.CLIENT_ADDRESS)
_SANDBOX_NETWORK = "203.0.113.0/24"


def find_prices(folder: pathlib.Path | None = None) -> pathlib.Path:
    """Return the path of the project's prices.yaml, falling back to the bundled price list."""
    own = [folder / "prices.yaml", folder / "docs/prices.yaml"] if folder else []
    return next(filter(pathlib.Path.exists, own), _PACKAGE / "arm/prices.yaml")


def read_prices(folder: pathlib.Path | None = None) -> dict[str, Any]:
    """Read the bundled price list, overriding any section that the project's own list defines."""
    file = find_prices(folder)
    own = {} if file == find_prices() else _read_map(file, "prices", pulumi_files.read)
    return _read_bundled_prices() | own


@functools.cache
def _read_bundled_prices() -> dict[str, Any]:
    return _read_map(find_prices(), "prices", pulumi_files.read)


def runs_our_program(folder: pathlib.Path) -> bool:
    """Return whether a project uses azure-swarm's standard program and its settings.

    The standard program is `stacks.main`.
    """
    return "applications" in _read_declared(folder)


def read(
    stack: str, folder: pathlib.Path, file: pathlib.Path | None = None
) -> dict[str, Any]:
    """Return a stack's settings, raising a `ToolError` if they are unreadable or invalid.

    They come from the stack's file, from a Pulumi ESC environment that the file names,
    or from Pulumi Cloud. The project's namespace is stripped from the keys. If `file`
    is given, such as the sandbox's copy, it is read instead of the stack's file.
    """
    project = projects.Project(folder)
    file = file or project.find_settings_file(stack)
    is_ours = runs_our_program(folder)
    sections: dict[str, Any] = {}
    config: dict[str, Any] = {}
    if file.exists():
        reader = pulumi_files.read_strictly if is_ours else pulumi_files.read
        sections, config = _read_config(file, reader)
    if sections.get("environment"):
        expected = (
            f"{file.name}: environment must be an ESC environment that Pulumi can open"
        )
        config = _open(stack, folder, expected)
    elif is_ours and not file.exists():
        config = _open_without_file(stack, project)

    settings = {}
    for key, value in config.items():
        namespace, _, name = key.rpartition(":")
        # Pulumi still accepts the older form azure-swarm:config:workers.
        namespace = namespace.removesuffix(":config")
        is_own = namespace in ("", project.name)
        settings[name if is_own else f"{namespace}:{name}"] = value

    if is_ours:
        _require_names(file.name, sections, settings, project)
        _require_values(stack, settings, project)
    return settings


def read_all(
    stack: str, folder: pathlib.Path, file: pathlib.Path | None = None
) -> dict[str, Any]:
    """Return a stack's settings merged over the defaults.

    For a project with a custom program, return only azure-swarm's defaults. Raise a
    `ToolError` if the settings are unreadable or invalid.
    """
    settings = _read_defaults()
    if runs_our_program(folder):
        declared = _read_declared(folder)
        for given in (declared, read(stack, folder, file)):
            settings |= {key: item for key, item in given.items() if item is not None}
        shared = pulumi_files.select_variables(declared)
        settings["variables"] = pulumi_files.merge_variables(
            shared, settings["variables"]
        )
    if not settings["location"]:
        configured = regions.normalize(settings.get("azure-native:location"))
        settings["location"] = configured or regions.DEFAULT
    return settings


def parse(setting: Any) -> Any:
    """Return the value of a list or map setting, decoding it if it is a JSON string."""
    return json.loads(setting) if isinstance(setting, str) else setting


def _is_encrypted(value: Any) -> bool:
    if not isinstance(value, dict):
        return False
    return "secure" in value or all(map(_is_encrypted, value.values()))


def list_compose_files(stack: str, folder: pathlib.Path) -> dict[str, list[str]]:
    """Return a stack's compose files by application, or an empty dict for invalid settings."""
    try:
        entries = parse(read_all(stack, folder).get("applications", []))
        return pulumi_files.group_applications(entries)
    except AttributeError, TypeError, ValueError, operate.ToolError:
        return {}


def list_applications(stack: str, folder: pathlib.Path) -> dict[str, str]:
    """Return the first compose file of each application of a stack."""
    return {name: paths[0] for name, paths in list_compose_files(stack, folder).items()}


def find_subscription(stack: str, folder: pathlib.Path) -> str | None:
    """Return the Azure subscription that azure-native would deploy a new stack to."""
    settings = _read_declared(folder) | read(stack, folder)
    if configured := settings.get("azure-native:subscriptionId"):
        return str(configured)
    if variable := os.environ.get("ARM_SUBSCRIPTION_ID"):
        return variable

    try:
        selected = programs.az("account", "show", "--query", "id")
    except operate.ToolError:
        return None
    return str(selected) if selected else None


def require_declared(where: str, keys: Iterable[str], folder: pathlib.Path) -> None:
    """Raise a `ToolError` for a key that is neither a built-in setting nor in Pulumi.yaml.

    The message starts with `where`. Projects with a custom program are not checked.
    """
    if not runs_our_program(folder):
        return
    declared = _read_defaults() | _read_declared(folder)
    for key in keys:
        if key not in declared:
            hint = _suggest(_guess(key, declared))
            raise operate.ToolError(
                f"{where}{key} is not a known setting, and is not declared in "
                f"Pulumi.yaml{hint}"
            )


def _require_names(
    file: str,
    sections: Iterable[str],
    keys: Iterable[str],
    project: projects.Project,
) -> None:
    """Raise a `ToolError` for misspelt sections, namespaces or keys in a settings file."""
    for section in sections:
        if section not in _SECTIONS:
            hint = _suggest(_guess(section, _SECTIONS))
            raise operate.ToolError(
                f"{file}: {section} must be {_join(_SECTIONS)}{hint}"
            )

    namespaces = (project.name, *_PROVIDERS)
    for key in keys:
        namespace, _, name = key.rpartition(":")
        # Refuse only near misses: other namespaces may be providers, such as azuread.
        guess = _guess(namespace, namespaces, 0.8)
        if namespace == "azure-swarm":
            # The key was copied from azure-swarm's documentation, or from a fork.
            guess = project.name
        if guess and guess != namespace:
            raise operate.ToolError(
                f"{file}: {key} must be in the namespace "
                f"{_join(namespaces)}; did you mean {guess}:{name}?"
            )

    own = [key for key in keys if ":" not in key]
    require_declared(f"{file}: {project.name}:", own, project.folder)


def _require_values(
    stack: str,
    settings: Mapping[str, Any],
    project: projects.Project,
) -> None:
    """Raise a `ToolError` for setting values that are invalid as written in the file.

    These are values of the wrong type, values that Pulumi would alter before the
    program sees them, and unencrypted secrets.
    """
    where = f"Pulumi.{stack}.yaml: {project.name}:"
    # With a schema, Pulumi refuses these too, but does not show the value.
    for key, default in _read_defaults().items():
        value = settings.get(key)
        is_encrypted = isinstance(value, dict) and "secure" in value
        if type(default) in _SCALARS and not is_encrypted:
            _require_scalar(f"{where}{key}", value, type(default))

    # Pulumi would pass 3.0 to the program as 3.
    variables = pulumi_files.decrypt(settings.get("variables"))
    for name, value in variables.items() if isinstance(variables, dict) else ():
        if expected := validators.variable_value(value):
            raise operate.ToolError(
                f"{where}variables[{name!r}] must be {expected}; "
                f"got {errors.show(value)}."
            )

    commands = dataclasses.replace(hints.current(), stack=stack)
    if not _is_encrypted(settings.get("envFiles") or {}):
        raise operate.ToolError(
            f"{where}envFiles must be encrypted; delete the setting, and run "
            f"'{commands.env('import')}'."
        )
    for key, (what, name) in _ENCRYPTED.items():
        if not _is_encrypted(settings.get(key, {})):
            command = commands.pulumi(f"config set --secret --path '{key}[\"{name}\"]'")
            raise operate.ToolError(
                f"{where}{key} must be encrypted; set each {what} with {command}."
            )


def _require_scalar(where: str, value: Any, kind: type) -> None:
    """Raise a `ToolError` unless a value has this type, or is None, which means the default."""
    pattern, expected = _SCALARS[kind]
    text = str(value).lower() if isinstance(value, bool) else str(value)
    if value is None or pattern.fullmatch(text):
        return
    found = "a map" if isinstance(value, dict) else repr(text)
    raise operate.ToolError(f"{where} must be {expected}; got {found}.")


def require_operator(stack: str, folder: pathlib.Path) -> None:
    """Raise a `ToolError` if `operatorNetworks` excludes the user's IP address in the sandbox."""
    if not runs_our_program(folder):
        return
    settings = read_all(stack, folder)
    try:
        networks = [str(entry) for entry in parse(settings["operatorNetworks"])]
        parsed = [ipaddress.IPv4Network(network) for network in networks]
    except TypeError, ValueError:
        # The program reports malformed networks itself.
        return

    # Private hosts are reached from inside their network, which always has access.
    if settings["access"] == "private":
        return
    if not any(_SANDBOX_OPERATOR in network for network in parsed):
        raise operate.ToolError(
            f"Pulumi.{stack}.yaml: {projects.Project(folder).name}:operatorNetworks "
            f"must contain {_SANDBOX_OPERATOR}, the operator's IP address in the "
            f"sandbox; got {networks}. Add {_SANDBOX_NETWORK}, which is harmless on "
            "Azure."
        )


def _read_defaults() -> dict[str, Any]:
    """Read the default settings from a generated file.

    This avoids importing the Pulumi program, which takes seconds.
    """
    return dict(json.loads((_PACKAGE / "stacks/defaults.json").read_bytes()))


def _read_declared(folder: pathlib.Path) -> dict[str, Any]:
    """Return the keys that Pulumi.yaml declares, each with its default or None."""
    sections, config = _read_config(folder / projects.FILE)
    return pulumi_files.list_declared({**sections, "config": config})


def _read_config(
    file: pathlib.Path,
    reader: _Reader = pulumi_files.read,
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return a Pulumi file's top-level sections, and the settings in its `config` section."""
    sections = _read_map(file, "the section config", reader)
    config = sections.get("config")
    return sections, _require_map(file.name, "config", "a map of settings", config)


def _read_map(file: pathlib.Path, content: str, reader: _Reader) -> dict[str, Any]:
    try:
        document = reader(file)
    except OSError as error:
        reason = (error.strerror or str(error)).lower()
        raise operate.ToolError(
            f"{file.name}: the file must exist, with {content}; {reason}."
        ) from error
    except errors.FileError as error:
        raise operate.ToolError(str(error)) from error
    return _require_map(file.name, "the file", f"a map with {content}", document)


def _open_without_file(stack: str, project: projects.Project) -> dict[str, Any]:
    """Fetch the settings from Pulumi Cloud for a stack that has no settings file."""
    expected = f"Pulumi.{stack}.yaml: the file must exist, unless Pulumi Cloud has the settings"
    config = _open(stack, project.folder, expected)
    # For a stack without settings, Pulumi returns the defaults from Pulumi.yaml. Reject
    # them, because they would describe a different environment.
    declared = _read_declared(project.folder)
    for key, value in config.items():
        default = declared.get(key.removeprefix(f"{project.name}:"))
        # Pulumi prints numbers and booleans as text.
        if value not in (default, json.dumps(default)):
            return config
    raise operate.ToolError(f"{expected}; it has none.")


def _open(stack: str, folder: pathlib.Path, expected: str) -> dict[str, Any]:
    """Return all of a stack's settings as resolved by `pulumi config --open`.

    On failure, raise a `ToolError` whose message starts with `expected`.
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
