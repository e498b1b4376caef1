"""Logs a note that needs no action when it first applies, and not in every update.

Each application stores the hashes of the update's notes in its outputs, so all machines of a
team know them. A note that stops applying is forgotten.
"""

import hashlib

import pulumi

from azure_swarm import program_runs
from azure_swarm.components import last_update

OUTPUT = "shownNotes"
_APPLICATION = "azure-swarm:components:ComposeStack"


def report_once(text: str, resource: pulumi.Resource | None = None) -> None:
    """Log a note, unless the previous state shows that it already applied."""
    digest = hashlib.sha256(text.encode()).hexdigest()[:12]
    _get_hashes().add(digest)
    applications = last_update.list_states(_APPLICATION)
    if not any(digest in outputs.get(OUTPUT, ()) for outputs in applications):
        pulumi.info(text, resource)


def make_record(application: pulumi.Resource) -> pulumi.Output[list[str]]:
    """Return the value of `OUTPUT`, which also covers the components that are declared later."""
    hashes = _get_hashes()
    return application.urn.apply(lambda _urn: sorted(hashes))


@program_runs.once
def _get_hashes() -> set[str]:
    return set()
