"""No command prints a secret when it quotes the log of a failed task."""

import pytest

from tests.doubles import memory_services
from tests.team import lab as labs
from tests.team import notes, outages, starting_points
from tests.team.lab import WEB

_VALUES = {
    "environment": {
        "DATABASE_URL": "postgres://postgres:${DB_PASSWORD}@db/notes",
        "REGION": "northern",
    },
    "secrets": ["api_key"],
    "volumes": ["./mail.yml:/app/mail.yml:ro"],
}
_MIGRATION = {
    "build": "web",
    "deploy": {"mode": "replicated-job", "restart_policy": {"condition": "none"}},
}
_FILES = {
    ".env": "DB_PASSWORD=hush-variable\n",
    ".gitignore": ".env\nkey.txt\n",
    "key.txt": "local",
    "mail.yml": "host: mail.example\npassword: hush-mounted\n",
}
_LOG = (
    "cannot connect to postgres://postgres:hush-variable@db/notes in northern\n"
    "mail.example rejects hush-mounted and hush-file\n"
)
_QUOTE = [
    "cannot connect to [secret] in northern",
    "mail.example rejects [secret] and [secret]",
]


@starting_points.shared
def start(lab):
    services = {"web": {**WEB, **_VALUES}, "migrate": {**_MIGRATION, **_VALUES}}
    ada = lab.start(services, _FILES, secrets={"api_key": {"file": "key.txt"}})
    ada.must("env import")
    ada.must("pulumi config set --secret --path secrets.api_key hush-file")
    ada.release("v1")
    return ada


def serve_log(lab, monkeypatch, log):
    """Let the engine's API and `docker service logs` return this log for every task."""
    outages.Outages(lab, monkeypatch)
    run = labs.Machines.run

    async def run_or_log(machines, host, command, **options):
        if "docker service logs" in command:
            return log
        return await run(machines, host, command, **options)

    monkeypatch.setattr(labs.Machines, "run", run_or_log)
    monkeypatch.setattr(memory_services.Objects, "get_log", lambda *_: log.encode())


def assert_quoted(text, lines):
    assert "hush" not in text
    assert [line for line in lines if line not in text] == []


@pytest.mark.parametrize(
    "kind", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_a_failed_migration_is_quoted_without_its_secrets(request, monkeypatch, kind):
    lab = request.getfixturevalue(kind)
    ada = start(lab)
    serve_log(lab, monkeypatch, _LOG)
    ada.code("broken")
    ada.commit()

    assert_quoted(ada.run("up --yes").text, _QUOTE)
    assert_quoted(ada.run("doctor").text, _QUOTE)
    assert_quoted(ada.run("doctor --json").text, _QUOTE)
    assert_quoted(ada.pulumi(notes.PLAIN_UP).text, _QUOTE)


def test_the_new_secrets_of_a_failed_update_are_hidden_too(fast_lab, monkeypatch):
    ada = start(fast_lab)
    serve_log(fast_lab, monkeypatch, "neither hush-rotated nor hush-renewed is valid\n")
    ada.must("pulumi config set --secret --path variables.DB_PASSWORD hush-rotated")
    ada.must("pulumi config set --secret --path secrets.api_key hush-renewed")
    ada.code("broken")
    ada.commit()
    quote = ["neither [secret] nor [secret] is valid"]

    assert_quoted(ada.run("up --yes").text, quote)
    assert_quoted(ada.run("doctor").text, quote)
