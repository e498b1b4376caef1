"""Compares specs by their meaning to the engine: some lists have no order, and absent fields have defaults."""

import copy
import hashlib
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from azure_swarm import values

_SECOND = 1_000_000_000
_ROLLING = {
    "Parallelism": 1,
    "Delay": 0,
    "FailureAction": "pause",
    "Monitor": 5 * _SECOND,
    "MaxFailureRatio": 0,
    "Order": "stop-first",
}
DEFAULTS: Mapping[str, Mapping[str, Any]] = {
    "UpdateConfig": _ROLLING,
    "RollbackConfig": _ROLLING,
    "EndpointSpec": {"Mode": "vip"},
    "Ports": {"Protocol": "tcp", "PublishMode": "ingress"},
    "Replicated": {"Replicas": 1},
    "TaskTemplate": {"Runtime": "container"},
    "RestartPolicy": {
        "Condition": "any",
        "Delay": 5 * _SECOND,
        "MaxAttempts": 0,
        "Window": 0,
    },
    "ContainerSpec": {"Isolation": "default", "StopGracePeriod": 10 * _SECOND},
}
"""The engine's defaults, by the field that holds them."""

# Objects that the engine adds even where the spec has none, by the field that holds
# them; "" is the spec itself.
_ADDED = {
    "TaskTemplate": ("RestartPolicy",),
    "": ("UpdateConfig", "RollbackConfig", "EndpointSpec"),
}
# The defaults that are not merely empty, by the key alone. Those of a job depend on each other.
_FILLED: dict[str, tuple[Any, ...]] = {"MaxConcurrent": (1,), "TotalCompletions": (1,)}
for _defaults in DEFAULTS.values():
    _FILLED |= {
        key: (*_FILLED.get(key, ()), value) for key, value in _defaults.items() if value
    }
# If the spec has the object around them, the absence of these does not mean the default.
_AMBIGUOUS = ("Delay", "Order", "FailureAction", "Monitor", "Parallelism")
# `docker service update --force` raises ForceUpdate to get new tasks; the engine adds
# Platforms by itself.
_IGNORED = ("ForceUpdate", "Platforms")
# Maps whose keys people choose: an entry with an empty value is not the same as none.
_FREE_KEYS = ("Labels", "Options", "Sysctls")

KEEPALIVE: Mapping[str, str] = {"net.ipv4.tcp_keepalive_time": "600"}
"""The sysctl that keeps idle connections to virtual addresses: IPVS forgets them after 900 seconds."""

# These hold free text, and often passwords.
_FREE_TEXT = re.compile(r"(^|\.)(Env|Args|Command|Test|Labels|Options)\b")


def _get(item: Any, key: str) -> Any:
    return item.get(key) if isinstance(item, Mapping) else item


def _get_file_name(item: Any) -> str:
    # A config without a file is for the runtime, such as a credential spec.
    return str(_get(_get(item, "File") or {"Name": "runtime"}, "Name"))


KEYED: Mapping[str, Callable[[Any], str]] = {
    "Env": lambda item: str(item).split("=", 1)[0],
    "Mounts": lambda item: str(_get(item, "Target")),
    "Networks": lambda item: str(_get(item, "Target")),
    "Secrets": _get_file_name,
    "Configs": _get_file_name,
    "Ports": lambda item: (
        f"{_get(item, 'PublishedPort') or 0}:{_get(item, 'TargetPort')}/{_get(item, 'Protocol') or 'tcp'}"
    ),
    "Ulimits": lambda item: str(_get(item, "Name")),
    "Constraints": str,
    "CapabilityAdd": str,
    "CapabilityDrop": str,
    "Aliases": str,
    "Hosts": str,
    "GenericResources": repr,
}
"""The lists whose order is irrelevant, and what identifies an item in each."""


def compare(old: Any, new: Any, path: str, key: str = "") -> dict[str, values.Change]:
    """Return the changes from one spec to another by path; `key` is the field that holds them."""
    if isinstance(old, Mapping) and isinstance(new, Mapping):
        changes: dict[str, values.Change] = {}
        for name in sorted(old.keys() | new.keys()):
            if key in _FREE_KEYS or not _only_states_default(
                name, old.get(name), new.get(name)
            ):
                changes |= compare(
                    old.get(name), new.get(name), values.join_path(path, name), name
                )
        return changes
    if (
        isinstance(old, list)
        and isinstance(new, list)
        and key in KEYED
        and not values.contains_unknown(new)
    ):
        return _compare_keyed(old, new, path, KEYED[key])
    if is_empty(old) and is_empty(new):
        return {}
    return values.changed_paths(
        None if is_empty(old) else old, None if is_empty(new) else new, path
    )


def _only_states_default(key: str, old: Any, new: Any) -> bool:
    """True if one side is absent and the other states the engine's default."""
    stated = new if old is None else old
    absent = old is None or new is None
    return (
        absent
        and stated is not None
        and key not in _AMBIGUOUS
        and stated in _FILLED.get(key, ())
    )


def _compare_keyed(
    old: list[Any], new: list[Any], path: str, identify: Callable[[Any], str]
) -> dict[str, values.Change]:
    """Compare the items with the same identity.

    Paths have the index in the new list, or for a removed item the index in the old one.
    """
    before = {identify(item): item for item in old}
    after = {identify(item) for item in new}
    changes: dict[str, values.Change] = {}
    for index, item in enumerate(new):
        changes |= compare(
            before.get(identify(item)), item, values.join_path(path, index)
        )
    for index, item in enumerate(old):
        if identify(item) not in after:
            place = values.join_path(path, index)
            # Where an item was added at the same index, it replaces the removed one.
            changes[place] = values.Change(
                values.ChangeKind.UPDATE
                if place in changes
                else values.ChangeKind.DELETE
            )
    return changes


def is_empty(value: Any) -> bool:
    """True if the engine reads a value as "not given": None and empty containers, but not 0 and False."""
    return value is None or value == {} or value == []


def flatten(value: Any, path: str = "", key: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the leaves of a spec by path.

    In unordered lists, the path has an item's identity in place of its index.
    """
    if isinstance(value, Mapping) and value:
        for name, item in value.items():
            yield from flatten(item, f"{path}.{name}" if path else name, name)
    elif isinstance(value, list) and key in KEYED:
        for item in value:
            yield from flatten(item, f"{path}[{KEYED[key](item)}]")
    else:
        yield path, value


def hide(path: str, value: Any) -> Any:
    """Return a value for people to read: of free text, such as a variable or a label, only a short hash."""
    if value is None or not _FREE_TEXT.search(path):
        return value
    return f"#{hashlib.sha256(repr(value).encode()).hexdigest()[:8]}"


def fill_defaults(value: Any, key: str = "") -> Any:
    """Return a ServiceSpec, or its part in the field `key`, with the engine's defaults."""
    if isinstance(value, list):
        return [fill_defaults(item, key) for item in value]
    if not isinstance(value, Mapping):
        return value
    added: dict[str, Any] = {
        name: {} for name in _ADDED.get(key, ()) if name not in value
    }
    return {
        **DEFAULTS.get(key, {}),
        **{
            name: fill_defaults(item, name) for name, item in {**added, **value}.items()
        },
    }


def find_drift(wanted: Any, live: Any, base: str) -> dict[str, values.Change]:
    """Return, by path, where a live spec differs in meaning from the wanted one."""
    return compare(normalize(wanted, live), wanted, base)


def merge_template(
    wanted: Mapping[str, Any], live: Mapping[str, Any]
) -> dict[str, Any]:
    """Return the TaskTemplate to write over a live one, so that tasks restart only if the meaning changes.

    Swarm compares templates literally: a different order of configs would restart every
    task. So this returns the live template if the meaning is the same, and an image
    without a digest keeps the digest of the live one.
    """
    forced = live.get("ForceUpdate", 0)
    if (
        not find_drift(defer_keepalive(wanted, live), live, "")
        and wanted.get("ForceUpdate", forced) == forced
    ):
        return copy.deepcopy(dict(live))
    merged = copy.deepcopy(dict(wanted))
    image = (live.get("ContainerSpec") or {}).get("Image")
    if is_pinned(merged["ContainerSpec"].get("Image"), image):
        merged["ContainerSpec"]["Image"] = image
    merged.setdefault("ForceUpdate", forced)
    return merged


def defer_keepalive(wanted: Any, live: Any) -> Any:
    """Return a wanted ServiceSpec or TaskTemplate without `KEEPALIVE` if the live one has no such sysctl.

    It is not worth a restart: a service gets it with the next change that restarts its tasks.
    """
    if not isinstance(wanted, Mapping) or not isinstance(live, Mapping):
        return wanted
    inner = {
        key: defer_keepalive(wanted[key], live.get(key))
        for key in ("TaskTemplate", "ContainerSpec")
        if key in wanted
    }
    present = live.get("Sysctls") or {}
    if wanted.get("Sysctls") and not KEEPALIVE.keys() & present.keys():
        inner["Sysctls"] = {
            key: value
            for key, value in wanted["Sysctls"].items()
            if KEEPALIVE.get(key) != value
        }
    return {**wanted, **inner}


def is_pinned(wanted: Any, live: Any) -> bool:
    """True if the live image is the wanted one with the digest that `docker stack deploy` adds."""
    return (
        isinstance(wanted, str)
        and isinstance(live, str)
        and "@" not in wanted
        and live.startswith(f"{wanted}@")
    )


def normalize(wanted: Any, live: Any, key: str = "") -> Any:
    """Return a live spec in the notation of the wanted one, so that the two differ only where their meaning does."""
    if key in _FREE_KEYS:
        return live if live or wanted else wanted
    if isinstance(live, Mapping) and (isinstance(wanted, Mapping) or wanted is None):
        return _normalize_map(wanted, live)
    if isinstance(live, list) and isinstance(wanted, list) and key in KEYED:
        identify = KEYED[key]
        items = {identify(item): item for item in live}
        common = [
            normalize(item, items.pop(identify(item)))
            for item in wanted
            if identify(item) in items
        ]
        return [*common, *items.values()]
    if isinstance(live, list) and isinstance(wanted, list) and len(live) == len(wanted):
        return [normalize(*pair) for pair in zip(wanted, live, strict=True)]
    if (
        _is_blank(live)
        and _is_blank(wanted)
        and (wanted is not None or _is_filled(key, live))
    ):
        return wanted
    return wanted if key == "Image" and is_pinned(wanted, live) else live


def _normalize_map(
    wanted: Mapping[str, Any] | None, live: Mapping[str, Any]
) -> dict[str, Any] | None:
    normalized: dict[str, Any] = {}
    known = wanted or {}
    for key in [*known, *(key for key in live if key not in known)]:
        if key not in known and key not in _IGNORED and _is_filled(key, live.get(key)):
            continue
        value = (
            known.get(key)
            if key in _IGNORED
            else normalize(known.get(key), live.get(key), key)
        )
        if value is not None:
            normalized[key] = value
    return None if wanted is None and not normalized else normalized


def _is_filled(key: str, value: Any) -> bool:
    """True if the engine adds the value by itself.

    It does not add 0 where the default is another number.
    """
    defaults = _FILLED.get(key, ())
    numeric = any(isinstance(default, int) for default in defaults)
    return value in defaults or (_is_blank(value) and not (value == 0 and numeric))


def _is_blank(value: Any) -> bool:
    return value in (None, {}, [], "", 0, False)
