"""Shows the running and the wanted images, before a promotion or a rollback."""

import dataclasses
import datetime
from collections.abc import Iterable, Mapping
from typing import Any

from azure_swarm.operate import messages

_SHOWN_DIGITS = 12


@dataclasses.dataclass(frozen=True)
class Plan:
    """The images that a stack is to run."""

    digests: Mapping[str, str]
    """The wanted digests by service."""
    times: Mapping[str, str]
    """When each image came to the stack that it is taken from, by service."""
    remark: str = ""

    def make_table(self, running: Mapping[str, str]) -> str:
        """Format each service's running and wanted image as a table, followed by any remark."""
        rows = []
        for service, digest in self.digests.items():
            now = running.get(service, "")
            age = _describe_age(self.times.get(service, ""))
            rows.append([service, _shorten(now), _shorten(digest), age])

        table = messages.make_table(["service", "now", "wanted", "age"], rows)
        return "\n".join(filter(None, [table, self.remark]))

    def make_report(
        self,
        running: Mapping[str, str],
        steps: Iterable[tuple[str, str]],
    ) -> dict[str, Any]:
        """Return the JSON report of the images and of the changes in a Pulumi preview."""
        images = {
            service: {
                "now": running.get(service),
                "wanted": digest,
                "since": self.times.get(service),
            }
            for service, digest in self.digests.items()
        }
        changes = [{"operation": verb, "resource": urn} for verb, urn in steps]
        return {"images": images, "remark": self.remark, "changes": changes}


def list_digests(images: Mapping[str, str]) -> dict[str, str]:
    """Map each service to its image's digest, or to the image reference if it has no digest."""
    return {name: image.rpartition("@")[2] for name, image in images.items()}


def _shorten(digest: str) -> str:
    if not digest.startswith("sha256:"):
        return digest or "-"
    return digest.partition(":")[2][:_SHOWN_DIGITS]


def _describe_age(time: str) -> str:
    """Return the time elapsed since an ISO 8601 timestamp, such as '3 days'."""
    if not time:
        return "-"
    age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(time)
    if age.days:
        return messages.count(age.days, "day")
    if hours := int(age.total_seconds() // 3600):
        return messages.count(hours, "hour")
    return messages.count(int(age.total_seconds() // 60), "minute")
