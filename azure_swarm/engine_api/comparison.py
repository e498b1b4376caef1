"""Compares specs by their meaning to the engine.

Some lists have no order, and absent fields have defaults.
"""

import copy
import hashlib
import json
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from azure_swarm import values
from azure_swarm.engine_api import (
    automation,
    constraints,
    journal,
    platforms,
    routing,
    views,
)

_Changes = dict[str, values.Change]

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
    "ContainerSpec": {"Isolation": "default", "StopGracePeriod": views.STOP_GRACE},
}
"""The engine's defaults, by the field that holds them."""

# Objects that the engine adds even where the spec has none, by the field that holds
# them; "" is the spec itself.
_ADDED = {
    "TaskTemplate": ("RestartPolicy",),
    "": ("UpdateConfig", "RollbackConfig", "EndpointSpec"),
}
# A job's two defaults depend on each other, so `fill_defaults` does not add them.
_FILLED = {**DEFAULTS, "ReplicatedJob": {"MaxConcurrent": 1, "TotalCompletions": 1}}
# If a spec has the object around one of these but omits the field, it does not get the
# default.
_AMBIGUOUS = ("Delay", "Order", "FailureAction", "Monitor", "Parallelism")
# `docker service update --force` raises ForceUpdate to get new tasks; Platforms come
# with the image, from Docker's client or from the provider.
_IGNORED = ("ForceUpdate", "Platforms")
# Maps whose keys people choose: an entry with an empty value differs from no entry.
_FREE_KEYS = ("Labels", "Options", "Sysctls")

KEEPALIVE: Mapping[str, str] = {"net.ipv4.tcp_keepalive_time": "600"}
"""The sysctl that keeps idle connections to virtual addresses alive.

IPVS forgets them after 900 seconds.
"""

# These hold free text, and often passwords.
_FREE_TEXT = re.compile(r"(^|\.)(Env|Args|Command|Test|Labels|Options)\b")


def _get(item: Any, key: str) -> Any:
    return item.get(key) if isinstance(item, Mapping) else item


def _get_file_name(item: Any) -> str:
    # A config without a file is for the runtime, such as a credential spec.
    file = _get(item, "File") or {"Name": "runtime"}
    return str(_get(file, "Name"))


def _identify_port(item: Any) -> str:
    published = _get(item, "PublishedPort") or 0
    target = _get(item, "TargetPort")
    protocol = _get(item, "Protocol") or "tcp"
    return f"{published}:{target}/{protocol}"


KEYED: Mapping[str, Callable[[Any], str]] = {
    "Env": lambda item: str(item).split("=", 1)[0],
    "Mounts": lambda item: str(_get(item, "Target")),
    "Networks": lambda item: str(_get(item, "Target")),
    "Secrets": _get_file_name,
    "Configs": _get_file_name,
    "Ports": _identify_port,
    "Ulimits": lambda item: str(_get(item, "Name")),
    "Constraints": str,
    "CapabilityAdd": str,
    "CapabilityDrop": str,
    "Aliases": str,
    "Hosts": str,
    # Pulumi hands over the keys of a map in any order.
    "GenericResources": lambda item: json.dumps(item, sort_keys=True),
}
"""The lists whose order is irrelevant, and what identifies an item in each."""


def compare(old: Any, new: Any, path: str, key: str = "") -> _Changes:
    """Return the changes from one spec to another by path.

    `key` is the field that holds the two values. In an unordered list, a path has the
    index in the new list, or for a removed item the index in the old one.
    """
    changes: _Changes = {}
    if isinstance(old, Mapping) and isinstance(new, Mapping):
        for name in sorted(old.keys() | new.keys()):
            before = old.get(name)
            after = new.get(name)
            has_default = key not in _FREE_KEYS and name not in _AMBIGUOUS
            one_is_absent = (before is None) != (after is None)
            if has_default and one_is_absent:
                # The other side may only state the engine's default.
                stated = after if before is None else before
                default = _FILLED.get(key, {}).get(name)
                if default and stated == default:
                    continue
            changes |= compare(before, after, values.join_path(path, name), name)
        return changes

    unordered = isinstance(old, list) and isinstance(new, list) and key in KEYED
    if unordered and not values.contains_unknown(new):
        # Compare the items that have the same identity.
        identify = KEYED[key]
        old_items = {identify(item): item for item in old}
        new_identities = {identify(item) for item in new}
        for index, item in enumerate(new):
            before = old_items.get(identify(item))
            place = values.join_path(path, index)
            changes |= compare(before, item, place, key)
        for index, item in enumerate(old):
            if identify(item) in new_identities:
                continue
            place = values.join_path(path, index)
            if place in changes:
                # An item was added at the same index, and replaces the removed one.
                changes[place] = values.Change(values.ChangeKind.UPDATE)
            else:
                changes[place] = values.Change(values.ChangeKind.DELETE)
        return changes

    if is_empty(old) and is_empty(new):
        return {}
    before = None if is_empty(old) else old
    after = None if is_empty(new) else new
    return values.changed_paths(before, after, path)


def is_empty(value: Any) -> bool:
    """True if the engine reads a value as "not given".

    That holds for None and empty containers, but not for 0 and False.
    """
    return value is None or value == {} or value == []


def flatten(
    value: Any,
    path: str = "",
    key: str = "",
) -> Iterator[tuple[str, Any]]:
    """Yield the leaves of a spec by path.

    In unordered lists, the path has an item's identity in place of its index.
    """
    if isinstance(value, Mapping) and value:
        for name, item in value.items():
            item_path = f"{path}.{name}" if path else name
            yield from flatten(item, item_path, name)
    elif isinstance(value, list) and key in KEYED:
        identify = KEYED[key]
        for item in value:
            yield from flatten(item, f"{path}[{identify(item)}]")
    else:
        yield path, value


def read_given(spec: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values of a spec by their paths, without the empty ones."""
    return {path: value for path, value in flatten(spec) if not is_empty(value)}


def hide(path: str, value: Any) -> Any:
    """Return a value for people to read.

    Free text, such as a variable or a label, is reduced to a short hash.
    """
    if value is None or not _FREE_TEXT.search(path):
        return value
    digest = hashlib.sha256(repr(value).encode()).hexdigest()
    return f"#{digest[:8]}"


def fill_defaults(value: Any, key: str = "") -> Any:
    """Add the engine's defaults to a copy of a ServiceSpec, or of its field `key`."""
    if isinstance(value, list):
        return [fill_defaults(item, key) for item in value]
    if not isinstance(value, Mapping):
        return value

    filled = dict(DEFAULTS.get(key, {}))
    for name in _ADDED.get(key, ()):
        if name not in value:
            filled[name] = fill_defaults({}, name)
    for name, item in value.items():
        filled[name] = fill_defaults(item, name)
    return filled


def find_drift(wanted: Any, live: Any, key: str) -> _Changes:
    """Return, by path, where a live spec differs in meaning from the wanted one.

    `key` is the field that holds the two, or empty.
    """
    return compare(normalize(wanted, live, key), wanted, "", key)


def merge_template(
    wanted: Mapping[str, Any],
    live: Mapping[str, Any],
) -> dict[str, Any]:
    """Return the TaskTemplate to write over a live one.

    Tasks must restart only if the meaning changes. But swarm compares templates
    literally: a different order of configs would restart every task. So this returns
    the live template if the meaning is the same, and an image without a digest keeps
    the digest of the live one.
    """
    forced = live.get("ForceUpdate", 0)
    drift = find_drift(defer_defaults(wanted, live), live, "TaskTemplate")
    if not drift and wanted.get("ForceUpdate", forced) == forced:
        return copy.deepcopy(dict(live))

    merged = copy.deepcopy(dict(wanted))
    container = merged["ContainerSpec"]
    live_container = live.get("ContainerSpec") or {}
    live_image = live_container.get("Image")
    if is_pinned(container.get("Image"), live_image):
        container["Image"] = live_image
    merged.setdefault("ForceUpdate", forced)
    return merged


def defer_defaults(wanted: Any, live: Any) -> Any:
    """Return the wanted spec without `KEEPALIVE` and our log driver if the live one lacks them.

    Both are ServiceSpecs or TaskTemplates. Neither setting is worth a restart: a service
    gets them with the next change that restarts its tasks. Likewise, the label with its
    backend ports waits for the next update.
    """
    if not isinstance(wanted, Mapping) or not isinstance(live, Mapping):
        return wanted

    deferred = dict(wanted)
    for key in ("TaskTemplate", "ContainerSpec"):
        if key in wanted:
            deferred[key] = defer_defaults(wanted[key], live.get(key))

    if views.Service(wanted).backend_ports and not views.Service(live).backend_ports:
        deferred["Labels"] = dict(wanted["Labels"])
        del deferred["Labels"][routing.PORTS_LABEL]

    has_default = wanted.get("LogDriver") == journal.make_default_driver()
    if has_default and not live.get("LogDriver"):
        del deferred["LogDriver"]

    sysctls = wanted.get("Sysctls")
    present = live.get("Sysctls") or {}
    if sysctls and KEEPALIVE.keys().isdisjoint(present.keys()):
        deferred["Sysctls"] = {
            key: value for key, value in sysctls.items() if KEEPALIVE.get(key) != value
        }
    return deferred


def is_pinned(wanted: Any, live: Any) -> bool:
    """True if the live image is the wanted one plus a digest.

    `docker stack deploy` adds that digest.
    """
    return (
        isinstance(wanted, str)
        and isinstance(live, str)
        and "@" not in wanted
        and live.startswith(f"{wanted}@")
    )


def normalize(wanted: Any, live: Any, key: str = "") -> Any:
    """Return a live spec in the notation of the wanted one.

    The two then differ only where their meaning does.
    """
    if key in _FREE_KEYS:
        return live if live or wanted else wanted
    if isinstance(live, Mapping) and (isinstance(wanted, Mapping) or wanted is None):
        return _normalize_map(wanted, live, key)

    both_lists = isinstance(live, list) and isinstance(wanted, list)
    if both_lists and key in KEYED:
        # First the wanted items in their order, then those that only the live list has.
        identify = KEYED[key]
        remaining = {identify(item): item for item in live}
        common = []
        for item in wanted:
            identity = identify(item)
            if identity in remaining:
                common.append(normalize(item, remaining.pop(identity), key))
        return [*common, *remaining.values()]
    if both_lists and len(live) == len(wanted):
        return [normalize(*pair) for pair in zip(wanted, live, strict=True)]

    if _is_blank(live) and _is_blank(wanted):
        return wanted
    if key == "Image" and is_pinned(wanted, live):
        return wanted
    return live


def _normalize_map(
    wanted: Mapping[str, Any] | None,
    live: Mapping[str, Any],
    holder: str,
) -> dict[str, Any] | None:
    stated = wanted or {}
    only_live = [key for key in live if key not in stated]

    normalized: dict[str, Any] = {}
    for key in [*stated, *only_live]:
        wanted_value = stated.get(key)
        live_value = live.get(key)
        if key == "Constraints":
            live_value = _copy_exclusions(wanted_value, _drop_pin(live_value))
        if key in _IGNORED or (key == "Mode" and automation.is_scaled(stated, live)):
            value = wanted_value
        elif key not in stated and _is_filled(holder, key, live_value):
            continue
        elif None in (wanted_value, live_value) and _has_number(holder, key):
            value = live_value
        else:
            value = normalize(wanted_value, live_value, key)
        if value is not None:
            normalized[key] = value

    if wanted is None and not normalized:
        return None
    return normalized


def _drop_pin(live: list[str] | None) -> list[str] | None:
    """Return live constraints without the one that keeps a service with its data."""
    return live and [text for text in live if not constraints.is_pin(text)]


def _copy_exclusions(wanted: Any, live: Any) -> Any:
    """Return live constraints with the wanted ones for platforms in place of their own.

    Like the platforms, they are no reason for an update.
    """
    old = platforms.list_exclusions(live)
    new = platforms.list_exclusions(wanted) if isinstance(wanted, list) else []
    if old == new:
        return live
    kept = [text for text in live or () if text not in old]
    return [*kept, *new]


def _is_filled(holder: str, key: str, value: Any) -> bool:
    """True if the engine adds the value of a field by itself."""
    default = _FILLED.get(holder, {}).get(key)
    if default and value == default:
        return True
    return _is_blank(value) and not (value == 0 and _has_number(holder, key))


def _has_number(holder: str, key: str) -> bool:
    """True if a field's default is a number other than 0, so that 0 is a value."""
    default = _FILLED.get(holder, {}).get(key)
    # The engine stores a monitor of 0 as none.
    return isinstance(default, int) and default != 0 and key != "Monitor"


def _is_blank(value: Any) -> bool:
    return value in (None, {}, [], "", 0, False)
