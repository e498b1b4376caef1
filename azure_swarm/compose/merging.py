"""Merges entries of sections in long form: for several files, and for `extends`.

Mappings merge, lists are appended, and scalars override. `_RULES` has the exceptions of
each dialect by path, in which `*` is any name. The path "" has the rule for all values
that are not mappings.
"""

import posixpath
from collections.abc import Callable, Mapping
from typing import Any

from azure_swarm.compose import model, readers

Merge = Callable[[Any, Any], Any]
_Entry = dict[str, Any]
_KEYED = ("configs", "ports", "secrets", "volumes")


def merge_entry(
    section: str,
    base: _Entry,
    over: _Entry,
    dialect: model.Dialect,
) -> _Entry:
    """Return an entry of a section, such as a service, merged over an earlier one."""
    if dialect is model.Dialect.STACK and section == "services":
        # Docker sorts these lists and drops entries with the same key even if only the
        # earlier file has them.
        over = {key: [] for key in _KEYED if key in base} | over
    merged: _Entry = _merge(base, over, section, "", _RULES[dialect])
    return merged


def find_losses(base: _Entry, over: _Entry) -> dict[str, str]:
    """Return, by key, what `docker stack deploy` loses when it merges two services."""
    merged = merge_entry("services", base, over, model.Dialect.STACK)
    losses = {}
    for key in _KEYED:
        merge = _RULES[model.Dialect.STACK][f"services.{key}"]
        entries = base.get(key, [])
        if len(merge(entries, [])) < len(entries):
            losses[key] = (
                "loses entries: when a second file defines the service, "
                "Docker keeps only the last entry with each key"
            )

    later_options = over.get("logging", {}).get("options")
    if later_options and not merged["logging"].get("options"):
        losses["logging"] = (
            "loses options: Docker drops those of a later file "
            "if the earlier one has none"
        )
    return losses


def _merge(
    base: Any,
    over: Any,
    path: str,
    pattern: str,
    rules: Mapping[str, Merge],
) -> Any:
    """Merge two values. `pattern` is their path with `*` for the last key."""
    if base is None:
        return over
    if path in rules:
        return rules[path](base, over)
    if pattern and pattern in rules:
        return rules[pattern](base, over)
    if not (isinstance(base, dict) and isinstance(over, dict)):
        return rules[""](base, over)

    any_key = f"{path}.*"
    merged = dict(base)
    for key, value in over.items():
        earlier = base.get(key)
        merged[key] = _merge(earlier, value, f"{path}.{key}", any_key, rules)
    return merged


def _replace(base: Any, over: Any) -> Any:
    return over


def _replace_unless_empty(base: Any, over: Any) -> Any:
    return over or base


def _replace_or_append(base: Any, over: Any) -> Any:
    if isinstance(base, list) and isinstance(over, list):
        return base + over
    return over or base


def _replace_or_add(base: Any, over: Any) -> Any:
    """Add the entries of a list that are not there yet.

    Replace any other value, unless the later one is None.
    """
    if isinstance(base, list) and isinstance(over, list):
        return readers.drop_repeated(base + over)
    return base if over is None else over


def _by(identify: Callable[[_Entry], Any], ordered: bool = False) -> Merge:
    """Return a merge of lists: an entry replaces an earlier one of the same identity."""

    def merge(base: list[_Entry], over: list[_Entry]) -> list[_Entry]:
        entries = {identify(entry): entry for entry in (*base, *over)}
        if ordered:
            return [entries[key] for key in sorted(entries)]
        return list(entries.values())

    return merge


def _merge_logging(base: _Entry, over: _Entry) -> _Entry:
    """Merge the options of one driver. Another driver replaces them."""
    drivers = {logging["driver"] for logging in (base, over) if logging.get("driver")}
    if len(drivers) > 1:
        return over
    options = base.get("options", {}) | over.get("options", {})
    return base | over | {"options": options}


def _merge_logging_of_stack(base: _Entry, over: _Entry) -> _Entry:
    """Merge as Docker does: it loses later options if the earlier file has none."""
    merged = _merge_logging(base, over)
    if merged is not over and "options" not in base:
        del merged["options"]
    return merged


def _merge_attachment_of_stack(base: _Entry, over: _Entry | None) -> _Entry:
    """Take the aliases from the later file, and all else from the earlier one."""
    if over is None:
        return base
    merged = dict(base)
    merged.pop("aliases", None)
    if "aliases" in over:
        merged["aliases"] = over["aliases"]
    return merged


def _merge_dependency(base: _Entry, over: _Entry | None) -> _Entry:
    """Merge an entry of `depends_on`. A name alone stands for the defaults."""
    if over is None:
        over = {"condition": "service_started", "required": True}
    return base | over


def _merge_pools(base: list[_Entry], over: list[_Entry]) -> list[_Entry]:
    """Keep the later file's pools, each merged over the one with the same subnet."""
    known = {pool.get("subnet"): pool for pool in base}
    return [known.get(pool.get("subnet"), {}) | pool for pool in over]


def _identify_port(port: _Entry) -> tuple[Any, ...]:
    return (
        port.get("host_ip"),
        port.get("target"),
        port.get("published"),
        port.get("protocol", "tcp"),
    )


_RULES: dict[model.Dialect, dict[str, Merge]] = {
    model.Dialect.STACK: {
        "": _replace_or_append,
        "networks": _replace,
        "volumes": _replace,
        "secrets": _replace,
        "configs": _replace,
        "services.labels.*": _replace,
        "services.sysctls.*": _replace,
        "services.ulimits.*": _replace,
        "services.depends_on.*": _replace,
        "services.deploy.labels.*": _replace,
        "services.deploy.replicas": _replace,
        "services.deploy.update_config.parallelism": _replace,
        "services.deploy.rollback_config.parallelism": _replace,
        "services.deploy.restart_policy.max_attempts": _replace,
        "services.healthcheck.retries": _replace,
        "services.environment.*": _replace_unless_empty,
        "services.command": _replace_unless_empty,
        "services.entrypoint": _replace_unless_empty,
        "services.ports": _by(lambda port: port.get("published", 0), ordered=True),
        "services.volumes": _by(lambda volume: volume.get("target", ""), ordered=True),
        "services.secrets": _by(lambda secret: secret.get("source", ""), ordered=True),
        "services.configs": _by(lambda config: config.get("source", ""), ordered=True),
        "services.logging": _merge_logging_of_stack,
        "services.networks.*": _merge_attachment_of_stack,
    },
    model.Dialect.SPEC: {
        "": _replace_or_add,
        "services.environment.*": _replace,
        "services.labels.*": _replace,
        "services.sysctls.*": _replace,
        "services.deploy.labels.*": _replace,
        "services.build.args.*": _replace,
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
            lambda entry: entry.get("target") or f"/run/secrets/{entry.get('source')}"
        ),
        "services.configs": _by(
            lambda entry: entry.get("target") or f"/{entry.get('source')}"
        ),
        "services.logging": _merge_logging,
        "services.depends_on.*": _merge_dependency,
        "networks.ipam.config": _merge_pools,
    },
}
