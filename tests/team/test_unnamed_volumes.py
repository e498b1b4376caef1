"""A release runs its own files, or is refused before it changes anything."""

import pytest

from azure_swarm.engine_api import homes
from tests.team import outages, released_version, starting_points
from tests.team.data_story import UP, service
from tests.team.lab import WEB

_APP = "FROM scratch\nWORKDIR /app\nCOPY . .\n"
_HIDING = f"{_APP}VOLUME /app\n"
_REFUSAL = "hide the code of this release"
_WARNING = "Its next image will be refused"
_EPHEMERAL = {"labels": {"azure-swarm.ephemeral": "/app"}}
_PROMOTE = "promote --from test -s prod --yes"
_MIGRATE = {"build": "job", "deploy": {"mode": "replicated-job"}}
_FILES = {"job/Dockerfile": _APP, "job/version": "v1"}


def _create(lab, dockerfile=_HIDING, stacks=("dev",)):
    ada = lab.start({"migrate": _MIGRATE, "web": WEB}, _FILES, stacks)
    ada.write("web/Dockerfile", dockerfile)
    ada.commit()
    return ada


@starting_points.shared
def _deploy(lab, dockerfile=_HIDING):
    ada = _create(lab, dockerfile)
    ada.must(UP)
    return ada


def _change(ada, version):
    ada.write("web/version", version)
    ada.write("job/version", version.replace("broken", "v0"))
    ada.commit()


def _mount(ada, *volumes, deploy=None):
    web = service(*volumes, build="web", deploy=deploy)
    named = {mount.partition(":")[0]: {} for mount in volumes if ":" in mount}
    ada.compose({"migrate": _MIGRATE, "web": web}, volumes=named)
    ada.commit()


def _refuse(lab, run, line=UP, stack="dev"):
    """Return the output of a command that is refused without a change to a service or job."""
    before = repr(lab.specs(stack)), lab.tasks("notes_migrate", stack, "complete")
    result = run(line)
    assert result.code != 0
    assert _REFUSAL in result.text
    after = repr(lab.specs(stack)), lab.tasks("notes_migrate", stack, "complete")
    assert after == before
    return result.text


def _follow_advice(lab, ada):
    """Deploy the advised label and volume, and check that the uploads stay."""
    volumes = lab.machines["dev"].volumes
    uploads = volumes.put_on_disk("notes_web.app", "media")
    _mount(ada, "media:/app/media", deploy=_EPHEMERAL)

    assert "its first image" not in ada.must(UP).text

    assert homes.list_volumes(lab.specs()["notes_web"]) == ["notes_media"]
    assert volumes.read("notes_web", "/app/media")[:1] == uploads


def test_changed_code_is_refused_until_the_advice_is_followed(fast_lab):
    ada = _create(fast_lab)
    assert _WARNING in ada.must(UP).text
    _change(ada, "v2")

    _refuse(fast_lab, ada.run)
    assert (
        "Service 'notes_web' has the volume 'notes_web.app' at /app, which keeps the files "
        "of its first image. It may hide the code of this release. If /app has only data, "
        "or to keep the old code, add 'web.app:/app' to the service's volumes, and "
        "'web.app: {name: notes_web.app}' to the top-level volumes. To use each release's "
        "files, add 'azure-swarm.ephemeral: /app' to the service's deploy.labels "
        "(or append ',/app' if that label exists). In the "
        "same update, mount a new named volume at each folder inside /app where this "
        "service has stored data, such as uploads: 'up' copies the files there. The "
        "service loses all other data in /app, such as an SQLite file."
    ) in _refuse(fast_lab, ada.clone("bob").run)
    _follow_advice(fast_lab, ada)

    assert fast_lab.running() == {"migrate": "v2", "web": "v2"}


def test_plain_pulumi_is_refused_before_it_builds_or_adds_a_host(any_lab):
    lab = any_lab
    ada = _deploy(lab)
    hosts = set(lab.machines["dev"].all)
    ada.set("dev", workers="1")
    _change(ada, "v2")

    output = _refuse(lab, ada.pulumi, "up -s dev --yes --skip-preview")

    assert "never awaited" not in output
    assert "v2" not in ada.builds
    assert set(lab.machines["dev"].all) == hosts


def test_a_named_volume_at_the_same_path_keeps_the_old_files(fast_lab):
    ada = _deploy(fast_lab)
    volumes = fast_lab.machines["dev"].volumes
    rows = volumes.read("notes_web")
    _change(ada, "v2")
    web = service("web.app:/app", build="web")
    named = {"web.app": {"name": "notes_web.app"}}
    ada.compose({"migrate": _MIGRATE, "web": web}, volumes=named)

    text = ada.must(UP).text

    assert "its first image" not in text
    assert "copied" not in text

    assert volumes.read("notes_web")[: len(rows)] == rows != []


@pytest.mark.parametrize(
    "dockerfile",
    [
        f"{_APP}VOLUME /tmp /var/log/app /app/logs /var/cache/nginx\n",
        "FROM redis:8\nCOPY version /\nVOLUME /data\n",
    ],
    ids=["disposable", "database"],
)
def test_temporary_files_logs_and_databases_need_no_answer(fast_lab, dockerfile):
    ada = _deploy(fast_lab, dockerfile)
    _change(ada, "v2")

    assert "its first image" not in ada.must(UP).text

    assert fast_lab.running()["web"] == "v2"


def test_a_theme_that_the_entrypoint_copies_once_is_refused(fast_lab):
    fast_lab.image_volumes["wordpress:6"] = ["/var/www/html"]
    ada = _deploy(fast_lab, "FROM wordpress:6\nCOPY version /usr/src/wordpress/\n")
    _change(ada, "v2")

    assert "ephemeral: /var/www/html" in _refuse(fast_lab, ada.run)


def test_the_label_alone_is_reported_and_can_be_undone(fast_lab):
    ada = _deploy(fast_lab)
    volumes = fast_lab.machines["dev"].volumes
    uploads = volumes.put_on_disk("notes_web.app", "media")
    _change(ada, "v2")
    _mount(ada, deploy=_EPHEMERAL)

    assert "no longer has the files of volume 'notes_web.app'" in ada.must(UP).text

    _mount(ada, "/app")
    ada.must(f"{UP} --keep-images --use-checkout")
    _mount(ada, "media:/app/media", deploy=_EPHEMERAL)
    ada.must(UP)
    assert volumes.read("notes_web", "/app/media")[:1] == uploads


def _release_to_test_alone(ada):
    """Release v2 with the label, which the checkout then loses again."""
    _mount(ada, deploy=_EPHEMERAL)
    _change(ada, "v2")
    ada.must(f"{UP} -s test")
    _mount(ada)


@pytest.mark.long
def test_a_promotion_is_judged_by_its_image_and_not_by_the_checkout(fast_lab):
    ada = _create(fast_lab, stacks=("test", "prod"))
    ada.must(f"{UP} -s test")
    ada.must(_PROMOTE)
    _release_to_test_alone(ada)
    ada.must(f"{UP} -s prod")

    _change(ada, "v1")
    promote = f"{_PROMOTE} --use-checkout"
    _refuse(fast_lab, ada.run, promote, "prod")

    _mount(ada, deploy=_EPHEMERAL)
    ada.must(promote)
    assert fast_lab.running("prod")["web"] == "v2"


@pytest.mark.long
def test_a_stack_that_follows_another_refuses_only_a_new_image(lab):
    ada = _create(lab, stacks=("test", "prod"))
    ada.set("prod", imagesFrom="test")
    for stack in ("test", "prod", "prod"):
        ada.must(f"{UP} -s {stack}")

    _release_to_test_alone(ada)

    _refuse(lab, ada.run, "preview -s prod", "prod")
    _refuse(lab, ada.pulumi, "up -s prod --yes --skip-preview", "prod")


@pytest.mark.long
def test_commands_that_keep_the_image_are_not_refused(fast_lab, monkeypatch):
    bob = _deploy(fast_lab).clone("bob")
    _change(bob, "v2")
    outages.Outages(fast_lab, monkeypatch).hang("manager-0")

    bob.must("recover manager-0 --yes")
    bob.must(f"{UP} --keep-images")
    _refuse(fast_lab, bob.run)

    _change(bob, "v1")
    bob.write("web/untracked", "")
    bob.must(UP)


@pytest.mark.long
def test_a_failed_first_build_has_not_filled_the_volume(lab):
    ada = _create(lab)
    _change(ada, "typo")
    assert ada.run(UP).code != 0

    _change(ada, "v2")
    ada.must(UP)


@pytest.mark.long
def test_a_crashed_first_task_has_filled_the_volume(lab):
    ada = _create(lab)
    _change(ada, "broken")
    assert ada.run(UP).code != 0

    _change(ada, "v2")
    _refuse(lab, ada.run)


@pytest.mark.long
def test_a_removed_service_does_not_return_with_its_old_code(fast_lab):
    ada = _deploy(fast_lab)
    ada.compose({"migrate": _MIGRATE})
    ada.must(UP)

    _mount(ada)
    _change(ada, "v2")

    _refuse(fast_lab, ada.run)


@pytest.mark.long
def test_a_stack_of_0_3_0_can_be_rolled_back_and_repaired(lab, tmp_path):
    old = released_version.ReleasedVersion("b2562df", tmp_path / "old")
    files = {**_FILES, "web/Dockerfile": _HIDING}
    # Without a hostname, the upgrade would restart the service.
    web = WEB | {"hostname": "web"}
    ada = old.start(lab, {"migrate": _MIGRATE, "web": web}, files=files)
    for version in ("v1", "v2"):
        _change(ada, version)
        old.must(ada, UP)
    tasks = lab.tasks("notes_web")
    released_version.consent(ada, "dev")

    assert _WARNING in ada.must(UP).text
    assert lab.tasks("notes_web") == tasks
    ada.must("rollback --yes")
    ada.must(UP)
    _change(ada, "v3")
    _refuse(lab, ada.run)
    _follow_advice(lab, ada)

    assert lab.running()["web"] == "v3"
