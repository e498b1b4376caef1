"""The first hour of docs/install.md and docs/azure.md, with nothing of this repository but the wheel.

The tests are the steps of one story, in order.
"""

import contextlib
import copy
import hashlib
import itertools
import json
import os
import pathlib
import re
import shutil
import urllib.error
import urllib.parse
import urllib.request

import pytest
import yaml

from tests import load, manual, waiting
from tests.e2e import environment
from tests.installed import gallery_team, guide, team

EXTRAS = pathlib.Path(__file__).with_name("notes_extras")
UPLOADS_PORT = 8000
RUNBOOKS = manual.read_runbooks("docs/backups.md")


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("first-hour")
    with team.create(folder, f"azsw-hour-{os.getpid()}") as created:
        environment.check_health_seldom(created.repository)
        write_for_laptop(created.repository / "compose.yaml")
        add_uploads_and_worker(created.repository)
        trust_local_connections(created.repository / "db/start-db")
        created.run("git", "add", "--all", "--", ":!db_password.txt")
        created.run("git", "commit", "--message=Develop on a laptop")
        yield created


def write_for_laptop(file):
    """Give `web` a source mount, and remove its `deploy` section."""
    content = yaml.safe_load(file.read_text())
    web = content["services"]["web"]
    web["volumes"] = [".:/app"]
    del web["deploy"]
    file.write_text(yaml.safe_dump(content, sort_keys=False))


def add_uploads_and_worker(repository):
    """Add a web service that has a volume and a secret, and a worker."""
    ignored = shutil.ignore_patterns("extras.yaml", "__pycache__")
    shutil.copytree(EXTRAS, repository, ignore=ignored, dirs_exist_ok=True)
    file = repository / "compose.yaml"
    content = yaml.safe_load(file.read_text())
    for key, entries in yaml.safe_load((EXTRAS / "extras.yaml").read_text()).items():
        content[key] |= entries
    file.write_text(yaml.safe_dump(content, sort_keys=False))


def trust_local_connections(file):
    """Let `psql` log in inside the database's container, as the official image does."""
    text = file.read_text()
    file.write_text(
        text.replace("initdb ", "initdb --auth-local=trust ").replace(
            "--auth=", "--auth-host="
        )
    )


def consent_to_overlap(file):
    """Uncomment the lines that `init` suggests for `uploads`."""
    text = file.read_text()
    assert '#        azure-swarm.overlap: "true"' in text
    file.write_text(re.sub(r"(?m)^#(?=services:|  )", "", text))


@pytest.fixture(scope="module")
def report(user):
    """What `init` has printed. The project is set up."""
    printed = user.run("azure-swarm", "init", "--location", "swedencentral")
    consent_to_overlap(user.repository / "deploy/compose.override.yaml")
    settings = user.repository / "deploy/Pulumi.yaml"
    settings.write_text(settings.read_text().replace("[80]", f"[80, {UPLOADS_PORT}]"))
    team.create_virtualenv(user.repository / "deploy/.venv")
    user.run("azure-swarm", "setup")
    return printed


@pytest.fixture(scope="module")
def url(user, report):
    """The address of the deployed application."""
    settings = (user.repository / "deploy/Pulumi.dev.yaml").read_text()
    user.run("azure-swarm", "up")
    assert (user.repository / "deploy/Pulumi.dev.yaml").read_text() == settings
    urls = json.loads(user.run("azure-swarm", "url", "--json", folder="db"))
    for address in urls.values():
        ask(address)
    return urls["notes_web:80"].rstrip("/")


def ask(url):
    page = waiting.wait_for(lambda: waiting.read_page(url), 60, f"{url} responds")
    return json.loads(page)


def add_note(url, text):
    request = urllib.request.Request(f"{url}/notes/{text}", method="PUT")
    urllib.request.urlopen(request, timeout=30).close()


def upload(url, name):
    address = f"{url}:{UPLOADS_PORT}/files/{name}"
    request = urllib.request.Request(address, name.encode(), method="PUT")
    urllib.request.urlopen(request, timeout=30).close()


def list_uploads(url):
    return ask(f"{url}:{UPLOADS_PORT}/files")


def follow(user, steps, replacements, typed=""):
    """Run the commands of a runbook's steps, with the reader's own values in them."""
    for command in itertools.chain(*steps):
        for example, value in replacements.items():
            command = command.replace(example, value)
        user.run("bash", "-o", "pipefail", "-c", command, typed=typed)


def list_notes(url):
    return ask(f"{url}/notes")


@contextlib.contextmanager
def lose_nothing(user, url, step):
    """Fail if a request or an upload is lost during the `with` block."""
    host = urllib.parse.urlsplit(url).hostname
    reads = [("GET", "/", None), ("GET", "/notes", None)]
    names = [f"{step}-{number}" for number in range(10_000)]
    writes = [("PUT", f"/files/{name}", name.encode()) for name in names]
    readers = load.Load(80, fresh=2, kept=0, pause=0.1, host=host, requests=reads)
    writer = load.Load(
        UPLOADS_PORT, fresh=1, kept=0, pause=0.1, host=host, requests=writes
    )
    earlier = ask(f"{url}:{UPLOADS_PORT}/files")

    with user.sandbox.come_first(), readers, writer:
        yield
        writer.wait_for_more(10)

    assert readers.tally.failures + writer.tally.failures == []
    uploaded = {name: name for name in names[: writer.tally.requests]}
    assert ask(f"{url}:{UPLOADS_PORT}/files") == earlier | uploaded


def list_versions(url):
    """Return the versions of `web` and `uploads`."""
    return [ask(url), ask(f"{url}:{UPLOADS_PORT}")]


def test_init_pins_the_wheel_and_closes_the_database(user, report):
    assert ".whl#sha256=" in (user.repository / "deploy/requirements.txt").read_text()
    assert "5432/tcp of db, since it looks like PostgreSQL" in report
    assert "USD a month" in report
    assert "azure-swarm up -s prod --cloud azure" in report


def test_the_unit_test_passes(user, report):
    assert "7 passed" in user.run("deploy/.venv/bin/pytest", "deploy")


def test_status_shows_the_application(user, url):
    status = json.loads(user.run("azure-swarm", "status", "--json"))

    services = ("db", "migrate", "uploads", "web", "worker")
    assert sorted(status["services"]) == [f"notes_{name}" for name in services]
    assert {one["name"]: one["succeeded"] for one in status["urls"]} == {
        "notes_web:80": True,
        "notes_uploads:8000": True,
    }
    assert (status["release"], status["url"]) == (1, url)


def test_logs_have_the_output_of_a_service(user, url):
    logs = user.run("azure-swarm", "logs", "web", folder="deploy")

    assert "notes serves its first version" in logs


def test_the_image_has_neither_the_secret_nor_the_project(user, url):
    files = set(user.run("azure-swarm", "exec", "web", "--cmd", "ls -A /app").split())

    assert "notes.py" in files
    assert files.isdisjoint({"db_password.txt", "deploy", ".git", ".pytest_cache"})


def test_git_sees_only_what_is_to_be_committed(user, url):
    assert user.list_changes() == [
        "?? .dockerignore",
        "?? .gitignore",
        "?? deploy/.gitignore",
        "?? deploy/Pulumi.dev.yaml",
        "?? deploy/Pulumi.prod.yaml",
        "?? deploy/Pulumi.test.yaml",
        "?? deploy/Pulumi.yaml",
        "?? deploy/__main__.py",
        "?? deploy/compose.override.yaml",
        "?? deploy/pytest.ini",
        "?? deploy/requirements.txt",
        "?? deploy/test_stacks.py",
    ]


def test_a_release_with_a_migration_loses_no_request_and_no_upload(user, url):
    """`web` has no `deploy` section, and `uploads` has only its consent to overlap."""
    program = user.repository / "notes.py"
    migration = "text text); ALTER TABLE notes ADD COLUMN IF NOT EXISTS rank int"
    code = program.read_text().replace('"first"', '"second"')
    code = code.replace("text text)", migration)
    # The new version fails unless the migration has run.
    program.write_text(code.replace("ORDER BY id", "ORDER BY rank, id"))
    worker = read_image(user, "worker")

    with lose_nothing(user, url, "release"):
        user.run("azure-swarm", "up", folder="db")

    assert list_versions(url) == ["second", "second"]
    assert read_image(user, "worker") != worker


def list_task_ids(user):
    services = ("db", "uploads", "web", "worker")
    tasks = [task for name in services for task in user.sandbox.tasks(f"notes_{name}")]
    return sorted(task["ID"] for task in tasks)


def read_image(user, name):
    (service,) = user.sandbox.swarm("service", "inspect", f"notes_{name}")
    return service["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]


def test_a_failed_release_is_replaced_by_the_previous_version(user, url):
    image = read_image(user, "web")
    program = user.repository / "notes.py"
    working = program.read_text()
    program.write_text(working.replace("  serve()", '  sys.exit("Cannot start.")'))

    failed = user.start("azure-swarm", "up")

    program.write_text(working)
    assert failed.returncode != 0
    assert "Cannot start." in failed.stdout + failed.stderr
    assert read_image(user, "web") == image
    assert json.loads(waiting.read_page(url)) == "second"


def test_the_log_of_the_failed_release_outlives_its_containers(user, url):
    containers = (
        "docker ps --all --quiet --filter name=notes_web --filter status=exited"
    )
    user.run("azure-swarm", "ssh", "manager-0", "--cmd", f"docker rm $({containers})")

    logs = user.run("azure-swarm", "logs", "web")

    assert "Cannot start." in logs
    assert logs.index("serves its first version") < logs.index(
        "serves its second version"
    )


def test_a_rollback_loses_no_request_and_no_upload(user, url):
    worker = read_image(user, "worker")

    with lose_nothing(user, url, "rollback"):
        user.run("azure-swarm", "rollback", "1")

    assert list_versions(url) == ["first", "first"]
    assert read_image(user, "worker") != worker


def test_a_rotated_secret_loses_no_request_and_no_upload(user, url):
    key = "the-rotated-signing-key"
    setting = ("--secret", "--path", "secrets.signing_key")
    user.run("azure-swarm", "pulumi", "config", "set", *setting, typed=key)

    with lose_nothing(user, url, "rotation"):
        user.run("azure-swarm", "up", "--keep-images")

    assert ask(f"{url}:{UPLOADS_PORT}/key") == hashlib.sha256(key.encode()).hexdigest()
    assert list_versions(url) == ["first", "first"]


def test_a_rollback_holds_through_the_next_up(user, url):
    tasks = list_task_ids(user)

    user.run("azure-swarm", "up")

    assert list_versions(url) == ["first", "first"]
    assert list_task_ids(user) == tasks


def test_a_restore_brings_back_the_notes_of_the_backup(user, url):
    """The uploads return to the same moment."""
    add_note(url, "earlier")
    upload(url, "earlier")
    uploads = list_uploads(url)
    user.run("azure-swarm", "backup")
    add_note(url, "later")
    upload(url, "later")
    assert list_notes(url) == ["earlier", "later"]

    user.run("azure-swarm", "restore", "notes_data", "notes_uploads", folder="db")

    assert list_notes(url) == ["earlier"]
    assert list_uploads(url) == uploads


def test_the_restarted_database_has_its_fixed_hostname(user, url):
    hostname = user.run("azure-swarm", "exec", "db", "--", "cat", "/etc/hostname")

    assert re.fullmatch(r"notes-db-[0-9a-f]{6}", hostname.strip())


def test_one_table_is_recovered_beside_the_live_database(user, url):
    add_note(url, "deleted")
    (backup,) = json.loads(user.run("azure-swarm", "backup", "--json"))
    add_note(url, "newer")
    deletion = "DELETE FROM notes WHERE text = 'deleted'"
    user.run("azure-swarm", "exec", "db", "--", "psql", "-c", deletion)
    assert list_notes(url) == ["earlier", "newer"]
    tasks = list_task_ids(user)
    container = f"{user.sandbox.prefix}-old-db"
    values = {
        "BACKUP": backup["name"],
        "postgres:17": read_image(user, "db"),
        "/var/lib/postgresql/data": "/data",
        "old-db": container,
    }

    try:
        follow(user, RUNBOOKS["Recover one table"], values)
        assert user.start("docker", "inspect", container).returncode != 0
    finally:
        user.start("docker", "rm", "--force", "--volumes", container)

    # This would fail if the import had reset the table's sequence.
    add_note(url, "newest")
    assert list_notes(url) == ["earlier", "deleted", "newer", "newest"]
    assert list_task_ids(user) == tasks


@pytest.mark.long
def test_another_stack_is_refreshed_and_can_log_in(user, url):
    """`dev` plays the part of prod. The other stack has another password."""
    add_note(url, "copied")
    upload(url, "copied")
    (backup,) = json.loads(user.run("azure-swarm", "backup", "--json"))
    password = "the-password-of-test"
    setting = ("config", "set", "--secret", "--path", "secrets.db_password")
    values = {"-s prod": "-s dev", "BACKUP_ID": backup["id"]}
    steps = RUNBOOKS["Copy another stack's data"]

    try:
        user.run("azure-swarm", "pulumi", *setting, "-s", "test", typed=password)
        user.run("azure-swarm", "up", "-s", "test")
        urls = json.loads(user.run("azure-swarm", "url", "--json", "-s", "test"))
        other = urls["notes_web:80"].rstrip("/")
        follow(user, steps[:3], values)
        with pytest.raises(urllib.error.HTTPError, match="503"):
            add_note(other, "locked-out")
        follow(user, steps[3:], values, typed=f"{password}\n{password}\n")

        assert list_notes(other) == list_notes(url)
        assert list_uploads(other) == list_uploads(url)
    finally:
        user.run("azure-swarm", "down", "-s", "test")


def test_binary_data_passes_through_cp_and_run(user, url, tmp_path):
    data = bytes(range(256)) * 1000
    (tmp_path / "file").touch(0o600)
    (tmp_path / "file").write_bytes(data)
    line = "azure-swarm run db --volumes -- 'cat /data/file -; exit 3'"

    user.run("azure-swarm", "cp", tmp_path / "file", "db:/data")
    done = gallery_team.shell(user, line, data[::-1])

    assert (done.returncode, done.stderr) == (3, b"")
    assert done.stdout == data + data[::-1]


def test_recover_starts_a_host_that_has_lost_power(user, url):
    add_note(url, "before-the-outage")
    notes = list_notes(url)
    environment.docker("kill", user.sandbox.find("manager-0"))

    report = user.start("azure-swarm", "doctor", "--json")
    (cause,) = json.loads(report.stdout)["findings"]
    user.run(*cause["command"].split())

    assert cause["command"] == "azure-swarm recover"
    assert list_notes(url) == notes


def test_plain_pulumi_finds_nothing_to_change_after_a_commit(user, url):
    user.commit()

    preview = ("pulumi", "preview", "--expect-no-changes", "--stack", "dev")
    user.run("azure-swarm", "sandbox", *preview, folder="deploy")

    assert user.list_changes() == []


@pytest.mark.long
def test_a_secret_of_another_sandbox_stays_there(user, report, tmp_path):
    settings = user.repository / "deploy/Pulumi.test.yaml"
    before = settings.read_bytes()
    colleague = copy.copy(user)
    colleague.variables = {**user.variables, "SANDBOX_HOME": str(tmp_path)}
    words = ("config", "set", "--secret", "--path", "secrets.db_password", "theirs")
    colleague.run("azure-swarm", "pulumi", *words, "-s", "test")

    previewed = user.start("azure-swarm", "preview", "-s", "test")

    assert previewed.returncode == 0, previewed.stderr
    assert settings.read_bytes() == before


@pytest.mark.long
def test_prod_is_previewed_on_azure_and_changed_only_with_consent(
    user, report, tmp_path
):
    """Azure is the sandbox's stand-in, as the user's own plugin, and only records."""
    operator = guide.make_operator(user, tmp_path, SANDBOX_RECORD_ONLY="1")
    prod = ("-s", "prod", "--cloud", "azure")
    for words in (
        ("stack", "init", "prod"),
        ("config", "set", "--path", "operatorNetworks[0]", "20.1.2.3/32"),
        ("config", "set", "--secret", "--path", "secrets.db_password", "of-prod"),
    ):
        operator.run("azure-swarm", "pulumi", *words, *prod)
    user.commit()

    preview = operator.run("azure-swarm", "preview", *prod)
    refusals = [operator.start("azure-swarm", word, *prod) for word in ("up", "down")]

    assert "Create    host manager-2: manager-2-" in preview
    assert [done.returncode != 0 and "--yes" in done.stderr for done in refusals] == [
        True,
        True,
    ]
    operator.run("azure-swarm", "down", "--yes", *prod)


def test_down_leaves_only_the_backups_and_sweep_nothing(user, url):
    assert user.sandbox.containers()

    user.run("azure-swarm", "down")

    assert user.sandbox.containers() == []
    assert json.loads(user.run("azure-swarm", "backups", "--json"))
    user.run("azure-swarm", "sweep")
    assert user.sandbox.leftovers() == []


@pytest.mark.long
def test_the_guide_for_azure_works_word_for_word(user, report, tmp_path):
    operator = guide.make_operator(user, tmp_path, PULUMI_SKIP_CONFIRMATIONS="true")
    # The guide sets the first network. The sandbox's operator is in the second.
    with (user.repository / "deploy/Pulumi.dev.yaml").open("a") as settings:
        settings.write("  notes:operatorNetworks: ['', 203.0.113.0/24]\n")
    user.commit()
    # The guide asks for this step if a secret's file is not in git.
    creation = "azure-swarm pulumi stack init dev --cloud azure\n"
    secret = "azure-swarm pulumi config set --secret --path secrets.db_password of-dev --cloud azure\n"
    script = guide.read_commands().replace(creation, creation + secret)

    try:
        shown = operator.run("bash", "-exo", "pipefail", "-c", script)
        left = operator.sandbox.leftovers()
    finally:
        environment.sweep(operator.sandbox)

    assert re.search(r"manager-0-\w+ +Ready +Active +Leader", shown)
    assert left == []
