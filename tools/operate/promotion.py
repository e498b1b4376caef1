"""Brings images from one stack to another, and back to what ran before.

Both write the digests to the stack's settings, so that Pulumi's history of the stack
has them for each update.
"""

import dataclasses
import datetime
import json
import os
import pathlib
import tempfile
from collections.abc import Iterator, Mapping
from typing import Any

import tools
from sandbox import home
from tools import settings_files
from tools.operate import commands, messages
from tools.operate.stack import pulumi_cli, state

__all__ = ["promote", "rollback"]

_FROM = "imagesFrom"
_DIGESTS = "imageDigests"
_DIGITS = 12


@dataclasses.dataclass(frozen=True)
class _Plan:
    """The wanted digests by service, when each came to where it is from, other settings, and a remark."""

    digests: Mapping[str, str]
    times: Mapping[str, str]
    settings: Mapping[str, str] = dataclasses.field(default_factory=dict)
    remark: str = ""


def promote(
    pulumi: pulumi_cli.Pulumi,
    cloud: commands.Cloud,
    source: pulumi_cli.Pulumi,
    as_json: bool,
) -> int:
    """Run the images that another stack runs, after a look at what changes."""
    settings = _read_settings(pulumi.stack)
    if settings[_FROM] not in ("", source.stack) or source.stack == pulumi.stack:
        expected = settings[_FROM] or f"another stack than {pulumi.stack}"
        raise tools.ToolError(
            f"Pulumi.{pulumi.stack}.yaml: images come from {expected}; got FROM={source.stack}."
        )
    outputs = source.read("stack", "output", "--json")
    export = source.read("stack", "export")
    if not outputs:
        raise tools.ToolError(state.explain_absence(source.stack, outputs, export))
    images = _list_digests(outputs)
    built = _list_built(pulumi.stack)
    if missing := [service for service in built if service not in images]:
        raise tools.ToolError(
            f"Stack {source.stack} runs no image of {', '.join(missing)}: "
            f"'make up STACK={source.stack}' comes first."
        )
    has_failed = (
        next((update["result"] for update in _read_updates(source)), "") == "failed"
    )
    remark = (
        f"The last 'up' of stack {source.stack} failed, "
        "so these are the images of the one before"
    )
    plan = _Plan(
        {service: images[service] for service in built},
        _list_times(export),
        {_FROM: source.stack},
        remark if has_failed else "",
    )
    return _apply(pulumi, cloud, plan, as_json)


def rollback(pulumi: pulumi_cli.Pulumi, cloud: commands.Cloud, as_json: bool) -> int:
    """Run the images that ran before the present ones, after a look at what changes."""
    updates = [
        update for update in _read_updates(pulumi) if update["result"] == "succeeded"
    ]
    present = _parse(_read_settings(pulumi.stack)[_DIGESTS])
    earlier = _find_earlier(updates, present)
    if earlier is None:
        raise tools.ToolError(
            f"Stack {pulumi.stack} has run no earlier images that 'make promote' has recorded."
        )
    # Services may have come and gone since.
    digests = {**present, **_read_digests(earlier)}
    built = _list_built(pulumi.stack)
    digests = {
        service: digest for service, digest in digests.items() if service in built
    }
    volumes = _list_volumes(pulumi.read("stack", "export"), digests)
    changed = _list_changed(earlier, updates[0])
    data = [f"the data in {' and '.join(volumes)}"] if volumes else []
    remark = (
        f"Only images go back: {', '.join([*data, 'secrets', 'compose files'])} and "
        "settings stay as they are"
    )
    if changed:
        remark += f". Settings that have changed since then: {', '.join(changed)}"
    return _apply(
        pulumi,
        cloud,
        _Plan(digests, dict.fromkeys(digests, earlier["endTime"]), remark=remark),
        as_json,
    )


def _apply(
    pulumi: pulumi_cli.Pulumi, cloud: commands.Cloud, plan: _Plan, as_json: bool
) -> int:
    """Show the plan and deploy it. As JSON, only show it."""
    now = _list_digests(pulumi.read("stack", "output", "--json") or {})
    recorded = _parse(_read_settings(pulumi.stack)[_DIGESTS])
    if now == recorded == plan.digests and not as_json:
        print(f"Stack {pulumi.stack} runs these images already.")
        return 0
    if code := commands.select_stack(pulumi, cloud):
        return code
    # The stack's own file changes only once somebody has agreed.
    with tempfile.TemporaryDirectory() as folder:
        file = _find_settings(pulumi.stack, cloud)
        copy = pathlib.Path(folder, file.name)
        copy.write_text(
            settings_files.replace(
                file, {**plan.settings, _DIGESTS: dict(plan.digests)}
            ),
            encoding="utf-8",
        )
        if as_json:
            print(
                json.dumps(
                    {**_make_report(plan, now), "changes": _list_changes(pulumi, copy)},
                    indent=2,
                )
            )
            return 0
        print(_make_table(plan, now), flush=True)
        if code := pulumi.run("preview", "--config-file", str(copy)):
            return code
    if cloud is commands.Cloud.AZURE and not messages.confirm(
        f"Change stack {pulumi.stack}?"
    ):
        return 1
    return _write_settings(pulumi, plan) or commands.up(pulumi, cloud, ask=False)


def _find_settings(stack: str, cloud: commands.Cloud) -> pathlib.Path:
    """Return the file that Pulumi reads. The sandbox has copies, with what decrypts its secrets."""
    name = f"Pulumi.{stack}.yaml"
    mirrored = home.find_home(os.environ, settings_files.ROOT).folder / "project" / name
    return (
        mirrored
        if cloud is commands.Cloud.SANDBOX and mirrored.exists()
        else settings_files.ROOT / name
    )


def _read_updates(pulumi: pulumi_cli.Pulumi) -> Iterator[dict[str, Any]]:
    """Yield the updates of a stack with their settings, the last one first."""
    return (run for run in pulumi_cli.read_history(pulumi) if run["kind"] == "update")


def _read_settings(stack: str) -> dict[str, Any]:
    return settings_files.read_all(stack, settings_files.ROOT)


def _write_settings(pulumi: pulumi_cli.Pulumi, plan: _Plan) -> int:
    """Let Pulumi write all settings in one step, which keeps comments and what somebody has edited meanwhile."""
    texts = {key: {"value": value} for key, value in plan.settings.items()}
    digests = {"value": json.dumps(plan.digests), "objectValue": plan.digests}
    return pulumi.run(
        "config", "set-all", "--json", json.dumps({**texts, _DIGESTS: digests})
    )


def _make_report(plan: _Plan, now: Mapping[str, str]) -> dict[str, Any]:
    images = {
        service: {
            "now": now.get(service),
            "wanted": digest,
            "since": plan.times.get(service),
        }
        for service, digest in plan.digests.items()
    }
    return {"images": images, "remark": plan.remark}


def _make_table(plan: _Plan, now: Mapping[str, str]) -> str:
    rows = [
        [
            service,
            _shorten(now.get(service, "")),
            _shorten(digest),
            _make_age(plan.times.get(service, "")),
        ]
        for service, digest in plan.digests.items()
    ]
    table = messages.make_table(["service", "now", "wanted", "age"], rows)
    return f"{table}\n{plan.remark}." if plan.remark else table


def _list_changes(
    pulumi: pulumi_cli.Pulumi, settings: pathlib.Path
) -> list[dict[str, str]]:
    steps = pulumi.read("preview", "--json", "--config-file", str(settings))["steps"]
    return [
        {"operation": step["op"], "resource": step["urn"]}
        for step in steps
        if step["op"] not in ("same", "read")
    ]


def _list_digests(outputs: Mapping[str, Any]) -> dict[str, str]:
    return {
        service: image.partition("@")[2]
        for service, image in outputs.get("images", {}).items()
    }


def _list_built(stack: str) -> list[str]:
    """List the services of a stack whose images are built, such as shop_web."""
    from azure_swarm.components.swarm import compose_stack

    outside = str(_read_settings(stack)["composeAllowOutside"]).lower() == "true"
    models = {
        name: compose_stack.read_compose_files(
            name, [file], allow_outside=outside
        ).model
        for name, file in settings_files.list_applications(
            stack, settings_files.ROOT
        ).items()
    }
    return [
        f"{name}_{service}"
        for name, model in models.items()
        for service in model.builds
    ]


def _list_times(export: Mapping[str, Any]) -> dict[str, str]:
    """Return when each image came to the registry of a stack, by service."""
    resources = export["deployment"].get("resources") or []
    named = {
        resource["urn"].rpartition("::")[2]: resource.get("modified", "")
        for resource in resources
    }
    return {
        name.rpartition("-")[0]: time
        for name, time in named.items()
        if name.endswith(("-push", "-copy"))
    }


def _read_digests(update: Mapping[str, Any]) -> dict[str, str]:
    """Return the digests in the settings of an update."""
    return _parse(
        update["config"]
        .get(f"{settings_files.PROJECT}:{_DIGESTS}", {})
        .get("value", "{}")
    )


def _parse(value: Any) -> dict[str, str]:
    """Return a setting that is a map, or the text of one."""
    found: dict[str, str] = json.loads(value) if isinstance(value, str) else value
    return found


def _find_earlier(
    updates: list[dict[str, Any]], present: Mapping[str, str]
) -> dict[str, Any] | None:
    """Return the update before the first one with the present digests.

    So a second rollback goes back further.
    """
    runs = [update for update in reversed(updates) if _read_digests(update)]
    first = next(
        (
            index
            for index, update in enumerate(runs)
            if _read_digests(update) == present
        ),
        len(runs),
    )
    return runs[first - 1] if first else None


def _list_changed(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[str]:
    """List the other settings that differ between two updates."""
    keys = sorted(
        {*before["config"], *after["config"]} - {f"{settings_files.PROJECT}:{_DIGESTS}"}
    )
    differing = [
        key for key in keys if before["config"].get(key) != after["config"].get(key)
    ]
    return [key.removeprefix(f"{settings_files.PROJECT}:") for key in differing]


def _list_volumes(export: Mapping[str, Any], services: Mapping[str, str]) -> list[str]:
    """List the volumes of services by name."""
    specs = [
        spec
        for name, spec in state.read_swarm(export).services.items()
        if name in services
    ]
    mounts = [
        mount
        for spec in specs
        for mount in spec["TaskTemplate"]["ContainerSpec"].get("Mounts") or ()
    ]
    return sorted(
        {
            mount["Source"]
            for mount in mounts
            if mount["Type"] == "volume" and mount.get("Source")
        }
    )


def _shorten(digest: str) -> str:
    return digest.partition(":")[2][:_DIGITS] or "-"


def _make_age(time: str) -> str:
    """Return the time since then, such as '3 days'."""
    if not time:
        return "-"
    age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(time)
    hours = int(age.total_seconds() // 3600)
    minutes = int(age.total_seconds() // 60)
    return messages.count(
        *(
            (age.days, "day")
            if age.days
            else (hours, "hour")
            if hours
            else (minutes, "minute")
        )
    )
