"""Delete old, unused images from the private registry."""

import collections
import datetime
import re
from collections.abc import Sequence

from azure_swarm import operate
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.access import forwarding
from azure_swarm.operate.registry import entries, repositories, retention, uses
from azure_swarm.operate.stack import release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport import image_registry

_SHORT = len("sha256:") + 12


def run(stack: Stack, days: str, now: datetime.datetime | None = None) -> int:
    """Show the old images that none of the project's stacks needs, and delete them."""
    if now is None:
        now = datetime.datetime.now(datetime.UTC)
    if not re.fullmatch("[1-9][0-9]{0,3}", days):
        raise operate.OptionError("DAYS", "a number from 1 to 9999", days)
    limit = now - datetime.timedelta(days=int(days))

    export = stack.export
    login = state.find_push_login(export)
    if login is None:
        is_unfinished = state.list_ours(export, *state.REGISTRIES)
        if is_unfinished or not state.count_deployed(export):
            raise operate.ToolError(stack.explain_absence())
        raise operate.ToolError(
            f"Stack {stack.name} has no registry that azure-swarm manages, so there is "
            "nothing to clean."
        )
    server = login["serveraddress"]
    if state.list_ours(export, "ExistingRegistry"):
        raise operate.ToolError(
            f"Stack {stack.name} did not create the registry {server}, "
            "so it deletes nothing there."
        )

    used = uses.Uses()
    for name in stack.pulumi.list_stacks():
        other = stack if name == stack.name else stack.open_other(name)
        if other is stack or uses.may_pull(other.public.whole_export, server):
            for cluster in other.list_clusters():
                used.add(uses.list_running(cluster))
                used.add(uses.list_released(cluster, limit))
        else:
            other = other.public
        # Search the whole state: after a failed update, a service may run the image that
        # is in its outputs. The release record also lists images that are no longer needed.
        used.add(release_state.drop_history(other.whole_export))
        used.add(uses.list_settings(other, limit))

    with forwarding.forward_ports(stack):
        catalogue = image_registry.Repository(server, "its images", login)
        by_name = {}
        found = []
        for name in image_registry.repeat(catalogue.list_repositories):
            by_name[name] = image_registry.Repository(server, name, login)
            found += repositories.list_entries(by_name[name], used.digests)

        plan = retention.make_plan(found, used.list_needed(found), limit)
        _show_plan(plan)
        if not plan.deletions:
            has_doubts = plan.undated or plan.unattached
            start = "Otherwise, registry" if has_doubts else "Registry"
            print(
                f"{start} {server} has only images that are needed, "
                f"or newer than {limit:%Y-%m-%d}."
            )
            return 0

        doomed = [deletion.entry for deletion in plan.deletions]
        counted = _count_kinds(doomed)
        if not stack.cloud.confirm(f"Delete {counted}?"):
            return 1
        repositories.delete_entries(by_name, doomed)
        print(f"Deleted {counted}.")
        return 0


def _show_plan(plan: retention.Plan) -> None:
    rows = []
    for deletion in plan.deletions:
        entry = deletion.entry
        built = f"{deletion.built:%Y-%m-%d}" if deletion.built else ""
        owners = " ".join(owner[:_SHORT] for owner in sorted(deletion.owners))
        rows.append([entry.repository, entry.digest, entry.kind, built, owners])
    if rows:
        heads = ["repository", "digest", "kind", "built", "belongs to"]
        terminal.show(messages.make_table(heads, rows))

    if plan.undated:
        images = messages.count(plan.undated, "image")
        terminal.show(f"Keeping {images} whose build date is unknown.")
    if plan.unattached:
        artifacts = messages.count(plan.unattached, "artifact")
        terminal.show(
            f"Keeping {artifacts} not attached to an image in this registry, such as "
            "Helm charts."
        )


def _count_kinds(doomed: Sequence[entries.Entry]) -> str:
    """Summarize the registry entries by kind, as in '2 images, 1 signature'."""
    numbers = collections.Counter(entry.kind for entry in doomed)
    kinds = [kind for kind in entries.Kind if kind in numbers]
    return ", ".join(messages.count(numbers[kind], kind) for kind in kinds)
