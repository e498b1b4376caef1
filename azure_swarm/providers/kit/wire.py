"""Converts between plain values and Pulumi's `PropertyValue`, which no other module uses.

As of pulumi 3.272, unknown values arrive as one of seven UUID strings
(sdk/go/common/resource/plugin/rpc.go), never as `Computed`. Numbers are always floats.
"""

from collections.abc import Iterable, Mapping
from typing import Any, Final

import pulumi.provider.experimental.property_value as property_value

from azure_swarm.values import UNKNOWN, Secret

PropertyValue = property_value.PropertyValue

UNKNOWN_STRING: Final = "04da6b54-80e4-46f7-96ec-b56ff0331ba9"
_UNKNOWNS: Final = frozenset(
    {
        "1c4a061d-8072-4f0a-a4cb-0ff528b18fe7",
        "3eeb2bf0-c639-47a8-9e75-3b44932eb421",
        UNKNOWN_STRING,
        "6a19a0b0-7e62-4c92-b797-7f8e31da9cc2",
        "030794c1-ac77-496b-92df-f27374a8bd58",
        "e48ece36-62e2-4504-bad9-02848725956a",
        "dd056dcd-154b-4c76-9bd3-c8f88648b5ff",
    }
)
# The key under which the server adds the old inputs to a state, in a diff and an update.
OLD_INPUTS: Final = "__inputs"


def get_old_inputs(state: Mapping[str, Any]) -> dict[str, Any]:
    """Return the inputs that the server added to a state, as a plain dict."""
    if OLD_INPUTS not in state:
        return {}
    return to_plain_map(state[OLD_INPUTS].value)


def to_plain(value: Any) -> Any:
    """Return a `PropertyValue` as a plain value, secrets unwrapped."""
    inner = value.value
    if isinstance(inner, str):
        return UNKNOWN if inner in _UNKNOWNS else inner
    if isinstance(inner, float):
        return int(inner) if inner.is_integer() else inner
    if isinstance(inner, Mapping):
        return {key: to_plain(item) for key, item in inner.items()}
    if isinstance(inner, tuple):
        return [to_plain(item) for item in inner]
    if value.type is property_value.PropertyValueType.COMPUTED:
        return UNKNOWN
    return inner


def to_plain_map(values: Mapping[str, Any] | None) -> dict[str, Any]:
    """Return `PropertyValue`s as a plain dict, without nulls or the engine's `__` keys."""
    plain = {}
    for key, wired in (values or {}).items():
        if key.startswith("__"):
            continue
        value = to_plain(wired)
        if value is not None:
            plain[key] = value
    return plain


def to_inputs(values: Any, components: Mapping[str, object]) -> dict[str, Any]:
    """Convert a component's inputs to plain values, omitting null properties.

    Lists become tuples. Secret values are wrapped in `Secret`, item by item for a secret list or
    map. A resource reference becomes the matching entry of `components`, or its URN if there is no
    match.
    """

    def convert(value: Any, *, is_secret: bool) -> Any:
        inner = value.value
        is_secret = is_secret or value.is_secret
        if isinstance(inner, property_value.ResourceReference):
            return components.get(inner.urn, inner.urn)
        if isinstance(inner, tuple):
            return tuple(convert(item, is_secret=is_secret) for item in inner)
        if isinstance(inner, Mapping):
            return {
                key: convert(item, is_secret=is_secret)
                for key, item in inner.items()
                if item.value is not None
            }
        plain = to_plain(value)
        return Secret(plain) if is_secret and plain is not UNKNOWN else plain

    whole = PropertyValue(PropertyValue.unmarshal_map(values))
    return dict(convert(whole, is_secret=False))


def to_wire(value: Any) -> Any:
    """Return a plain value as a `PropertyValue`."""
    if value is UNKNOWN:
        return PropertyValue(UNKNOWN_STRING)
    if isinstance(value, Secret):
        return to_wire(value.value).with_secret(True)
    if value is None or isinstance(value, (bool, str)):
        return PropertyValue(value)
    if isinstance(value, (int, float)):
        return PropertyValue(float(value))
    if isinstance(value, Mapping):
        return PropertyValue({str(key): to_wire(item) for key, item in value.items()})
    return PropertyValue([to_wire(item) for item in value])


def to_wire_map(
    values: Mapping[str, Any],
    secret_keys: Iterable[str] = (),
) -> dict[str, Any]:
    """Convert a dict's values to `PropertyValue`s, marking the `secret_keys` as secret."""
    secrets = frozenset(secret_keys)
    wired = {}
    for key, value in values.items():
        if value is None:
            continue
        item = to_wire(value)
        wired[key] = item.with_secret(True) if key in secrets else item
    return wired
