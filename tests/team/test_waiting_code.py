"""Settings that select code wait for a release, as the compose files do."""

import pytest

from azure_swarm.engine_api import Service
from tests import variations
from tests.team import ahead, notes, starting_points
from tests.team.ahead import AFTER_JOB, DATABASE, KEYED, PROMOTE, STACKS, UP
from tests.team.lab import FAST, WEB

_WIKI = {
    "image": "wiki:${VERSION}",
    "deploy": FAST,
    "environment": {"API_KEY": "${API_KEY}"},
}
_BLOG = 'services: {site: {image: "nginx:1", ports: ["8080:80"]}}'


def set_version(ada, version):
    for stack in STACKS:
        ada.must(f"pulumi config set variables.VERSION {version} --path -s {stack}")
    ada.commit()


@starting_points.shared
def merge_next_version(lab, **settings):
    """Return Ada's checkout, in which both stacks name version 2, and only test runs it."""
    migrate = _WIKI | {"command": ["migrate"], "restart": "no"}
    services = {"web": _WIKI | {"depends_on": AFTER_JOB}, "migrate": migrate}
    ada = ahead.start(lab, services, variables={"VERSION": "1"}, **settings)
    set_version(ada, 2)
    ada.must("up -s test --yes")
    return ada


@pytest.mark.parametrize("settings", variations.first([{}, {"mirroredImages": ["*"]}]))
def test_a_tag_in_a_variable_waits_for_its_promotion(fast_lab, settings):
    ada = merge_next_version(fast_lab, **settings)
    running = fast_lab.running("prod")
    ahead.set_key(ada, "second-key")

    result = ada.must(UP)
    ada.must(UP)

    assert fast_lab.running("prod") == running != fast_lab.running("test")
    assert ahead.read_variables(fast_lab)["API_KEY"] == "second-key"
    assert (
        "Application 'notes' keeps its deployed image tags, and wiki:2 waits for the next "
        "release. To deploy it now, with the checkout's files, run 'azure-swarm up"
    ) in ahead.unwrap(result.text)
    ada.must(PROMOTE)
    assert fast_lab.running("prod") == fast_lab.running("test")


@pytest.mark.long
def test_a_tag_that_was_deployed_on_request_stays(fast_lab):
    ada = merge_next_version(fast_lab)

    ahead.use_checkout(ada, ada.must(UP))
    later = ada.must(UP)

    assert fast_lab.running("prod") == fast_lab.running("test")
    assert "waits" not in later.text


@pytest.mark.long
def test_a_reverted_setting_does_not_bring_back_a_rejected_pulled_image(fast_lab):
    def make_services(tag):
        queue = {"API_KEY": "${API_KEY}", "QUEUE": "${QUEUE:-sync}"}
        return {"web": _WIKI | {"image": f"wiki:{tag}", "environment": queue}}

    ada = ahead.start(fast_lab, make_services(1))
    running = fast_lab.running("prod")
    ada.compose(make_services(2))
    for stack in STACKS:
        ada.must(f"pulumi config set variables.QUEUE redis --path -s {stack}")
    ahead.ship(ada)
    ada.must("rollback -s prod --yes")
    notes.revert(ada)

    ada.must(UP)

    assert fast_lab.running("prod") == running


def list_applications(ada, *others, **settings):
    for stack in STACKS:
        ada.set(stack, applications=["notes=../compose.yaml", *others], **settings)


@starting_points.shared
def start_with_blog(lab):
    ada = lab.start({"web": WEB}, {"blog/compose.yaml": _BLOG}, stacks=STACKS)
    list_applications(ada, "blog=../blog/compose.yaml", publicPorts=[8080])
    ahead.ship(ada)
    return ada


@pytest.mark.parametrize("is_deleted", variations.first([False, True]))
def test_an_application_that_main_has_removed_stays_until_the_release(
    fast_lab, is_deleted
):
    ada = start_with_blog(fast_lab)
    tasks = ahead.list_tasks(fast_lab)
    list_applications(ada)
    if is_deleted:
        ada.git("rm", "-r", "blog")
    ada.commit()

    result = ada.must(f"{UP} --keep-images")
    ada.must(UP)

    assert ahead.list_tasks(fast_lab) == tasks
    assert "no longer lists 'blog', which stays until" in ahead.unwrap(result.text)
    ahead.use_checkout(ada, result)
    assert list(fast_lab.specs("prod")) == ["notes_web"]


@pytest.mark.long
def test_the_port_of_an_application_that_stays_is_not_closed(fast_lab):
    ada = start_with_blog(fast_lab)
    list_applications(ada, publicPorts=[])
    ada.commit()

    refused = ada.run(UP)

    assert refused.code == 1
    assert "'blog' still publish the ports" in ahead.unwrap(refused.text)


@pytest.mark.long
def test_an_application_that_main_has_added_waits_for_its_release(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED, "db": DATABASE})
    ada.write("blog/compose.yaml", "services: {site: {build: .}}")
    ada.code("b1", "blog")
    list_applications(ada, "blog=../blog/compose.yaml", replicas={"site": 2})
    ada.release("v2", "test")
    ahead.set_key(ada, "second-key")

    result = ada.must(UP)

    assert sorted(fast_lab.specs("prod")) == ["notes_db", "notes_web"]
    assert ahead.read_variables(fast_lab)["API_KEY"] == "second-key"
    assert "also lists 'blog', which waits for" in ahead.unwrap(result.text)
    ada.must(PROMOTE)
    assert len(fast_lab.tasks("blog_site", "prod")) == 2


@pytest.mark.long
def test_one_commit_renames_a_scaled_service_for_an_update_and_for_its_release(
    fast_lab,
):
    ada = ahead.start(fast_lab, {"web": KEYED, "worker": WEB}, replicas={"worker": 2})
    ada.compose({"web": KEYED, "jobs": WEB})
    for stack in STACKS:
        ada.set(stack, replicas={"worker": 2, "jobs": 2})
    ada.release("v2", "test")

    ada.must(UP)
    promoted = ada.must(PROMOTE)

    assert len(fast_lab.tasks("notes_jobs", "prod")) == 2
    assert "Correct or remove that key." in ahead.unwrap(promoted.text)


def move_mail_server(lab, *, after_bad_code):
    """Return Ada's checkout after a release that has changed only SMTP_HOST."""
    web = WEB | {"environment": {"SMTP_HOST": "${SMTP_HOST}"}}
    ada = ahead.start(lab, {"web": web}, variables={"SMTP_HOST": "old"})
    if after_bad_code:
        ada.code("v2")
        ahead.ship(ada)
    ada.must("pulumi config set variables.SMTP_HOST new --path -s prod")
    ada.commit()
    ada.must(UP)
    return ada


@pytest.mark.long
def test_a_rollback_of_code_leaves_a_later_setting_to_the_user(fast_lab):
    ada = move_mail_server(fast_lab, after_bad_code=True)

    result = ada.must("rollback 1 -s prod --yes")
    ada.must("rollback -s prod --yes")
    ada.must(UP)

    assert fast_lab.running("prod") == {"web": "v1"}
    assert ahead.read_variables(fast_lab) == {"SMTP_HOST": "new"}
    assert (
        "Service notes_web keeps what was changed without new code: variable SMTP_HOST. To undo "
        "that too, revert the setting, and run 'azure-swarm up --keep-images -s prod"
    ) in ahead.unwrap(result.text)
    ada.must("pulumi config set variables.SMTP_HOST old --path -s prod")
    ada.must(f"{UP} --keep-images")
    ada.must(UP)
    assert fast_lab.running("prod") == {"web": "v1"}
    assert ahead.read_variables(fast_lab) == {"SMTP_HOST": "old"}


@pytest.mark.long
@pytest.mark.parametrize(("after_bad_code", "line"), [(False, "1"), (True, "")])
def test_a_rollback_of_only_a_setting_restores_it(fast_lab, after_bad_code, line):
    ada = move_mail_server(fast_lab, after_bad_code=after_bad_code)

    ada.must(f"rollback {line} -s prod --yes")

    assert ahead.read_variables(fast_lab) == {"SMTP_HOST": "old"}


@pytest.mark.parametrize("option", variations.first(["", "--keep-images"]))
def test_edits_with_the_running_images_upgrade_no_database_then_or_later(
    fast_lab, option
):
    ada = ahead.start(fast_lab, {"web": KEYED, "db": DATABASE})
    running = fast_lab.running("prod")
    web = WEB | {"environment": KEYED["environment"] | {"POOL": "20"}}
    newer = DATABASE | {"image": "mysql:8.4"}
    ada.compose({"web": web, "db": newer}, volumes=notes.VOLUMES)
    ada.release("v2", "test")

    ahead.use_checkout(ada, ada.must(f"{UP} {option}"))
    later = ada.must(UP)

    assert fast_lab.running("prod") == running
    assert ahead.read_variables(fast_lab)["POOL"] == "20"
    ahead.use_checkout(ada, later)
    assert fast_lab.running("prod")["db"] == fast_lab.running("test")["db"]


@pytest.mark.long
def test_a_promotion_names_each_changed_tag(fast_lab):
    ada = merge_next_version(fast_lab)

    assert "Service notes_web changes from wiki:1 to wiki:2." in ada.must(PROMOTE).text


@pytest.mark.long
def test_a_rollback_of_code_restores_a_later_command(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED | {"command": ["serve"]}})
    ada.code("v2")
    ahead.ship(ada)
    ada.compose({"web": KEYED | {"command": ["serve", "--new-in-v2"]}})
    ada.commit()
    ada.must(f"{UP} --keep-images --use-checkout")

    ada.must("rollback 1 -s prod --yes")

    assert Service(fast_lab.specs("prod")["notes_web"]).container["Args"] == ["serve"]
