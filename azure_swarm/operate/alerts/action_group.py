"""Sends a test notification through an Azure Monitor action group."""

import http
import urllib.parse
from collections.abc import Mapping
from typing import Any

from azure_swarm import operate, recipients
from azure_swarm.arm import catalogue
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager

API_VERSION = "2023-01-01"
_ALERTS = ("OutageAlerts", "BackupAlert")
# The first is in Azure's API reference, and the second is what its users report.
_DELIVERED = ("Completed", "Succeeded")


def find_group(stack: Stack) -> Mapping[str, Any] | None:
    """Return the Pulumi state entry of an action group that alerts the recipients in `notify`.

    A stack may have several such groups, but all of them have the same recipients.
    """
    parents = [item["urn"] for item in state.list_ours(stack.export, *_ALERTS)]
    groups = state.list_current(stack.export, catalogue.ACTION_GROUP)
    return next((group for group in groups if group.get("parent") in parents), None)


def make_test(inputs: Mapping[str, Any]) -> kit.Plain:
    """Return the request body that tests the receivers in an action group's inputs."""
    return {
        "alertType": "metricstaticthreshold",
        "webhookReceivers": inputs.get("webhookReceivers") or [],
        "emailReceivers": inputs.get("emailReceivers") or [],
    }


def send_test(stack: Stack, group: Mapping[str, Any]) -> str:
    """Have Azure send a sample alert to the group's recipients, and describe the success.

    Raise a `ToolError` unless Azure confirms the delivery. No message contains the webhook URL.
    """
    body = make_test(state.reveal(group["inputs"]))
    webhooks = body["webhookReceivers"]
    if not webhooks and not body["emailReceivers"]:
        raise operate.ToolError(recipients.explain_azure_gap(stack.hints))

    azure = stack.cloud.make_manager()
    path = f"{group['id']}/createNotifications"
    request = azure.send("POST", path, body, version=API_VERSION)
    try:
        failure = _find_failure(operate.run(request))
    except resource_manager.RequestRefused as error:
        failure = f"The test was refused. {error}"
        if error.status == http.HTTPStatus.FORBIDDEN:
            failure += " Azure's role Monitoring Contributor allows this test."
    if failure:
        for webhook in webhooks:
            failure = _hide_url(failure, webhook["serviceUri"])
        raise operate.ToolError(failure)

    results = []
    if webhooks:
        noun = "webhooks" if webhooks[1:] else "webhook"
        results.append(f"The {noun} accepted the test alert.")
    if body["emailReceivers"]:
        results.append(
            "The test e-mail was sent; check that it arrives. Azure may withhold real alerts "
            "until the address is confirmed with the passcode from Azure's first e-mail."
        )
    return " ".join(results)


def _find_failure(result: kit.Plain) -> str | None:
    """Return why the result of a test does not confirm the delivery, or None if it does."""
    details = result.get("actionDetails")
    if not details:
        return "Azure did not report whether the test alert was delivered."
    for detail in details:
        if detail.get("Status") not in _DELIVERED:
            reason = detail.get("Detail") or f"Its status is {detail.get('Status')}."
            return (
                "The test alert was not delivered to the receiver in the setting "
                f"notify: {reason}"
            )
    return None


def _hide_url(text: str, url: str) -> str:
    """Hide a URL in a text, also where the text quotes only its path or query."""
    parts = urllib.parse.urlsplit(url)
    for secret in (url, parts.path.strip("/"), parts.query, parts.password):
        if secret:
            text = text.replace(secret, "[secret]")
    return text
