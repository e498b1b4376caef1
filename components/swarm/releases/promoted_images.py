"""Combines a recorded promotion with the settings `imagesFrom` and `imageDigests`."""

import dataclasses
from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm import wording
from azure_swarm.components import stack_hints
from azure_swarm.components.registry import copied_image, stack_images
from azure_swarm.releases import record, updates


def apply_settings(
    update: updates.Update,
    source: copied_image.ImageSource | None,
    digests: Mapping[str, str],
) -> updates.Update:
    """Return an update that knows of both settings. Another `imagesFrom` ends the promotion."""
    stored = update.record
    promoted = stored.promotion and stack_images.make_title(stored.promotion.stack)
    if source and source.name != promoted:
        stored = dataclasses.replace(stored, promotion=None)
    return dataclasses.replace(
        update, record=stored, copies_images=bool(source or digests)
    )


def choose(
    update: updates.Update,
    source: copied_image.ImageSource | None,
    digests: Mapping[str, str],
) -> tuple[copied_image.ImageSource | None, Mapping[str, str]]:
    """Choose the source stack and the digests of the images to deploy instead of building.

    The last `promote` overrides the settings `imagesFrom` and `imageDigests`, until the user
    edits those settings.
    """
    promotion = update.record.promotion
    if promotion is None:
        return source, digests

    chosen = dict(promotion.digests)
    for service, digest in digests.items():
        if digest not in promotion.superseded or service not in chosen:
            chosen[service] = digest
        elif digest != chosen[service]:
            pulumi.warn(
                f"{wording.spell('imageDigests')}.{service} is ignored, "
                f"because release {promotion.release} "
                f"of stack {promotion.stack} was promoted later. "
                f"Remove {wording.spell('the setting')}."
            )

    if not update.request.promotion and not promotion.is_complete:
        commands = stack_hints.make()
        pulumi.warn(
            "The last promotion or 'up --build' did not finish, so services keep their "
            "running images. To deploy a complete release, run "
            f"'{update.record.suggest_deployment(commands, promotion.release)}'."
        )
    if update.request.pull and promotion.pulled:
        pulumi.warn(
            f"The promoted images of {', '.join(sorted(promotion.pulled))} are not updated. "
            f"Update them in stack {promotion.stack}, and promote that release."
        )
    if chosen != promotion.digests and not promotion.is_detached:
        # A pinned image may be only in the other stack's registry.
        source = source or stack_images.read_images(promotion.stack)
    return _open_source(promotion, update.request.source_outputs, source), chosen


def _open_source(
    promotion: record.Promotion,
    outputs: Mapping[str, Any],
    configured: copied_image.ImageSource | None,
) -> copied_image.ImageSource:
    """Return where to copy images from. After `promote`, this stack has its own copies."""
    if configured:
        both = pulumi.Output.all(configured.images, outputs.get("images", {}))
        images = both.apply(lambda known: known[0] | known[1])
        return dataclasses.replace(configured, images=images)
    return stack_images.use_outputs(stack_images.make_title(promotion.stack), outputs)
