"""What an `up` records, which images it keeps, and what it says after a failure."""

import datetime
import json

import pytest

from azure_swarm.operate.registry import uses
from azure_swarm.releases import origins, record, storage
from tests import variations
from tests.team import notes, starting_points
from tests.team.lab import WEB


@pytest.fixture
@starting_points.shared
def ada(fast_lab):
    checkout = fast_lab.start({"web": WEB})
    checkout.release("v1")
    return checkout


def test_a_release_has_the_commit_and_the_person(ada):
    commit = ada.git("rev-parse", "HEAD")
    ada.code("v2")
    ada.must("up --yes")

    second, first = ada.must("releases --json").json
    row = ada.must("releases").stdout.splitlines()[1].split()

    assert (first["commit"], first["dirty"], first["person"]) == (commit, False, "ada")
    assert ada.lab.describe(second["images"]["notes_web"]) == "v2"
    assert [row[0], *row[3:]] == ["2", f"{commit[:10]}-dirty", "ada", "runs", "now"]


@pytest.mark.long
def test_every_change_of_a_service_is_a_release_and_nothing_else_is(ada):
    ada.compose({"web": {**WEB, "environment": {"MODE": "fast"}}})
    ada.pulumi(notes.PLAIN_UP)
    ada.code("v2")
    ada.pulumi(notes.PLAIN_UP)
    ada.must("refresh --yes")
    ada.set("dev", tags={"team": "notes"})
    ada.must("up --yes")

    assert notes.list_numbers(ada) == ["3 runs", 2, 1]


@pytest.mark.long
def test_the_list_is_bounded(ada, monkeypatch):
    monkeypatch.setattr(record, "_KEPT", 2)

    notes.release(ada, "v2", "v3")

    assert notes.list_numbers(ada) == ["3 runs", 2]


@pytest.mark.parametrize("version", variations.first(["broken", "typo"]))
def test_the_good_commit_restarts_nothing_from_another_machine(ada, version):
    bob = ada.clone("bob")
    ada.code(version)
    assert ada.run("up --yes").code
    tasks = ada.lab.tasks("notes_web")

    bob.must("up --yes")
    bob.must("up --yes")

    assert ada.lab.tasks("notes_web") == tasks
    assert notes.list_numbers(bob) == ["1 runs"]


@pytest.mark.long
def test_a_plain_refresh_on_a_new_runner_restarts_nothing(ada):
    tasks = ada.lab.tasks("notes_web")
    runner = ada.clone("runner")

    assert runner.pulumi("refresh -s dev --yes").code == 0
    runner.must("up --yes")

    assert ada.lab.tasks("notes_web") == tasks


@pytest.mark.long
def test_an_image_that_the_registry_has_lost_is_replaced(ada):
    ada.lab.registries.delete(notes.read_web(ada.lab).image)
    bob = ada.clone("bob")

    bob.must("refresh --yes")
    bob.must("up --yes")

    assert ada.lab.registries.find_digest(notes.read_web(ada.lab).image)


@pytest.mark.parametrize("mirrored", variations.first([[], ["*"]]))
def test_a_tag_keeps_its_digest_until_the_user_pulls(fast_lab, mirrored):
    ada = fast_lab.start({"cache": {"image": "nginx:1"}})
    ada.set("dev", mirroredImages=mirrored)
    ada.must("up --yes")
    fast_lab.tags["nginx:1"] = "second"

    ada.must("up --yes")
    kept = fast_lab.running()
    ada.must("up --yes --pull")
    pulled = fast_lab.running()
    ada.must("rollback --yes")
    ada.must("up --yes")

    assert kept == fast_lab.running() == {"cache": "nginx:1=first"}
    assert pulled == {"cache": "nginx:1=second"}


@pytest.mark.long
def test_hosts_change_without_a_build_or_a_moved_tag(fast_lab):
    ada = fast_lab.start({"web": WEB, "cache": {"image": "nginx:1"}})
    ada.set("dev", resolveImage="always")
    ada.release("v1")
    bob = ada.clone("bob")
    bob.code("v2")
    bob.set("dev", workers=1)
    fast_lab.tags["nginx:1"] = "second"

    bob.must("up --yes --keep-images")

    assert bob.builds == []
    assert len(fast_lab.machines["dev"].swarm.nodes) == 2
    assert fast_lab.running() == {"web": "v1", "cache": "nginx:1=first"}
    bob.must("up --yes")
    assert fast_lab.running() == {"web": "v2", "cache": "nginx:1=second"}


@pytest.mark.long
def test_images_are_kept_after_a_failed_build(ada):
    ada.code("typo")
    assert ada.run("up --yes").code

    ada.must("up --yes --keep-images")

    assert ada.builds == ["v1", "typo"]
    assert ada.lab.running() == {"web": "v1"}


@pytest.mark.long
def test_hosts_can_change_after_a_failed_migration(fast_lab):
    ada = fast_lab.start({"migrate": notes.JOB})
    ada.release("v1")
    ada.code("broken")
    assert ada.run("up --yes").code

    ada.must("up --yes --keep-images")

    assert fast_lab.running() == {"migrate": "v1"}


@pytest.mark.long
def test_a_service_that_succeeded_in_a_failed_up_keeps_its_digest(fast_lab):
    ada = fast_lab.start({"web": WEB, "api": notes.API}, notes.make_context("api"))
    ada.release("v1")
    ada.code("v2", "api")
    ada.commit()
    ada.code("typo")
    assert ada.run("up --yes").code
    tasks = fast_lab.tasks("notes_api")
    runner = ada.clone("runner")

    assert runner.pulumi("refresh -s dev --yes").code == 0
    runner.must("up --yes")

    assert fast_lab.tasks("notes_api") == tasks


@pytest.mark.long
def test_a_new_service_has_no_image_to_keep(ada):
    ada.code("v1", "api")
    ada.compose({"web": WEB, "api": notes.API})

    result = ada.run("up --yes --keep-images --use-checkout")

    assert result.code
    assert "Service 'notes_api' has no running image to keep" in result.text
    assert ada.lab.running() == {"web": "v1"}


@pytest.mark.long
@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("up --keep-images --pull", "--keep-images cannot be combined with --pull"),
        ("up --build", "Remove the settings imagesFrom and imageDigests first"),
        ("rollback 1 --lift", "--lift can only be combined with --application"),
    ],
)
def test_options_that_cannot_take_effect_are_refused(fast_lab, line, expected):
    ada = fast_lab.start({"web": WEB})
    ada.set("dev", imagesFrom="test")

    result = ada.run(line)

    assert result.code == 1
    assert expected in result.last


@pytest.mark.long
def test_a_checkout_without_the_running_commit_gets_a_warning(ada):
    bob = ada.clone("bob")
    ada.release("v2")

    stale = bob.must("preview")
    bob.pull(ada)

    assert "does not contain commit" in stale.text
    assert "does not contain commit" not in bob.must("preview").text


@pytest.mark.parametrize("output", variations.first(["--summary", "--verbose"]))
def test_a_failed_up_ends_with_its_cause_the_next_step_and_the_verdict(ada, output):
    ada.code("broken")

    result = ada.run(f"up --yes {output}")

    ending = result.text.partition("The update failed.\n")[2]
    cause, *_, outcome, advice, verdict = filter(None, ending.splitlines())
    assert result.code
    assert cause.startswith("  Service 'notes_web' failed")
    assert "was restored to its previous version" in outcome
    assert advice == "After fixing the cause, run 'azure-swarm up --cloud azure'."
    assert verdict.startswith(
        "Serving, but the last update failed to deploy notes_web. Release 1"
    )


@pytest.mark.long
def test_a_stack_records_the_version_that_deployed_it(ada, monkeypatch):
    monkeypatch.setattr("azure_swarm.__version__", "0.9.0")
    ada.code("v2")
    ada.pulumi(notes.PLAIN_UP)
    monkeypatch.setattr("azure_swarm.__version__", "0.10.0")

    # A rollback changes services, but does not upgrade the stack.
    ada.must("rollback --yes")
    assert "Last deployed with azure-swarm 0.9.0" in ada.must("status").stdout

    assert "downgrade" not in ada.must("up --yes").text
    assert ada.must("status --json").json["deployed_with"] == "0.10.0"


def test_an_older_version_warns_before_it_downgrades_a_stack(ada, monkeypatch):
    monkeypatch.setattr("azure_swarm.__version__", "0.10.0")
    ada.must("up --yes")
    monkeypatch.setattr("azure_swarm.__version__", "0.9.0")

    warning = " ".join(ada.must("preview").text.split())
    monkeypatch.setattr("azure_swarm.__version__", "0.10.0")

    assert "deployed with azure-swarm 0.10.0, but you are running 0.9.0" in warning
    assert "downgrade" not in ada.must("preview").text


@pytest.mark.long
def test_services_outside_compose_files_are_in_the_same_releases(fast_lab):
    ada = fast_lab.start({"web": WEB})
    program = """
from azure_swarm import AccessOptions, Cluster, transformations
from azure_swarm.providers.swarm import sdk

transformations.add_tags({})
access = AccessOptions(operator_networks=("203.0.113.0/24",))
files = {"notes": "../compose.yaml"}
swarm = Cluster("", {"access_options": access, "applications": files}).swarm
spec = {"TaskTemplate": {"ContainerSpec": {"Image": "nginx:%s"}}, "Mode": {"Replicated": {}}}
sdk.Service("own", {"name": "own_proxy", "spec": spec}, swarm.make_options(None, swarm.managers))
"""
    for number in (1, 2):
        ada.write("deploy/__main__.py", program % number)
        ada.release(f"v{number}")

    ada.must("rollback --yes")

    assert fast_lab.running() == {"web": "v1", "own_proxy": "nginx:1=first"}
    assert notes.list_numbers(ada) == [2, "1 runs"]


@pytest.mark.long
def test_a_targeted_update_does_not_record_what_it_has_skipped(lab):
    ada = lab.start({"web": WEB})
    ada.release("v1")
    ada.code("v2")

    assert ada.pulumi(f"{notes.PLAIN_UP} --target '**:ResourceGroup::**'").code == 0
    skipped = notes.list_numbers(ada)
    ada.must("up --yes")

    assert skipped == ["1 runs"]
    assert lab.running() == {"web": "v2"}


@pytest.mark.long
def test_a_build_that_the_user_replaces_is_deployed(lab):
    ada = lab.start({"web": WEB})
    ada.release("v1")
    image = notes.read_web(lab).image

    result = ada.clone("bob").pulumi(f"{notes.PLAIN_UP} --replace '**:RemoteImage::*'")

    assert result.code == 0
    assert notes.read_web(lab).image != image


@pytest.mark.parametrize(
    ("days", "kept"), variations.first([(25, "bcd"), (35, "abcd"), (5, "cd")])
)
def test_the_registry_keeps_recent_releases_and_the_one_before(
    fast_lab, monkeypatch, days, kept
):
    ada = fast_lab.start({"web": WEB})
    for age, version in zip((40, 30, 20, 10), "abcd", strict=True):
        time = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=age)
        origin = origins.Origin(time.isoformat())
        monkeypatch.setattr(
            origins, "read_checkout", lambda _folder, origin=origin: origin
        )
        ada.release(version)
    used = uses.Uses()
    monkeypatch.setattr(uses, "Uses", lambda: used)
    monkeypatch.setattr(uses, "list_running", lambda _stack: [])

    ada.must(f"clean-registry --days {days} --yes")

    assert {fast_lab.registries.versions[digest] for digest in used.digests} == set(
        kept
    )


def test_fields_of_a_later_version_are_ignored():
    outputs = storage.encode(record.Record(platform="linux/arm64"), str)
    outputs["data"] = json.dumps({**json.loads(outputs["data"]), "later": 1})

    assert storage.decode(outputs) == record.Record(platform="linux/arm64")
