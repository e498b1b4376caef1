"""A preview answers a reviewer's questions, and the confirmation shows the same summary."""

import pytest

from tests.team import notes, starting_points
from tests.team.lab import FAST, WEB

MARKER = "marker-5d1e7c"
OWN_RESOURCES = """
import pulumi
import pulumi_azure_native.resources

team = pulumi.ComponentResource("acme:index:Team", "billing")
pulumi_azure_native.resources.ResourceGroup(
    "reports",
    resource_group_name="reports",
    location="swedencentral",
    opts=pulumi.ResourceOptions(parent=team),
)
"""


def make_services(**web):
    return {"web": WEB | web, "db": notes.DATABASE}


@pytest.fixture
@starting_points.shared
def ada(fast_lab):
    checkout = fast_lab.start(make_services(), volumes=notes.VOLUMES)
    checkout.must("up --yes")
    return checkout


def test_the_summary_explains_every_change_that_pulumi_plans(lab):
    variables = {"MODE": "quiet", "TOKEN": "${TOKEN}", "SAME": "1"}
    ada = lab.start(
        make_services(environment=variables),
        files={".env": "TOKEN=first-value\n"},
        volumes=notes.VOLUMES,
    )
    ada.must(f"pulumi config set --secret --path variables.TOKEN old-{MARKER}")
    ada.must("up --yes")
    ada.must(f"pulumi config set --secret --path variables.TOKEN new-{MARKER}")
    services = make_services(environment=variables | {"MODE": "loud"}, ports=["80:80"])
    ada.compose(services, volumes=notes.VOLUMES)
    ada.code("v2")
    ada.set("dev", managerSize="Standard_D2as_v5", publicPorts=[80])
    program = ada.folder / "deploy/__main__.py"
    program.write_text(program.read_text() + OWN_RESOURCES)

    preview = ada.must("preview --json")
    steps = ada.pulumi("preview -s dev --json").json["steps"]

    plan = preview.json["plan"]
    changed = {step["urn"] for step in steps if step["op"] != "same"}
    assert {change["resource"] for change in plan["changes"]} == changed
    summary = preview.text.removesuffix(preview.stdout)
    unnamed = {urn.rpartition("::")[2] for urn in changed}
    unnamed -= {name for name in unnamed if name in summary}
    # The lines of an image and of a replaced host stand for these parts.
    assert unnamed == {"notes_web-build", "notes_web-push", "manager-0-99541f-settings"}
    assert "Build     image notes_web\n" in summary
    assert "Create    azure-native:resources:ResourceGroup reports\n" in summary
    assert "Replace   host manager-0: " in summary
    assert (
        "Restart   service notes_web: image, labels, ports, variable MODE, variable TOKEN\n"
    ) in summary
    assert plan["downtime"] == {
        "notes_db": "It stops while the data disk moves.",
        "notes_web": "Its only task stops before the new version starts.",
    }
    assert "Opens 80/tcp in the firewall for Internet." in summary
    month = ada.must("cost --json", cloud=None).json["month"]
    assert plan["cost"]["before"] < plan["cost"]["after"] == round(month, 2)
    assert MARKER not in preview.text


def test_the_confirmation_shows_the_preview_and_a_no_changes_nothing(fast_lab, ada):
    ada.code("v2")
    summary = ada.must("preview").stdout

    declined = ada.run("up", answer="no")

    assert "Restart   service notes_web: image\n" in summary
    assert declined.asked[0].endswith(f"{summary}Change stack dev? [yes/no] ")
    assert (declined.code, fast_lab.running()["web"]) == (1, "v1")
    ada.must("up", answer="yes")
    assert fast_lab.running()["web"] == "v2"


@pytest.mark.long
def test_a_note_appears_when_it_first_applies_and_a_warning_every_time(fast_lab):
    ada = fast_lab.start({"web": WEB | {"privileged": True, "ports": ["81:80"]}})
    ada.set("dev", publicPorts=[], backups={"schedule": "0 3 * * *", "keepDays": 7})
    ada.commit()
    first = ada.must("up --yes --json").json
    bob = ada.clone("bob")

    repeated = bob.must("preview --json").json
    bob.set("dev", registrySku="Standard")
    (changed,) = bob.must("preview --json").json["notes"]

    assert "Basic has no firewall" in str(first["notes"])
    assert "closed to the internet" in str(first["notes"])
    assert "Backups begin" in str(first["notes"])
    assert repeated["notes"] == []
    assert "services.web.privileged" in str(repeated["warnings"])
    assert "Standard has no firewall" in changed


def test_a_release_during_the_confirmation_is_not_overwritten(fast_lab, ada):
    bob = ada.clone("bob")
    ada.code("v2")

    result = ada.run("up", answer=lambda: bob.release("v3") and "yes")

    assert "Another run" in result.last
    assert (result.code, fast_lab.running()["web"]) == (1, "v3")


@pytest.mark.long
@pytest.mark.parametrize(
    ("web", "action", "reasons"),
    [
        ({"command": ["serve"]}, "restart", ["command"]),
        ({"deploy": FAST | {"replicas": 3}}, "update", ["replicas 1 -> 3"]),
        ({"deploy": FAST | {"labels": ["a=b"]}}, "update", ["labels"]),
    ],
)
def test_the_announced_restarts_are_the_real_restarts(
    fast_lab, ada, web, action, reasons
):
    ada.compose(make_services(**web), volumes=notes.VOLUMES)
    (task,) = fast_lab.tasks("notes_web")

    plan = ada.must("up --yes --json").json["plan"]

    assert plan["services"] == [
        {"action": action, "name": "notes_web", "reasons": reasons}
    ]
    has_restarted = task not in fast_lab.tasks("notes_web")
    assert has_restarted == (action == "restart") == bool(plan["downtime"])


@pytest.mark.long
def test_a_new_volume_causes_no_downtime_of_the_other_database(fast_lab, ada):
    second = notes.DATABASE | {"volumes": ["more:/var/lib/mysql"]}
    ada.compose(make_services() | {"second": second}, volumes={"data": {}, "more": {}})
    tasks = fast_lab.tasks("notes_db")

    plan = ada.must("up --yes --json").json["plan"]

    assert fast_lab.tasks("notes_db") == tasks
    assert plan["downtime"] == {}


def test_json_is_the_only_output_on_stdout_after_a_success_and_a_failure(ada):
    ada.code("v2")
    commit = ada.commit()
    released = ada.must("up --yes --json").json
    ada.code("broken")
    failed = ada.run("up --yes --json")

    assert released["releases"] == [{"number": 2, "commit": commit, "dirty": False}]
    assert "error" not in released
    assert failed.code
    assert failed.json["error"].startswith("Service 'notes_web' failed")


@pytest.mark.long
def test_a_failed_preview_prints_its_error_for_the_pull_request_and_no_plan(ada):
    ada.compose(make_services(imgae="typo"), volumes=notes.VOLUMES)

    result = ada.run("preview")

    assert result.code
    assert result.stdout.strip().startswith("The preview failed.\n")
    assert result.stdout.count("services.web.imgae") == 1


@pytest.mark.long
def test_only_verbose_shows_the_output_of_pulumi(ada):
    assert "Previewing update" in ada.must("preview --verbose").text
    assert "Previewing update" not in ada.must("preview").text
    assert "Previewing update" not in ada.must("preview --summary").text
    assert "cannot be combined" in ada.run("preview -v --json").json["error"]
