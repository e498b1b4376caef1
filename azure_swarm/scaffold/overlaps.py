"""Asks whether a web service with files may overlap its old and its new task in a release."""

import copy

from azure_swarm import compose
from azure_swarm.components.swarm.services import update_order
from azure_swarm.engine_api import Service, disk, homes, overlap
from azure_swarm.scaffold import choices, override


def adapt(
    model: compose.StackSpec, ask: choices.Ask, adaptation: override.Adaptation
) -> None:
    """Add the answer for each such service, or else a suggestion."""
    for key in update_order.list_web_services(model):
        service = Service(model.services[key])
        if not service.is_single or service.update.get("Order") == "stop-first":
            continue
        # A deployment puts the volumes of a single task on the data disk.
        spec = copy.deepcopy(model.services[key])
        disk.follow(spec)
        if not overlap.needs_answer(spec):
            continue

        paths = ", ".join(home.target for home in homes.list_written_homes(spec))
        problem = (
            f"Service '{key}' is down during each of its updates, "
            f"because it writes to {paths}."
        )
        if update_order.has_health_check(model, key):
            _ask_for_consent(key, problem, ask, adaptation)
        else:
            adaptation.warnings.append(
                f"{problem} To prevent that, give it a health check, unless its image has one, and "
                f'the deploy label {overlap.LABEL}: "true", with which its old and its new '
                f"version use those files at the same time. {overlap.RISK}"
            )


def _ask_for_consent(
    key: str, problem: str, ask: choices.Ask, adaptation: override.Adaptation
) -> None:
    question = (
        f"{problem} To prevent that, may its old and its new version use those files at the "
        f"same time? {overlap.RISK}"
    )
    path = ("services", key, "deploy", "labels", overlap.LABEL)
    answer = choices.select(ask, question, ["yes", "no"], "no")
    if answer == "yes":
        reason = "A release starts the new task before it stops the old task. Both use the files."
        adaptation.entries.append(override.Entry(path, "true", reason))
    elif answer == "no":
        reason = "A release stops the old task first, so the service is down meanwhile."
        adaptation.entries.append(override.Entry(path, "false", reason))
    else:
        adaptation.entries.append(override.Entry(path, "true", is_active=False))
        adaptation.open_choices.append(
            f"{question} If it is safe, enable the label {overlap.LABEL}. "
            "You can also deploy without an answer."
        )
