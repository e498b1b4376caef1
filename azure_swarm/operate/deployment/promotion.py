"""The images that `promote` and `rollback` want a stack to run.

Both write the digests of promoted images to the stack's settings, so that the next `up`
keeps them.
"""

import dataclasses
import datetime
import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from azure_swarm import pulumi_files
from azure_swarm.operate import env_settings, messages, settings_files
from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.operate.stacks import Stack

# The names of the two settings.
FROM = "imagesFrom"
DIGESTS = "imageDigests"

_SHOWN_DIGITS = 12


@dataclasses.dataclass(frozen=True)
class Plan:
    """The images that a stack is to run."""

    digests: Mapping[str, str]
    """The wanted digests by service."""
    times: Mapping[str, str]
    """When each image came to the stack that it is taken from, by service."""
    settings: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """Other settings to write with the digests."""
    remark: str = ""

    def make_table(self, running: Mapping[str, str]) -> str:
        """Return the running and the wanted images side by side, and the remark."""
        rows = []
        for service, digest in self.digests.items():
            now = running.get(service, "")
            age = _describe_age(self.times.get(service, ""))
            rows.append([service, _shorten(now), _shorten(digest), age])

        table = messages.make_table(["service", "now", "wanted", "age"], rows)
        return f"{table}\n{self.remark}." if self.remark else table

    def make_report(
        self,
        running: Mapping[str, str],
        steps: Iterable[Mapping[str, str]],
    ) -> dict[str, Any]:
        """Return the plan as JSON, with the changes among the steps of a preview."""
        images = {
            service: {
                "now": running.get(service),
                "wanted": digest,
                "since": self.times.get(service),
            }
            for service, digest in self.digests.items()
        }
        changes = [
            {"operation": step["op"], "resource": step["urn"]}
            for step in steps
            if step["op"] not in ("same", "read")
        ]
        return {"images": images, "remark": self.remark, "changes": changes}


def read_recorded(stack: Stack) -> dict[str, str]:
    """Return the digests in the settings of a stack, by service."""
    digests: dict[str, str] = settings_files.parse(stack.settings[DIGESTS])
    return digests


def write_settings(stack: Stack, plan: Plan) -> int:
    """Let Pulumi write all settings of a plan in one step, and return its exit code.

    Pulumi keeps comments, and what somebody has edited meanwhile.
    """
    settings: dict[str, Any] = {
        key: {"value": value} for key, value in plan.settings.items()
    }
    settings[DIGESTS] = {"value": json.dumps(plan.digests), "objectValue": plan.digests}
    return stack.run("config", "set-all", "--json", json.dumps(settings))


def read_updates(stack: Stack) -> Iterator[dict[str, Any]]:
    """Yield the updates of a stack with their settings, the newest first."""
    history = pulumi_cli.read_history(stack.pulumi)
    return (run for run in history if run["kind"] == "update")


def list_built(stack: Stack) -> list[str]:
    """List the services of a stack whose images are built, such as shop_web."""
    # Imported here because every command would wait for Pulumi's SDK.
    from azure_swarm.components.swarm import compose_stack, secret_values

    settings = stack.settings
    allow_outside = str(settings["composeAllowOutside"]).lower() == "true"
    variables = settings_files.parse(settings["variables"])
    environment = secret_values.make_environment(pulumi_files.decrypt(variables or {}))
    files = settings_files.list_applications(stack.name, stack.project.folder)
    stored = env_settings.read_if_set(stack)

    built = []
    for name, file in files.items():
        # Not converted, since the files of secrets need not be here.
        project = compose_stack.load_project(
            name,
            [file],
            environment,
            allow_outside=allow_outside,
            stored=stored,
        )
        for service, keys in sorted(project.services.items()):
            if "build" in keys:
                built.append(f"{name}_{service}")
    return built


def _shorten(digest: str) -> str:
    return digest.partition(":")[2][:_SHOWN_DIGITS] or "-"


def _describe_age(time: str) -> str:
    """Return the time since then, such as '3 days'."""
    if not time:
        return "-"
    age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(time)
    if age.days:
        return messages.count(age.days, "day")
    if hours := int(age.total_seconds() // 3600):
        return messages.count(hours, "hour")
    return messages.count(int(age.total_seconds() // 60), "minute")
