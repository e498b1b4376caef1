"""Names on a swarm: valid names, the stack of an object, and references in specs.

A spec refers to an object by id, or by name as `net:x`, `config:x` or `secret:x` until
the id is known.
"""

import copy
import hashlib
import json
import re
from collections.abc import Mapping
from typing import Any

from azure_swarm.engine_api import Service

STACK_LABEL = "com.docker.stack.namespace"
"""The label by which `docker stack` finds the objects of a stack."""

PROGRAM_LABEL = "azure-swarm.program"
"""The label that names the Pulumi project and stack of a service.

Applications can be renamed; project and stack cannot.
"""

RUN_LABEL = "azure-swarm.run"
"""The label of a job that exists for one `run`. It names the service that the job is like."""

BRANCH_LABEL = "azure-swarm.branch"
"""The label of the objects that belong to a branch, with its name. No state has them."""

KINDS: Mapping[str, str] = {
    "net": "network",
    "config": "config",
    "secret": "secret",
}
"""The kinds of objects that a reference can name, by its prefix."""

DOCKER_HUB = "docker.io"
"""The registry of an image whose name does not begin with a registry."""

OLD_DOCKER_HUB = "index.docker.io"
"""Another name of it, which Docker still reads."""

CONTENT_KEYS = ("name", "data", "templating", "driver")
"""The inputs that identify a config or secret."""
_HASH_DIGITS = 10
_HASH_LENGTH = 1 + _HASH_DIGITS

LONGEST: Mapping[str, int] = {
    "service": 63,
    "network": 63 - _HASH_LENGTH,
    "config": 64 - _HASH_LENGTH,
    "secret": 64 - _HASH_LENGTH,
}
"""The most characters in a name, by kind of object.

All kinds but services need room for the hash of a successor.
"""

# swarmkit, manager/controlapi/common.go: validateAnnotations and
# validateConfigOrSecretAnnotations.
_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?")
_NAME_OF_CONTENT = re.compile(r"[A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?")


def get_stack(labels: Mapping[str, str] | None) -> str | None:
    """Return the stack that an object with these labels belongs to."""
    return (labels or {}).get(STACK_LABEL)


def find_broken_rule(kind: str, name: str) -> str:
    """Return what a swarm expects of an object's name; empty if it accepts the name."""
    if kind in ("config", "secret"):
        pattern = _NAME_OF_CONTENT
        characters = "letters, digits, '-', '_' and '.'"
    else:
        pattern = _NAME
        characters = "letters, digits, '-' and '_'"

    if len(name) <= LONGEST[kind] and pattern.fullmatch(name):
        return ""
    return (
        f"at most {LONGEST[kind]} characters "
        f"({characters}, a letter or digit first and last)"
    )


def add_hash(name: str, content: Any) -> str:
    """Return `<name>-<10 hex of sha256>`, for an object that cannot change in place."""
    text = json.dumps(content, sort_keys=True)
    digest = hashlib.sha256(text.encode()).hexdigest()
    return f"{name}-{digest[:_HASH_DIGITS]}"


def name_content(inputs: Mapping[str, Any]) -> str:
    """Return the name on the swarm of a config or secret with the given resource inputs."""
    content = {key: inputs.get(key) for key in CONTENT_KEYS}
    return add_hash(inputs["name"], content)


def get_registry(image: str) -> str:
    """Return the server of the registry that an image comes from."""
    first, slash, _ = image.partition("/")
    is_server = "." in first or ":" in first or first == "localhost"
    if slash and is_server and first != OLD_DOCKER_HUB:
        return first
    return DOCKER_HUB


def read_server(address: str) -> str:
    """Return the registry of an account's `serveraddress`, as `get_registry` names it."""
    return get_registry(f"{address.rpartition('://')[2]}/")


def split_reference(image: str) -> tuple[str, str, str]:
    """Return server, name and digest or tag of an image, as Docker reads it."""
    server = get_registry(image)
    name = image.removeprefix(f"{OLD_DOCKER_HUB}/").removeprefix(f"{server}/")
    name, _, digest = name.partition("@")
    name, _, tag = name.partition(":")
    if server == DOCKER_HUB and "/" not in name:
        name = f"library/{name}"
    return server, name, digest or tag or "latest"


def list_references(spec: Any) -> list[str]:
    """List the references by name in a ServiceSpec, sorted and without duplicates."""
    references = set()
    for holder, key in _list_places(spec):
        value = holder[key]
        if not isinstance(value, str):
            continue
        prefix, colon, _ = value.partition(":")
        if colon and prefix in KINDS:
            references.add(value)
    return sorted(references)


def describe_reference(reference: str) -> str:
    """Return `config 'x'` for `config:x`."""
    prefix, _, name = reference.partition(":")
    return f"{KINDS[prefix]} '{name}'"


def replace_references(
    spec: Any,
    ids: Mapping[str, Any],
    object_names: Mapping[str, Any] | None = None,
) -> Any:
    """Return a copy of a ServiceSpec with its references replaced by `ids`.

    A reference without an id stays. `object_names` holds, by reference, the new names
    of configs and secrets, which specs have beside the ids.
    """
    replaced = copy.deepcopy(spec)
    for holder, key in _list_places(replaced):
        reference = holder[key]
        if not isinstance(reference, str) or reference not in ids:
            continue
        holder[key] = ids[reference]
        if object_names and reference in object_names and key.endswith("ID"):
            name_key = key.removesuffix("ID") + "Name"
            holder[name_key] = object_names[reference]
    return replaced


def _list_places(spec: Any) -> list[tuple[dict[str, Any], str]]:
    """List the fields that refer to objects, as holder and key.

    An unknown part of a spec has none.
    """
    service = Service(spec)
    holders = {
        "Target": service.networks,
        "ConfigID": service.configs,
        "SecretID": service.secrets,
        "Config": [service.credential],
    }
    return [
        (item, field)
        for field, items in holders.items()
        for item in items
        if isinstance(item, dict) and field in item
    ]
