"""The provider settings that control how changes are applied to a swarm."""

import dataclasses
import enum
from collections.abc import Sequence

from azure_swarm.providers import kit
from azure_swarm.releases import requests


class ResolveImage(enum.StrEnum):
    """When the provider resolves a service's image tag to a digest."""

    ALWAYS = "always"
    """Resolve the tag on every `up`."""
    CHANGED = "changed"
    """Resolve the tag only when the service's image reference changes."""
    NEVER = "never"


@dataclasses.dataclass(frozen=True, kw_only=True)
class Options:
    """The provider settings that control how changes are applied to a swarm.

    `PROPERTIES` describes them. Resource types read them from `SwarmClient.options`.
    """

    max_unavailable: int = 4
    resolve_image: ResolveImage = ResolveImage.ALWAYS
    allow_data_loss: Sequence[str] = ()
    restore_failed_updates: bool = False


DEFAULTS = Options()
PROPERTIES = {
    "maxUnavailable": kit.Property(
        "integer",
        "The maximum number of workers that may drain or leave the swarm at the same time. "
        "Must be at least 1.",
        default=DEFAULTS.max_unavailable,
    ),
    "resolveImage": kit.Property(
        "string",
        "When to resolve a service's image tag to a digest: `always` (on every `up`, the "
        "default), `changed` (when the image reference changes) or `never`.",
        choices=list(ResolveImage),
    ),
    "allowDataLoss": kit.Property(
        "array",
        "The volumes (by name) and bind mounts (by host path) whose data services are allowed "
        "to lose in an update. Empty by default.",
    ),
    "restoreFailedUpdates": kit.Property(
        "boolean",
        "Whether to roll a service back to its previous version when its update fails. Does "
        "not apply if its `FailureAction` is `pause` or `continue`. Defaults to false.",
    ),
}


def read(config: kit.Plain) -> Options:
    """Return the options in a provider's configuration."""
    return Options(
        max_unavailable=int(config.get("maxUnavailable", DEFAULTS.max_unavailable)),
        resolve_image=_choose_resolution(config),
        allow_data_loss=config.get("allowDataLoss", DEFAULTS.allow_data_loss),
        restore_failed_updates=config.get("restoreFailedUpdates") is True,
    )


def _choose_resolution(config: kit.Plain) -> ResolveImage:
    """Return the setting `resolveImage`, unless an option of this `up` overrides it."""
    setting = ResolveImage(config.get("resolveImage", DEFAULTS.resolve_image))
    request = requests.read()
    if request.pull:
        return ResolveImage.ALWAYS
    if request.keep_images and setting is ResolveImage.ALWAYS:
        return ResolveImage.CHANGED
    return setting
