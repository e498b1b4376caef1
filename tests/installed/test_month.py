"""A team's ordinary month, with nothing of this repository but the wheel.

The tests are the steps of one story, in order. Clients read and write over HTTPS during
each of them.
"""

import contextlib
import json
import os
import re
import secrets
import shlex
import subprocess

import pytest
import yaml

from azure_swarm.engine_api import disk
from azure_swarm.operate.stack import state
from tests import checkout, load, manual, waiting
from tests.e2e import logins, with_sites
from tests.installed import team

pytestmark = pytest.mark.long

SITE = f"notes.{with_sites.DOMAIN}"
REQUESTS = [("GET", "/", None), ("GET", "/notes", None)]
SECTION = "docs/secrets.md#change-it-without-downtime"
PASSWORDS = {"app_a": secrets.token_hex(16), "app_b": secrets.token_hex(16)}


def write_application(repository):
    """Give the notes a site, and the job of the manual that sets up their role."""
    file = repository / "compose.yaml"
    compose = yaml.safe_load(file.read_text())
    services = compose["services"]

    services |= yaml.safe_load(manual.read_code(SECTION, "yaml"))["services"]
    # Docker Hub is out of reach, and the database's image has psql, too.
    del services["login"]["image"]
    services["login"]["build"] = "db"
    (repository / "login.sql").write_text(manual.read_code(SECTION, "sql"))

    for name in ("web", "migrate"):
        del services[name]["secrets"]
        services[name]["environment"] = [
            "DB_USER=${DB_USER}",
            "DB_PASSWORD=${DB_PASSWORD}",
        ]
        services[name]["depends_on"]["login"] = {
            "condition": "service_completed_successfully"
        }
    del services["web"]["ports"]
    services["web"]["deploy"]["labels"] = {
        "traefik.http.routers.notes.rule": f"Host(`{SITE}`)",
        "traefik.http.services.notes.loadbalancer.server.port": "8080",
    }
    file.write_text(yaml.safe_dump(compose))
    (repository / ".env").write_text("POSTGRES_PASSWORD=\nDB_USER=\nDB_PASSWORD=\n")


class Month:
    """The team's environment `dev`."""

    def __init__(self, user):
        self.user = user
        self.address = ""

    def run(self, *words, **options):
        printed = self.user.run("azure-swarm", *words, **options)
        assert not [word for word in PASSWORDS.values() if word in printed]
        return printed

    def read(self, *words):
        return json.loads(self.run(*words, "--json"))

    def set(self, path, value):
        self.run("pulumi", "config", "set", "--path", path, value)

    def set_secret(self, path, value):
        self.run("pulumi", "config", "set", "--path", "--secret", path, typed=value)

    def read_state(self):
        words = ("azure-swarm", "pulumi", "stack", "export", "--show-secrets")
        return json.loads(self.user.start(*words).stdout)

    def read_shared_key(self):
        return state.find_access(self.read_state()).operator_private_key

    def list_opened(self, **keys):
        return logins.list_opened(self.read_state(), self.user.sandbox.state, **keys)

    def edit(self, pattern, replacement):
        """Commit a change of the application's code."""
        program = self.user.repository / "notes.py"
        text, count = re.subn(pattern, replacement, program.read_text())
        assert count == 1
        program.write_text(text)
        self.user.commit()

    def write_version(self, version):
        self.edit('VERSION = ".*"', f'VERSION = "{version}"')

    def release(self, version):
        self.write_version(version)
        self.run("up")
        assert self.ask("/") == version

    def connect(self, site=SITE):
        return with_sites.Connection(self.user.sandbox, self.address, site)

    def ask(self, path, method="GET", site=SITE):
        with contextlib.closing(self.connect(site)) as connection:
            connection.request(method, path)
            answer = connection.getresponse()
            text = answer.read()
        assert answer.status == 200, text
        return json.loads(text)

    def wait_for_site(self, site):
        def find_version():
            with contextlib.suppress(OSError, AssertionError):
                return self.ask("/", site=site)

        return waiting.wait_for(find_version, 180, f"{site} answers")

    @contextlib.contextmanager
    def load(self):
        """Send requests, and yield what becomes of them."""
        with load.Load(
            443, fresh=1, kept=1, pause=0.2, requests=REQUESTS, connect=self.connect
        ) as running:
            yield running.tally
            running.wait_for_more(20)


@pytest.fixture(scope="module")
def month(tmp_path_factory):
    subprocess.run(
        [checkout.ROOT / "azure_swarm/sandbox/images/sites/build"], check=True
    )
    folder = tmp_path_factory.mktemp("month")
    with team.create(folder, f"azsw-month-{os.getpid()}") as user:
        write_application(user.repository)
        month = Month(user)
        month.run("init", "--location", "swedencentral")
        month.set("sites", "true")
        month.set("publicPorts[0]", "80")
        month.set("publicPorts[1]", "443")
        month.set("variables.DB_USER", "app_a")
        month.set_secret("variables.DB_PASSWORD", PASSWORDS["app_a"])
        month.set_secret("variables.POSTGRES_PASSWORD", team.PASSWORD)
        month.write_version("v1")
        printed = month.run("up")
        (month.address,) = set(re.findall(rf"--resolve {SITE}:443:(\S+)", printed))
        assert month.wait_for_site(SITE) == "v1"
        month.ask("/notes/first", "PUT")
        yield month


@pytest.fixture
def serving(month):
    """The environment, which loses no request during the test."""
    with month.load() as tally:
        yield month
    assert tally.failures == []


def test_daily_releases_are_listed_with_commit_and_person(serving):
    for version in ("v2", "v3", "v4"):
        serving.release(version)
    serving.run("up")

    listed = serving.read("releases")

    commits = serving.user.run("git", "log", "-4", "--format=%H").split()
    assert [(one["number"], one["running"]) for one in listed] == [
        (4, True),
        (3, False),
        (2, False),
        (1, False),
    ]
    assert [one["commit"] for one in listed] == commits
    assert {(one["person"], one["dirty"]) for one in listed} == {("Test", False)}


def test_a_migration_runs_before_the_code_that_needs_it(serving):
    column = "ALTER TABLE notes ADD IF NOT EXISTS hidden boolean DEFAULT false"
    serving.edit(r'(text text\))"', rf'\1; {column}"')
    serving.edit("ORDER BY id", "WHERE NOT hidden ORDER BY id")

    serving.release("v5")

    assert serving.ask("/notes") == ["first"]


def test_a_command_runs_once_with_the_secrets_and_networks_of_a_service(serving):
    count = "import notes; print(*notes.query('SELECT count(*) FROM notes')); exit(3)"

    done = serving.user.start("azure-swarm", "run", "web", "--", "python3", "-c", count)

    assert (done.returncode, done.stdout) == (3, "1\n")


def test_a_bad_release_is_taken_back_once(serving):
    serving.release("bad")

    serving.run("rollback")
    assert serving.ask("/") == "v5"
    serving.run("rollback")

    assert serving.ask("/") == "v5"
    assert [one["number"] for one in serving.read("releases") if one["running"]] == [5]
    serving.release("v7")


def test_the_password_changes_as_the_manual_says(serving):
    (database,) = serving.user.sandbox.tasks("notes_db")

    for line in manual.list_commands(SECTION):
        _, *words = shlex.split(line, comments=True)
        is_prompting = "variables.DB_PASSWORD" in words
        serving.run(*words, typed=PASSWORDS["app_b"] if is_prompting else "")

    roles = "SELECT rolname FROM pg_roles WHERE rolcanlogin AND NOT rolsuper"
    assert serving.run("run", "login", "--", "psql", "-Atc", roles) == "app_b\n"
    assert [task["ID"] for task in serving.user.sandbox.tasks("notes_db")] == [
        database["ID"]
    ]


def test_an_old_checkout_rolls_back_only_the_release(serving):
    old = serving.user.run("git", "rev-parse", "HEAD").strip()
    serving.release("v8")
    serving.release("v9")
    serving.user.run("git", "switch", "--detach", old)

    serving.run("rollback")

    serving.user.run("git", "switch", "-")
    assert serving.ask("/") == "v8"
    assert serving.ask("/notes") == ["first"]
    serving.release("v10")


def test_a_colleague_comes_by_name_and_goes(serving, tmp_path):
    key = tmp_path / "key"
    subprocess.run(["ssh-keygen", "-qN", "", "-t", "ed25519", "-f", key], check=True)

    serving.set("operators.alice", key.with_suffix(".pub").read_text())
    serving.run("up")

    assert serving.list_opened(own_key=key) == logins.MACHINES
    journal = ("sudo", "journalctl", "--grep", "^Accepted")
    assert "/alice:1" in serving.run("ssh", "manager-0", "--", *journal)

    serving.run("pulumi", "config", "rm", "operators")
    serving.run("up")

    assert serving.list_opened(own_key=key) == []


def test_after_a_rotation_an_old_state_opens_no_host(serving):
    old = serving.read_shared_key()
    assert serving.list_opened(shared_key=old) == logins.MACHINES

    serving.run("rotate-keys")

    assert serving.list_opened(shared_key=old) == []
    assert serving.list_opened(shared_key=serving.read_shared_key()) == logins.MACHINES


def test_the_schedule_takes_a_backup(serving):
    serving.set("backups.schedule", "0 3 * * *")
    serving.run("up")

    serving.run("sandbox", "next-backup")

    assert serving.read("backups")[0]["scheduled"]
    serving.ask("/notes/second", "PUT")


def test_two_branches_have_their_own_code_and_data(serving):
    serving.user.commit()
    serving.user.run("git", "switch", "--create", "pr")
    serving.write_version("pr")

    empty = serving.read("branch", "up", "pr-12")
    serving.run("branch", "up", "pr-13", "--backup", "latest")

    serving.user.run("git", "switch", "-")
    assert empty["urls"] == [f"https://pr-12.{SITE}"]
    assert serving.ask("/", site=f"pr-12.{SITE}") == "pr"
    serving.ask("/notes/theirs", "PUT", site=f"pr-13.{SITE}")
    assert serving.ask("/notes", site=f"pr-12.{SITE}") == []
    assert serving.ask("/notes", site=f"pr-13.{SITE}") == ["first", "theirs"]
    assert serving.ask("/notes") == ["first", "second"]
    assert serving.ask("/") == "v10"
    serving.run("pulumi", "preview", "--expect-no-changes")


def test_a_restore_loses_only_requests_for_the_stopped_database(month):
    with month.load() as tally:
        month.run("restore", "notes_data")

    assert month.ask("/notes") == ["first"]
    assert month.ask("/notes", site=f"pr-13.{SITE}") == ["first", "theirs"]
    assert [one for one in tally.failures if " GET /notes: 503 " not in one] == []


def test_branches_leave_nothing(serving):
    for name in ("pr-12", "pr-13", "pr-13"):
        serving.run("branch", "down", name)

    objects = (
        "for kind in service network config secret volume; do docker $kind ls; done"
    )
    left = f"{objects}; docker ps --all; sudo find {disk.FOLDER} -name '*pr-1*'"
    listed = serving.run("ssh", "manager-0", "--cmd", left)
    assert "notes_web" in listed
    assert "pr-1" not in listed
    assert serving.read("branch", "list") == []


def test_the_month_ends_with_all_releases_and_nothing_to_fix(serving):
    serving.run("restart", "login")
    serving.run("refresh")

    # Ten versions of the code, and the new password.
    assert len(serving.read("releases")) == 11
    serving.run("pulumi", "preview", "--expect-no-changes")
    serving.run("doctor")
