"""Where two projects differ in meaning: irrelevant order and the engine's defaults are no difference."""

import dataclasses
import hashlib
from collections.abc import Iterator
from typing import Any

from azure_swarm.compose import conversion, service_specs
from azure_swarm.engine_api import comparison

_SECTIONS = ("services", "networks", "configs", "secrets", "volumes")


@dataclasses.dataclass(frozen=True)
class Difference:
    """One path that differs.

    A side that lacks it has None; data shows as its hash, or not at all if it is
    secret.
    """

    path: str
    old: Any
    new: Any

    def __str__(self) -> str:
        return f"{self.path}: {_show(self.old)} -> {_show(self.new)}"

    def masked(self) -> "Difference":
        """Return the difference without its secrets."""
        old, new = (
            _show(side) if isinstance(side, _Hidden) else side
            for side in (self.old, self.new)
        )
        return Difference(self.path, old, new)


class _Hidden(str):
    """A value that is compared but never shown."""


def compare(old: conversion.StackSpec, new: conversion.StackSpec) -> list[Difference]:
    """List the differences between two projects by path.

    An object that only one of them has is one difference.
    """
    differences = [
        difference
        for section in _SECTIONS
        for difference in _compare_section(section, old, new)
    ]
    return sorted(differences, key=lambda difference: difference.path)


def _compare_section(
    section: str, old: conversion.StackSpec, new: conversion.StackSpec
) -> Iterator[Difference]:
    before = getattr(old, section)
    after = getattr(new, section)
    for name in {**before, **after}:
        path = f"{section}.{name}"
        if name not in after:
            yield Difference(path, "declared", None)
        elif name not in before:
            yield Difference(path, None, "declared")
        else:
            old_spec, new_spec = (
                _flatten(section, path, specs[name]) for specs in (before, after)
            )
            for key in {**old_spec, **new_spec}:
                if old_spec.get(key) != new_spec.get(key):
                    yield Difference(key, old_spec.get(key), new_spec.get(key))


def _flatten(section: str, path: str, spec: dict[str, Any]) -> dict[str, Any]:
    """Return the values of a spec by path, ready to be compared and shown."""
    if section == "services":
        # The label only repeats the image as the file has it.
        labels = {
            key: value
            for key, value in spec["Labels"].items()
            if key != service_specs.IMAGE_LABEL
        }
        spec = comparison.fill_defaults({**spec, "Labels": labels})
    if "Data" in spec:
        digest = hashlib.sha256(spec["Data"].encode()).hexdigest()[:10]
        spec = {
            **spec,
            "Data": _Hidden(digest) if section == "secrets" else f"sha256:{digest}",
        }
    leaves = dict(comparison.flatten(spec, path))
    modes = {
        key: "chosen"
        for key in leaves
        if key.startswith(f"{path}.Mode.") and leaves[key] == {}
    }
    return {
        key: value for key, value in leaves.items() if not comparison.is_empty(value)
    } | modes


def _show(value: Any) -> str:
    if value is None:
        return "(absent)"
    return "(hidden)" if isinstance(value, _Hidden) else str(value)
