"""Configures Alertmanager for the recipients in `notify`, and warns of alerts that reach nobody."""

from collections.abc import Iterator
from typing import Any

import pulumi
import yaml

from azure_swarm import recipients
from azure_swarm.components import notes, stack_hints
from azure_swarm.recipients import Format
from azure_swarm.stacks.settings import Settings

# By default, Alertmanager delays an alert by 30 s, or by 5 minutes if another with its name
# is firing. It also repeats a warning as often as an outage.
_TIMING = {
    "group_wait": "10s",
    "group_interval": "30s",
    "routes": [{"matchers": ['severity="warning"'], "repeat_interval": "24h"}],
}
# Alertmanager's own templates list labels, and link to its page, which nobody can reach.
_TITLE = "[{{ .Status | toUpper }}] {{ .CommonLabels.alertname }} in STACK"
_TEXT = """\
{{ range .Alerts.Firing }}{{ print .Annotations.summary " " .Annotations.description ESCAPE }}

{{ end }}{{ range .Alerts.Resolved }}{{ print "Resolved: " .Annotations.summary ESCAPE }}

{{ end }}"""
_SLACK_ESCAPE = (
    '| reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;"'
)


def make_alertmanager_config(settings: Settings) -> str:
    """Return the Alertmanager configuration as YAML, or an empty string if none applies.

    The user's `alertmanager_config` takes precedence. Otherwise, all alerts go to each chat and
    webhook in `notify`.
    """
    if settings.stack.alertmanager_config or not settings.backups.has_webhook:
        return str(settings.stack.alertmanager_config)
    route = {"receiver": "notify", "group_by": ["alertname"], **_TIMING}

    receiver: dict[str, Any] = {"name": "notify"}
    for recipient in recipients.read(settings.backups.notify):
        if recipient.format is not Format.EMAIL:
            section, entry = _make_integration(recipient)
            receiver.setdefault(section, []).append(entry)
        if recipient.is_chat and not recipient.is_stated:
            chat = recipient.format.title()
            notes.report_once(
                f"Alertmanager uses {chat}'s format for the {chat} URL in notify."
            )
    return yaml.safe_dump({"route": route, "receivers": [receiver]})


def _make_integration(recipient: recipients.Recipient) -> tuple[str, dict[str, Any]]:
    """Return the section of an Alertmanager receiver for a URL, and the entry in that section."""
    url = recipient.address
    title = _TITLE.replace("STACK", f"{pulumi.get_project()}/{pulumi.get_stack()}")
    text = _TEXT.replace("ESCAPE", "")
    match recipient.format:
        case Format.SLACK:
            return "slack_configs", {
                "api_url": url,
                "send_resolved": True,
                "title": title,
                "title_link": "",
                "fallback": title,
                "text": _TEXT.replace("ESCAPE", _SLACK_ESCAPE),
            }
        case Format.TEAMS:
            return "msteamsv2_configs", {
                "webhook_url": url,
                "title": title,
                "text": text,
            }
        case Format.DISCORD:
            return "discord_configs", {
                "webhook_url": url,
                "title": title,
                "message": text,
            }
    return "webhook_configs", {"url": url}


def report_gaps(settings: Settings) -> None:
    """Warn of the alerts that reach nobody, and of the recipients that receive no alerts."""
    commands = stack_hints.make()
    has_own_config = bool(settings.stack.alertmanager_config)
    if has_own_config and not settings.hosts.monitoring:
        pulumi.warn(
            "alertmanagerConfig has no effect while monitoring is off: nobody gets alerts."
        )

    if settings.backups.notify:
        for warning in _list_gaps(settings):
            pulumi.warn(warning)
    elif settings.cluster["protect"]:
        pulumi.warn(
            f"Stack {pulumi.get_stack()} is protected, but nobody is alerted about an outage. "
            f"{recipients.advise(commands)}"
        )
    elif settings.hosts.monitoring and not has_own_config:
        notes.report_once(
            f"The alerts of monitoring reach nobody. {recipients.advise(commands)}"
        )


def _list_gaps(settings: Settings) -> Iterator[str]:
    """List the warnings about a setting `notify` that does not suit the stack's senders."""
    commands = stack_hints.make()
    listed = recipients.read(settings.backups.notify)
    chats = [recipient for recipient in listed if recipient.is_chat]
    has_own_config = bool(settings.stack.alertmanager_config)

    if chats == listed:
        yield recipients.explain_azure_gap(commands)
    if settings.hosts.monitoring:
        if has_own_config and chats:
            yield "A chat in notify receives nothing, because alertmanagerConfig replaces it."
        if not (has_own_config or settings.backups.has_webhook):
            yield recipients.explain_cluster_gap(commands)
    elif chats:
        advice = recipients.advise_monitoring(commands)
        yield f"A chat in notify receives nothing while monitoring is off. {advice}"

    if any(recipient.may_be_teams for recipient in listed):
        yield (
            "A URL in notify may belong to Microsoft Teams, which does not show the messages "
            "for a plain webhook. Write teams: or webhook: in front of the URL."
        )
