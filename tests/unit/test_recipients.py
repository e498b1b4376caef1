"""The recipients in the setting `notify`."""

import pytest

from azure_swarm import recipients

SLACK = "https://hooks.slack.com/services/T0/B0/token"
DISCORD = "https://discord.com/api/webhooks/12/to-ken_1"
TEAMS = "https://a.b.environment.api.powerplatform.com:443/flows/1?api-version=1&sig=x"
HOOK = "https://example.org/hook"
MAIL = "team@example.org"


def read(setting):
    return [(one.format, one.address) for one in recipients.read(setting)]


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        (SLACK, "slack"),
        (DISCORD, "discord"),
        (f"{DISCORD}?thread_id=3", "discord"),
        (f"{DISCORD}/slack", "slack"),
        (TEAMS, "webhook"),
        ("https://hooks.slack.com/triggers/T0/1/token", "webhook"),
        ("https://hooks.slack.com.example.org/services/T0", "webhook"),
        (f"https://adapter.example.org/?to={SLACK}", "webhook"),
        (f"{HOOK}?to=a@example.org,b@example.org", "webhook"),
        (f"{HOOK}/a,b", "webhook"),
        ("https://user:secret@example.org", "webhook"),
    ],
)
def test_only_the_webhooks_of_slack_and_discord_are_recognized(url, expected):
    assert read(url) == [(expected, url)]


@pytest.mark.parametrize("prefix", ["slack", "Teams", "discord", "webhook"])
def test_a_stated_format_takes_precedence(prefix):
    assert read(f"{prefix}:{SLACK}") == [(prefix.lower(), SLACK)]


@pytest.mark.parametrize("separator", [" ", ",", ", ", ";", "\r\n", " , "])
def test_recipients_are_separated_as_people_type_them(separator):
    setting = separator.join([MAIL, SLACK, f"teams:{TEAMS}", "b@example.org", MAIL])

    assert read(f" {setting}\n") == [
        ("email", MAIL),
        ("slack", SLACK),
        ("teams", TEAMS),
        ("email", "b@example.org"),
    ]


@pytest.mark.parametrize(
    ("setting", "expected"),
    [
        (f"{MAIL} hooks.example.org/secret", "(entry 2 is neither)"),
        (f"<{MAIL}>", "e-mail addresses and webhook URLs"),
        (f"'{MAIL}'", "e-mail addresses and webhook URLs"),
        (f"slack:{MAIL}", "e-mail addresses and webhook URLs"),
        (f"telegram:{HOOK}/secret", "e-mail addresses and webhook URLs"),
        (" ".join(f"{HOOK}/{number}" for number in range(11)), "at most 10 recipients"),
    ],
)
def test_an_invalid_recipient_is_refused_without_being_shown(setting, expected):
    refusal = recipients.check(setting)

    assert expected in refusal
    assert "secret" not in refusal
