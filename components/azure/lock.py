"""Locks against deletion: for single resources on Azure, and for the whole stack in Pulumi."""

from collections.abc import Sequence

import pulumi
import pulumi_azure_native.authorization as authorization

from azure_swarm.components.azure import resources

_NOTES = (
    "What this holds is nowhere else. azure-swarm: "
    "set lock to false and `up` before you delete it."
)


def create_lock(
    parent: pulumi.Resource,
    name: str,
    resource_id: pulumi.Input[str],
    after: Sequence[pulumi.Resource] = (),
) -> "authorization.ManagementLockByScope":
    """Lock a resource against deletion by any tool; it can still be changed.

    `after` lists parts of the resource, such as its diagnostic settings. Azure cannot
    delete them while the resource is locked, so the lock is deleted first.
    """
    return authorization.ManagementLockByScope(
        f"{name}-lock",
        lock_name=f"{name}-lock",
        scope=resource_id,
        level="CanNotDelete",
        notes=_NOTES,
        opts=resources.make_options(parent, depends_on=after),
    )


class StackLock(pulumi.ComponentResource):
    """Protects resources from `destroy`: those of a cluster, or of a whole stack.

    It depends on all of them, so Pulumi deletes it first. If Pulumi may not, it keeps
    all others, too. Without it, `pulumi destroy --skip-preview` would delete all
    resources that are not protected themselves, such as most hosts. Without `protect`
    it is still declared, since Pulumi could not delete a protected one.
    """

    def __init__(
        self,
        name: str,
        resources: pulumi.Input[Sequence[pulumi.Resource]],
        opts: pulumi.ResourceOptions | None = None,
        *,
        protect: bool,
    ) -> None:
        protected = bool(protect or (opts and opts.protect))
        own = pulumi.ResourceOptions(
            depends_on=pulumi.Output.from_input(resources) if protected else None,
            protect=protected,
        )
        # Without outputs: Pulumi cannot register any if a resource has failed.
        opts = pulumi.ResourceOptions.merge(opts, own)
        super().__init__("azure-swarm:components:StackLock", name, {}, opts)
