"""An update that releases nothing reads the deployed files, and takes settings from the checkout."""

import re
import shutil

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.releases import deployed_files, outcomes
from tests import variations
from tests.team import ahead, notes, released_version, starting_points
from tests.team.ahead import DATABASE, KEEP, KEYED, PROMOTE, UP, WORKER
from tests.team.lab import WEB
from tests.team.model import kills
from tests.upgrade import team as recorded_team

WAITING = "keeps its deployed files"


def get_ahead(lab, **settings):
    """Return Ada's checkout, whose new database, variable and services only test runs."""
    services = {"web": KEYED, "worker": WORKER, "db": DATABASE}
    ada = ahead.start(lab, services, **settings)
    web = WEB | {"environment": {"API_KEY": "${API_KEY}", "DATABASE_HOST": "db"}}
    services = {"web": web, "mailer": WORKER, "db": DATABASE | {"image": "mysql:8.4"}}
    ada.compose(services, volumes=notes.VOLUMES)
    ada.release("v2", "test")
    return ada


@pytest.mark.parametrize(
    "line", variations.first([UP, f"{UP} --keep-images", "up notes -s prod --yes"])
)
def test_a_new_secret_in_prod_changes_nothing_else(fast_lab, line):
    bob = get_ahead(fast_lab).clone("bob")
    running = fast_lab.running("prod")
    ahead.set_key(bob, "second-key")

    bob.must(line)

    assert fast_lab.running("prod") == running
    assert ahead.read_variables(fast_lab) == {"API_KEY": "second-key", "DB_HOST": "db"}


@pytest.mark.long
def test_the_next_promotion_brings_the_edits_that_have_waited(fast_lab):
    ada = get_ahead(fast_lab)
    ada.must(UP)

    result = ada.must(PROMOTE)

    assert fast_lab.running("prod") == fast_lab.running("test")
    assert WAITING not in result.text + ada.must(UP).text


def test_a_change_of_people_runs_no_unreleased_migration(fast_lab):
    ada = fast_lab.start(ahead.MIGRATED, ahead.SCHEMA)
    ada.must("up --yes")
    tasks = ahead.list_tasks(fast_lab, "dev")
    ada.write("sql/V2.sql", "ALTER TABLE notes RENAME body TO content;")
    ada.set("dev", operatorNetworks=["203.0.113.0/24", "198.51.100.7/32"])
    ada.commit()

    result = ada.must(KEEP)

    assert ahead.list_tasks(fast_lab, "dev") == tasks
    assert "The edits of sql/V2.sql wait" in result.last


@pytest.mark.long
def test_the_preview_and_the_verdict_name_an_edit_and_the_way_to_deploy_it(fast_lab):
    ada = fast_lab.start({"web": WEB})
    ada.must("up --yes")
    commit = ada.git("rev-parse", "HEAD")[:10]
    ada.compose({"web": WEB | {"command": ["serve"]}})
    message = (
        f"Application 'notes' keeps its deployed files of commit {commit}. The edits of "
        "compose.yaml wait for its next release. To deploy them now, with the running images, "
        "run 'azure-swarm up --keep-images --use-checkout --cloud azure'."
    )

    preview = ada.must("preview --keep-images")
    update = ada.must(KEEP)
    assert "Args" not in notes.read_web(fast_lab).container
    followed = ahead.use_checkout(ada, update)

    assert message in ahead.unwrap(preview.text)
    assert message in ahead.unwrap(update.text).partition("Healthy.")[2]
    assert notes.read_web(fast_lab).container["Args"] == ["serve"]
    assert WAITING not in followed.text + ada.must(KEEP).text


def test_plain_pulumi_keeps_the_files_and_names_a_variable_that_deploys_them(any_lab):
    """A new clone, and a main that has moved or deleted every file."""
    web = WEB | {"volumes": ["./site.conf:/site.conf:ro"]}
    ada = any_lab.start(
        {"web": web}, {"site.conf": "private-text"}, stacks=ahead.STACKS
    )
    ahead.ship(ada)
    tasks = ahead.list_tasks(any_lab)
    ada.git("rm", "site.conf")
    ada.git("mv", "web", "app")
    ada.compose({"web": WEB | {"build": "app"}})
    ada.commit()
    bob = ada.clone("bob")
    line = "up -s prod --yes --skip-preview"

    kept = bob.pulumi(line)

    assert (kept.code, ahead.list_tasks(any_lab)) == (0, tasks)
    assert "The edits of compose.yaml, site.conf, web/Dockerfile wait" in kept.text
    assert "private-text" not in kept.text
    (record,) = [
        one
        for one in bob.pulumi("stack export -s prod").json["deployment"]["resources"]
        if one["type"].endswith(":ReleaseRecord")
    ]
    assert "ciphertext" in record["outputs"]["data"]

    name, value = re.search(r"run '(\w+)=(\w+) pulumi up -s prod'", kept.text).groups()
    bob.variables[name] = value
    assert bob.pulumi(line).code == 0
    assert ahead.list_mounted(any_lab, "web") == []


@pytest.mark.long
@pytest.mark.parametrize(
    ("first", "line"), [(PROMOTE, UP), (UP, f"{UP} --keep-images")]
)
def test_a_build_context_with_a_volume_may_have_moved(fast_lab, first, line):
    files = {
        "app/Dockerfile": "FROM scratch\nCOPY . /app\nVOLUME /data\n",
        "app/version": "v1",
    }
    ada = fast_lab.start({"web": WEB | {"build": "app"}}, files, stacks=ahead.STACKS)
    ada.must("up -s test --yes")
    ada.must(first)
    tasks = ahead.list_tasks(fast_lab)
    ada.git("rm", "-r", "app")
    ada.compose({"web": WEB})
    ada.commit()

    ada.must(line)

    assert ahead.list_tasks(fast_lab) == tasks


@pytest.mark.long
def test_a_changed_dockerfile_is_no_edit_and_moves_no_volume(fast_lab):
    ada = fast_lab.start(
        {"web": WEB}, {"web/Dockerfile": "FROM scratch\nVOLUME /data\n"}
    )
    ada.must("up --yes")
    specs = fast_lab.specs()
    ada.write("web/Dockerfile", "FROM scratch\nVOLUME /uploads\n")

    result = ada.must(KEEP)

    assert fast_lab.specs() == specs
    assert WAITING not in result.text


def test_a_committed_env_file_waits_until_the_stack_stores_it(fast_lab):
    database = DATABASE | {"image": "mysql:${MYSQL}"}
    services = {"web": KEYED | {"env_file": ["app.env"]}, "db": database}
    ada = fast_lab.start(
        services,
        {"app.env": "MODE=old", ".env": "MYSQL=8.0\nAPI_KEY=a"},
        stacks=ahead.STACKS,
        volumes=notes.VOLUMES,
    )
    ada.git("add", "--force", ".env", "app.env")
    ahead.ship(ada)
    ada.write(".env", "MYSQL=8.4\nAPI_KEY=a")
    ada.write("app.env", "MODE=new")
    ada.commit()

    result = ada.must(UP)

    assert fast_lab.running("prod")["db"] == "mysql:8.0=first"
    assert ahead.read_variables(fast_lab)["MODE"] == "old"
    assert "The edits of .env, app.env wait" in result.last

    ada.must("env import app.env -s prod")
    refused = ada.run(UP)
    assert "The stack now stores app.env, whose committed version" in ahead.unwrap(
        refused.text
    )
    ahead.restore(ada, refused)
    ada.must("env import app.env -s prod --yes")
    ada.must(UP)
    ada.git("restore", "app.env")
    assert "The edits of .env wait" in ada.must(UP).last
    assert ahead.read_variables(fast_lab)["MODE"] == "old"


@pytest.mark.long
def test_the_first_committed_env_file_waits_and_is_not_promoted(fast_lab):
    ada = ahead.start(
        fast_lab, {"web": KEYED, "db": DATABASE | {"image": "mysql:${MYSQL:-8.0}"}}
    )
    ada.write(".env", "MYSQL=8.4")
    ada.git("add", "--force", ".env")
    ada.commit()

    for _ in range(2):
        assert "The edits of .env wait" in ada.must(UP).last
    assert "have changed since release 1: .env." in ahead.unwrap(ada.run(PROMOTE).text)
    assert fast_lab.running("prod")["db"] == "mysql:8.0=first"


@pytest.mark.long
def test_a_setting_may_select_a_file_that_was_never_deployed(fast_lab):
    web = WEB | {"volumes": ["./${SITE:-a}.conf:/${SITE:-a}.conf:ro"]}
    ada = ahead.start(fast_lab, {"web": web}, {"a.conf": "a", "b.conf": "b"})
    ada.must("pulumi config set variables.SITE b --path -s prod")

    ada.must(UP)

    assert ahead.list_mounted(fast_lab, "web") == ["b.conf"]


@pytest.mark.long
def test_a_variable_that_main_no_longer_uses_must_stay_until_the_release(fast_lab):
    ada = ahead.start(
        fast_lab, {"web": WEB | {"environment": {"KEY": "${API_KEY:-none}"}}}
    )
    ada.compose({"web": WEB})
    ada.set("prod", variables=None)
    ada.commit()
    specs = fast_lab.specs("prod")

    refused = ada.run(UP)

    assert (refused.code, fast_lab.specs("prod")) == (1, specs)
    assert (
        "The deployed files of application 'notes' still use API_KEY, for which the stack no "
        "longer has a value. Set each value again, until the next release. To deploy the "
        "checkout's files instead, run 'azure-swarm up --keep-images --use-checkout -s prod "
        "--cloud azure'."
    ) in ahead.unwrap(refused.text)
    ahead.set_key(ada, "second-key")
    ada.must(UP)
    assert ahead.read_variables(fast_lab) == {"KEY": "second-key"}


def test_a_secret_that_main_no_longer_uses_does_not_fall_back_to_its_template(fast_lab):
    secrets = {"token": {"file": "token.example"}}
    ada = fast_lab.start(
        {"web": WEB | {"secrets": ["token"]}}, {"token.example": "x"}, secrets=secrets
    )
    ada.must("pulumi config set secrets.token real-token --path --secret")
    ada.must("up --yes")
    ada.compose({"web": WEB})
    ada.set("dev", secrets=None)

    assert "still use secrets.token" in ahead.unwrap(ada.run(KEEP).text)


@pytest.mark.long
def test_a_variable_that_main_still_uses_can_be_removed(fast_lab):
    web = WEB | {"environment": {"KEY": "${API_KEY:-none}"}}
    ada = ahead.start(fast_lab, {"web": web})
    ada.compose({"web": web, "worker": WORKER})
    ada.set("prod", variables=None)

    ada.must(UP)

    assert ahead.read_variables(fast_lab) == {"KEY": "none"}


@pytest.mark.long
def test_settings_for_the_next_release_cause_no_complaint(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED})
    ada.compose({"web": KEYED, "worker": WORKER | {"environment": ["QUEUE=${QUEUE}"]}})
    ada.must("pulumi config set variables.QUEUE mail --path -s prod")
    ada.set("prod", replicas={"worker": 2})

    assert "has no effect" not in ada.must(UP).text


@pytest.mark.parametrize(("published", "code"), [("8080:80", 1), ("80:80", 0)])
def test_a_port_closes_only_if_main_has_not_moved_it(fast_lab, published, code):
    ada = ahead.start(fast_lab, {"web": KEYED | {"ports": ["80:80"]}}, publicPorts=[80])
    ada.compose({"web": KEYED | {"ports": [published]}, "worker": WORKER})
    ada.set("prod", publicPorts=[8080])

    result = ada.run(UP)

    assert result.code == code
    refusal = "still publish the ports [80], which this update would close"
    assert (refusal in ahead.unwrap(result.text)) == bool(code)


@pytest.mark.long
def test_the_first_update_after_older_defaults_keeps_the_deployed_files(lab):
    bob = recorded_team.restore("b4495a7/team-defaults-2", lab)
    running = lab.running("prod")
    bob.compose({"web": WEB})
    released_version.consent(bob, "prod")

    assert WAITING in bob.must(UP).text
    assert lab.running("prod") == running


@pytest.mark.long
def test_files_above_the_limit_are_compared_by_their_hashes(fast_lab, monkeypatch):
    monkeypatch.setattr(deployed_files, "MOST_MIB", 0)
    ada = get_ahead(fast_lab)
    commit = ada.git("rev-parse", "HEAD~1")[:10]
    running = fast_lab.running("prod")
    ahead.set_key(ada, "second-key")

    refused = ada.run(UP)

    assert refused.code == 1
    assert (
        "This checkout differs from the deployed files of application 'notes' in compose.yaml. "
        "The deployed files are not stored, because they have more than 0 MiB. To change only "
        f"settings, first run 'git restore --source={commit} -- :/compose.yaml'. To deploy these "
        "edits with the running images, run 'azure-swarm up --keep-images --use-checkout -s prod "
        "--cloud azure'."
    ) in ahead.unwrap(refused.text)
    for _ in range(2):
        ahead.restore(ada, ada.run(UP))
        ada.must(UP)
        ada.git("restore", ".")
    assert fast_lab.running("prod") == running
    assert ahead.read_variables(fast_lab)["API_KEY"] == "second-key"


def change_both(lab, version):
    """Deploy a web service and a worker, and then commit new code and a new command."""
    services = {"web": WEB | {"depends_on": ["worker"]}, "worker": WORKER}
    ada = lab.start(services)
    ada.must("up --yes")
    ada.compose(services | {"worker": WEB | {"command": ["consume"]}})
    ada.code(version)
    ada.commit()
    return ada


def read_worker_command(lab):
    return Service(lab.specs()["notes_worker"]).container["Args"]


def test_after_a_partial_failure_the_user_chooses_the_files(fast_lab):
    ada = change_both(fast_lab, "v2")
    fast_lab.fails = lambda one: (
        fast_lab.describe(one["Image"]) == "v2" and "Args" not in one
    )
    assert ada.run("up --yes").code == 1
    commit = ada.git("rev-parse", "HEAD~1")[:10]

    refused = ada.run(KEEP)
    assert (
        "An unfinished update has changed only some services of application 'notes', so no set "
        "of its files suits all of them. For the files from before that update, first run 'git "
        f"restore --source={commit} -- :/compose.yaml'. To deploy the checkout's files with the "
        "running images, run 'azure-swarm up --keep-images --use-checkout --cloud azure', and "
        "check its preview."
    ) in ahead.unwrap(refused.text)
    assert read_worker_command(fast_lab) == ["consume"]
    ahead.restore(ada, refused)
    ahead.use_checkout(ada, refused)

    assert read_worker_command(fast_lab) == ["work"]
    assert "unfinished update" not in ada.must(KEEP).text


@pytest.mark.long
@pytest.mark.parametrize("is_reverted", [False, True])
def test_the_rollback_of_a_failed_promotion_brings_back_its_earlier_files(
    fast_lab, is_reverted
):
    web = KEYED | {"depends_on": ["api"]}
    ada = ahead.start(fast_lab, {"web": web, "api": WORKER, "worker": WORKER})
    running = fast_lab.running("prod")
    mailer = WORKER | {"depends_on": ["web"]}
    ada.compose({"web": web, "api": WEB | {"command": ["new"]}, "mailer": mailer})
    ada.release("v2", "test")
    fast_lab.fails = lambda one: (
        fast_lab.describe(one["Image"]) == "v2" and "Args" not in one
    )
    assert ada.run(PROMOTE).code == 1
    ada.must("rollback -s prod --yes")
    if is_reverted:
        notes.revert(ada)
    ahead.set_key(ada, "second-key")

    ada.must(UP)

    assert fast_lab.running("prod") == running
    assert Service(fast_lab.specs("prod")["notes_api"]).container["Args"] == ["work"]
    assert ahead.read_variables(fast_lab)["API_KEY"] == "second-key"


@pytest.mark.long
def test_a_rollback_that_cannot_help_a_promoted_stack_advises_a_promotion(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED, "worker": WORKER})
    ada.compose({"web": KEYED})
    ahead.ship(ada)
    advice = ahead.unwrap(ada.run("rollback -s prod --yes").text).partition(
        "Revert the"
    )[2]
    notes.revert(ada)

    for line in re.findall(r"'azure-swarm (.*?)'", advice):
        ada.must(f"{line} --yes", cloud=None)

    assert fast_lab.tasks("notes_worker", "prod")


@pytest.mark.long
def test_a_killed_release_does_not_get_the_older_files(fast_lab):
    ada = change_both(fast_lab, "v2")
    with kills.Kill(lambda: fast_lab.running()["worker"] == "v2") as kill:
        ada.run("up --yes")
    ada.pulumi("cancel --yes -s dev")

    refused = ada.run(KEEP)
    ahead.use_checkout(ada, refused)

    assert (kill.has_happened, refused.code) == (True, 1)
    assert read_worker_command(fast_lab) == ["consume"]


@pytest.mark.long
def test_a_failed_or_killed_change_of_settings_keeps_the_files(fast_lab):
    ada = get_ahead(fast_lab)
    running = fast_lab.running("prod")
    fast_lab.fails = lambda container: "API_KEY=wrong-key" in container.get("Env", ())
    ahead.set_key(ada, "wrong-key")
    assert ada.run(UP).code == 1
    ahead.set_key(ada, "second-key")
    with kills.Kill(
        lambda: ahead.read_variables(fast_lab)["API_KEY"] == "second-key"
    ) as kill:
        ada.run(UP)
    ada.pulumi("cancel --yes -s prod")

    ada.must(UP)

    assert kill.has_happened
    assert fast_lab.running("prod") == running


def test_a_release_that_changed_no_service_leaves_the_files(fast_lab):
    ada = change_both(fast_lab, "typo")
    assert ada.run("up --yes").code == 1

    assert WAITING in ada.must(KEEP).text
    assert read_worker_command(fast_lab) == ["work"]


@starting_points.shared
def approve_older_release(lab):
    """Release 2 is approved, and release 3 has another migration."""
    ada = ahead.start(lab, ahead.MIGRATED, ahead.SCHEMA)
    ada.release("v2", "test")
    ada.write("sql/V2.sql", "ALTER TABLE notes RENAME body TO content;")
    ada.release("v3", "test")
    return ada


def test_a_promotion_refuses_the_migration_of_a_later_release(fast_lab):
    ada = approve_older_release(fast_lab)
    commit = ada.git("rev-parse", "HEAD~1")[:10]

    refused = ada.run(f"{PROMOTE} --release 2")
    ahead.restore(ada, refused)
    ada.must(f"{PROMOTE} --release 2")

    assert (
        "These files of notes have changed since release 2: sql/V2.sql. They were not tested "
        "with its code. To promote the release as it was tested, first run 'git restore "
        f"--source={commit} -- :/sql/V2.sql'. To deploy these edits too, add --use-checkout."
    ) in ahead.unwrap(refused.text)
    assert fast_lab.running("prod")["web"] == "v2"
    assert ahead.list_mounted(fast_lab, "migrate") == ["V1.sql"]
    ada.git("restore", ".")
    assert f"{WAITING} of commit {commit}." in ada.must(UP).last


@pytest.mark.long
def test_a_promotion_with_newer_files_names_them(fast_lab):
    ada = approve_older_release(fast_lab)
    line = "promote --from test -s prod --release 2 --use-checkout"

    result = ada.must(line, answer="yes")

    assert "have changed since release 2: sql/V2.sql." in ahead.unwrap(result.asked[0])
    assert ahead.list_mounted(fast_lab, "migrate") == ["V1.sql", "V2.sql"]


@pytest.mark.long
def test_an_approved_release_is_promoted_after_main_has_moved_and_added_builds(
    fast_lab,
):
    ada = ahead.start(fast_lab, {"web": KEYED})
    ada.release("v2", "test")
    ada.git("mv", "web", "app")
    ada.compose({"web": KEYED | {"build": "app"}, "worker": WORKER | {"build": "app"}})
    ada.commit()
    ada.must("up -s test --yes")

    ahead.restore(ada, ada.run(f"{PROMOTE} --release 2"))
    ada.must(f"{PROMOTE} --release 2")

    assert fast_lab.running("prod") == {"web": "v2"}


@pytest.mark.long
def test_a_promotion_ignores_the_files_that_only_one_stack_reads(fast_lab):
    override = '{"services": {"web": {"volumes": ["./%s.conf:/site.conf:ro"]}}}'
    files = {f"{stack}.conf": "old" for stack in ahead.STACKS}
    files |= {f"{stack}.yaml": override % stack for stack in ahead.STACKS}
    ada = fast_lab.start({"web": WEB}, files, stacks=ahead.STACKS)
    for stack in ahead.STACKS:
        ada.set(stack, applications=["notes=../compose.yaml", f"notes=../{stack}.yaml"])
    ahead.ship(ada)
    for stack in ahead.STACKS:
        ada.write(f"{stack}.conf", "new")
    ada.commit()

    assert "have changed" not in ada.must(PROMOTE).text


def deploy_without_storing(lab, monkeypatch):
    """Return Ada's checkout after a promotion that, as in 0.4.0, has stored no files."""
    with monkeypatch.context() as patch:
        patch.setattr(outcomes, "_note_files", lambda *_: None)
        return ahead.start(lab, ahead.MIGRATED, ahead.SCHEMA)


def test_without_stored_files_git_shows_the_edits(fast_lab, monkeypatch):
    ada = deploy_without_storing(fast_lab, monkeypatch)
    tasks = ahead.list_tasks(fast_lab)
    ada.write("sql/V2.sql", "DROP TABLE notes;")
    ada.commit()

    refused = ada.run(UP)
    ahead.restore(ada, refused)
    ada.must(UP)
    ada.git("restore", ".")

    assert "because their last update did not record them" in ahead.unwrap(refused.text)
    assert WAITING in ada.must(UP).text
    assert ahead.list_tasks(fast_lab) == tasks


@pytest.mark.long
@pytest.mark.parametrize(
    ("edited", "code", "message"),
    [
        ("README.md", 0, "The deployed files of application 'notes' are unknown"),
        (
            "compose.yaml",
            1,
            "differs from the deployed files of application 'notes' in compose.yaml",
        ),
    ],
)
def test_a_clone_without_the_history_knows_only_the_compose_files(
    fast_lab, monkeypatch, edited, code, message
):
    ada = deploy_without_storing(fast_lab, monkeypatch)
    with (ada.folder / edited).open("a") as file:
        file.write("\n# An edit.\n")
    shutil.rmtree(ada.folder / ".git")
    ada.git("init", "--initial-branch=main")
    ada.commit()

    result = ada.run(UP)

    assert result.code == code
    assert message in ahead.unwrap(result.text)


@pytest.mark.long
def test_an_edit_that_was_committed_after_an_older_update_is_not_refused(
    fast_lab, monkeypatch
):
    ada = fast_lab.start(ahead.MIGRATED, ahead.SCHEMA)
    ada.write("sql/V1.sql", "CREATE TABLE notes (title text);")
    with monkeypatch.context() as patch:
        patch.setattr(outcomes, "_note_files", lambda *_: None)
        ada.must("up --yes")
    ada.commit()

    assert "Nothing changed." in ada.must(KEEP).text


@pytest.mark.long
def test_a_script_that_a_deployed_database_would_not_run_is_reported(fast_lab):
    db = {"image": "postgres:17", "volumes": ["./db:/docker-entrypoint-initdb.d:ro"]}
    ada = fast_lab.start({"db": db}, {"db/1.sql": "SELECT 1;"})
    first = ada.must("up --yes")
    tasks = fast_lab.tasks("notes_db")
    ada.write("db/2.sql", "SELECT 2;")
    ada.commit()

    preview = ada.must("preview")
    ada.git("mv", "db/2.sql", "2.sql")
    ada.must("up --yes")

    assert "restarts the database" not in first.text
    assert "adds 2.sql, which restarts the database" in preview.text
    assert fast_lab.tasks("notes_db") == tasks
