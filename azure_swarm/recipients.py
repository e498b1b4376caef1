"""Reads the recipients in the setting `notify`, and explains which alerts reach nobody.

Azure Monitor cannot write to a chat, and Alertmanager has no mail server. Only a plain webhook
therefore receives the alerts of both senders.
"""

import dataclasses
import enum
import re

from azure_swarm import hints

# An action group of Azure Monitor has at most ten webhooks.
_MOST = 10
_URL = r"https?://[^\s/?#]+([/?#]\S*)?"
_ADDRESS = r"""(?!['"])[^@\s:/,;<>]+@[^@\s:/,;<>]+\.[^@\s:/,;<>'"]+"""
_PREFIX = r"(?i:email|slack|teams|discord|webhook):"
_SEPARATOR = re.compile(rf"[,;](?={_PREFIX}|https?://|{_ADDRESS}([,;]|$))")
_DISCORD = (
    r"https://((ptb|canary)\.)?discord(app)?\.com/api/(v\d+/)?webhooks/\d+/[\w-]+"
)
# Discord also accepts Slack's format, at a URL of its own.
_SLACK = rf"https://hooks\.slack(-gov)?\.com/services/\S+|{_DISCORD}/slack"
_TEAMS = r"https://[\w.-]+\.(webhook\.office|api\.powerplatform)\.com[:/]"


class Format(enum.StrEnum):
    """The kind of messages that a recipient accepts. Its value is the prefix in `notify`."""

    EMAIL = "email"
    WEBHOOK = "webhook"
    SLACK = "slack"
    TEAMS = "teams"
    DISCORD = "discord"


@dataclasses.dataclass(frozen=True)
class Recipient:
    """An e-mail address or a URL, which is secret."""

    format: Format
    address: str = dataclasses.field(repr=False)
    is_stated: bool = dataclasses.field(default=False, compare=False)
    """Whether the setting names the format."""

    @property
    def is_chat(self) -> bool:
        """True if only Alertmanager can write to this recipient."""
        return self.format not in (Format.EMAIL, Format.WEBHOOK)

    @property
    def may_be_teams(self) -> bool:
        """True for a URL of Microsoft that counts as a plain webhook only by default."""
        return not self.is_stated and bool(re.match(_TEAMS, self.address))


def read(setting: str) -> list[Recipient]:
    """List the distinct recipients, or raise a `ValueError` that says what was expected."""
    entries = _split(setting)
    found = []
    for number, entry in enumerate(entries, start=1):
        if (recipient := _parse(entry)) is None:
            place = f" (entry {number} is neither)" if entries[1:] else ""
            raise ValueError(
                "e-mail addresses and webhook URLs with spaces between them, such as "
                f"'team@example.org slack:https://chat.example.org/hook'{place}"
            )
        found.append(recipient)
    if len(set(found)) > _MOST:
        raise ValueError(f"at most {_MOST} recipients")
    return list(dict.fromkeys(found))


def check(setting: str) -> str | None:
    """Return None for valid recipients; otherwise describe the expected value."""
    try:
        read(setting)
    except ValueError as error:
        return str(error)
    return None


def _split(setting: str) -> list[str]:
    """Split a text at whitespace, and at the commas and semicolons that precede a recipient."""
    entries: list[str] = []
    for word in filter(None, re.split(r"[,;]?\s+", setting.strip())):
        # The query of a plain webhook may have a list of its own, as in `?to=a@b.org,c@d.org`.
        has_list = re.fullmatch(r"https?://[^,;]*\?\S*", word)
        is_plain = has_list and not re.match(rf"{_SLACK}|{_DISCORD}", word)
        entries += [word] if is_plain else _SEPARATOR.sub(" ", word).split()
    return entries


def _parse(entry: str) -> Recipient | None:
    prefix = re.match(_PREFIX, entry)
    address = entry[prefix.end() :] if prefix else entry
    kind = Format(prefix[0].lower().rstrip(":")) if prefix else _infer_format(address)
    if re.fullmatch(_ADDRESS if kind is Format.EMAIL else _URL, address):
        return Recipient(kind, address, is_stated=bool(prefix))
    return None


def _infer_format(address: str) -> Format:
    without_query = address.partition("?")[0]
    if re.fullmatch(_SLACK, without_query):
        return Format.SLACK
    if re.fullmatch(_DISCORD, without_query):
        return Format.DISCORD
    return Format.WEBHOOK if "://" in address else Format.EMAIL


def advise(commands: hints.Hints) -> str:
    """Return the instruction that gives the alerts of both senders a recipient."""
    return (
        f"Run '{commands.pulumi('config set --secret notify')}', and enter a chat "
        "and an e-mail address, as in 'slack:URL team@example.org'. The prefixes teams: "
        "and discord: work too."
    )


def explain_azure_gap(commands: hints.Hints) -> str:
    """Say that the alerts of Azure Monitor reach nobody, and how to fix that."""
    return (
        "Alerts about an outage of the whole cluster, an unreachable URL or a failed backup "
        f"reach nobody, because Azure Monitor cannot write to a chat. {advise(commands)}"
    )


def explain_cluster_gap(commands: hints.Hints) -> str:
    """Say that the alerts of Alertmanager reach nobody, and how to fix that."""
    return (
        "Alerts about a full disk, a crashing service or failing requests reach nobody, "
        f"because Alertmanager writes only to chats and webhooks. {advise(commands)}"
    )


def advise_monitoring(commands: hints.Hints) -> str:
    """Return the instruction that deploys Alertmanager."""
    return f"To turn it on, run '{commands.configure('monitoring', 'true')}'."
