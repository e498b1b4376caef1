"""Merges entries of sections in long form: those of several files, and services that extend others.

Mappings merge, lists are appended, and scalars override. The tables have the exceptions
of each dialect by path; `*` is any name.
"""

import posixpath
from collections.abc import Callable, Mapping
from typing import Any

from azure_swarm.compose import model, readers

Merge = Callable[[Any, Any], Any]
_KEYED = ("configs", "ports", "secrets", "volumes")


def merge_entry(
    section: str, base: dict[str, Any], over: dict[str, Any], dialect: model.Dialect
) -> dict[str, Any]:
    """Return an entry of a section, such as a service, merged over an earlier one."""
    if dialect is model.Dialect.STACK and section == "services":
        # Docker sorts these lists and drops entries with the same key even if only the
        # earlier file has them.
        over = {key: [] for key in _KEYED if key in base} | over
    merged: dict[str, Any] = _merge(base, over, section, "", _RULES[dialect])
    return merged


def find_losses(base: dict[str, Any], over: dict[str, Any]) -> dict[str, str]:
    """Find the keys in which `docker stack deploy` loses something when it merges two services, with what it loses."""
    merged = merge_entry("services", base, over, model.Dialect.STACK)
    losses = {
        key: (
            "loses entries: Docker keeps the last of those with the same key if a "
            "second file has the service"
        )
        for key in _KEYED
        if len(_RULES[model.Dialect.STACK][f"services.{key}"](base.get(key, []), []))
        < len(base.get(key, []))
    }
    if over.get("logging", {}).get("options") and not merged["logging"].get("options"):
        losses["logging"] = (
            "loses options: Docker drops those of a later file if the earlier one has none"
        )
    return losses


def _merge(
    base: Any, over: Any, path: str, pattern: str, rules: Mapping[str, Merge]
) -> Any:
    """Merge two values. `pattern` is their path with `*` for the last key."""
    rule = rules.get(path) or (rules.get(pattern) if pattern else None)
    if base is None:
        return over
    if rule is not None:
        return rule(base, over)
    if isinstance(base, dict) and isinstance(over, dict):
        entries = (
            (key, _merge(base.get(key), value, f"{path}.{key}", f"{path}.*", rules))
            for key, value in over.items()
        )
        return base | dict(entries)
    return rules[""](base, over)


def _replace(base: Any, over: Any) -> Any:
    return over


def _replace_unless_empty(base: Any, over: Any) -> Any:
    return over or base


def _replace_or_append(base: Any, over: Any) -> Any:
    return (
        base + over
        if isinstance(base, list) and isinstance(over, list)
        else over or base
    )


def _replace_or_add(base: Any, over: Any) -> Any:
    """Add the entries of a list that are not there yet.

    Replace anything else, unless by nothing.
    """
    if isinstance(base, list) and isinstance(over, list):
        return readers.drop_repeated(base + over)
    return base if over is None else over


def _by(identify: Callable[[dict[str, Any]], Any], ordered: bool = False) -> Merge:
    """Return the merge of lists in which a later entry takes the place of an earlier one with the same identity."""

    def merge(
        base: list[dict[str, Any]], over: list[dict[str, Any]]
    ) -> list[dict[str, Any]]:
        entries = {identify(entry): entry for entry in (*base, *over)}
        return [entries[key] for key in (sorted(entries) if ordered else entries)]

    return merge


def _merge_logging(base: dict[str, Any], over: dict[str, Any]) -> dict[str, Any]:
    """Merge the options of one driver. Another driver replaces them."""
    drivers = {logging["driver"] for logging in (base, over) if logging.get("driver")}
    options = {"options": base.get("options", {}) | over.get("options", {})}
    return over if len(drivers) > 1 else base | over | options


def _merge_logging_of_stack(
    base: dict[str, Any], over: dict[str, Any]
) -> dict[str, Any]:
    """Merge as Docker does, which loses the options of a later file if the earlier one has none."""
    merged = _merge_logging(base, over)
    return (
        merged
        if merged is over or "options" in base
        else {key: merged[key] for key in merged if key != "options"}
    )


def _merge_attachment_of_stack(
    base: dict[str, Any], over: dict[str, Any] | None
) -> dict[str, Any]:
    kept = {key: value for key, value in base.items() if key != "aliases"}
    return (
        base
        if over is None
        else kept | {key: value for key, value in over.items() if key == "aliases"}
    )


def _merge_dependency(
    base: dict[str, Any], over: dict[str, Any] | None
) -> dict[str, Any]:
    return base | (
        {"condition": "service_started", "required": True} if over is None else over
    )


def _merge_pools(
    base: list[dict[str, Any]], over: list[dict[str, Any]]
) -> list[dict[str, Any]]:
    known = {pool.get("subnet"): pool for pool in base}
    return [known.get(pool.get("subnet"), {}) | pool for pool in over]


def _identify_port(port: dict[str, Any]) -> tuple[Any, ...]:
    return (
        port.get("host_ip"),
        port.get("target"),
        port.get("published"),
        port.get("protocol", "tcp"),
    )


_ALWAYS_REPLACED = ("environment.*", "labels.*", "sysctls.*", "deploy.labels.*")
_RULES: dict[model.Dialect, dict[str, Merge]] = {
    model.Dialect.STACK: {
        "": _replace_or_append,
        **dict.fromkeys(("networks", "volumes", "secrets", "configs"), _replace),
        **{
            f"services.{key}": _replace
            for key in (*_ALWAYS_REPLACED, "ulimits.*", "depends_on.*")
        },
        **{
            f"services.{key}": _replace
            for key in (
                "deploy.replicas",
                "deploy.update_config.parallelism",
                "deploy.rollback_config.parallelism",
                "deploy.restart_policy.max_attempts",
                "healthcheck.retries",
            )
        },
        "services.environment.*": _replace_unless_empty,
        "services.command": _replace_unless_empty,
        "services.entrypoint": _replace_unless_empty,
        "services.ports": _by(lambda port: port.get("published", 0), ordered=True),
        "services.volumes": _by(lambda volume: volume.get("target", ""), ordered=True),
        "services.secrets": _by(
            lambda reference: reference.get("source", ""), ordered=True
        ),
        "services.configs": _by(
            lambda reference: reference.get("source", ""), ordered=True
        ),
        "services.logging": _merge_logging_of_stack,
        "services.networks.*": _merge_attachment_of_stack,
    },
    model.Dialect.SPEC: {
        "": _replace_or_add,
        **{f"services.{key}": _replace for key in (*_ALWAYS_REPLACED, "build.args.*")},
        "services.command": _replace,
        "services.entrypoint": _replace,
        "services.healthcheck.test": _replace,
        "services.ports": _by(_identify_port),
        "services.volumes": _by(
            lambda volume: posixpath.normpath(volume.get("target", ""))
        ),
        "services.tmpfs": _by(lambda volume: volume["target"]),
        "services.env_file": _by(lambda file: file["path"]),
        "services.secrets": _by(
            lambda reference: (
                reference.get("target") or f"/run/secrets/{reference.get('source')}"
            )
        ),
        "services.configs": _by(
            lambda reference: reference.get("target") or f"/{reference.get('source')}"
        ),
        "services.logging": _merge_logging,
        "services.depends_on.*": _merge_dependency,
        "networks.ipam.config": _merge_pools,
    },
}
