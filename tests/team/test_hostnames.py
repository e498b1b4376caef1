"""RabbitMQ stores its queues under its hostname, which must therefore outlast each task."""

from unittest import mock

import pytest

from azure_swarm.components.swarm.services import hostnames
from azure_swarm.engine_api import Service, Task
from tests.team import outages, runbooks, starting_points
from tests.team.data_story import LARGER, UP, Story, UpgradeStory, service
from tests.team.lab import WEB

QUEUE = service("queues:/var/lib/rabbitmq", image="rabbitmq:4")
NEW_NAME = hostnames.make_name("notes_queue")
UNREAD = "its current one could not be read"
PLAIN_UP = "up -s dev --yes --skip-preview"


def read_hostname(lab):
    """Return the hostname of the running container, as Docker chooses it."""
    (task_id,) = lab.tasks("notes_queue")
    task = Task(lab.machines["dev"].swarm.objects.tasks[task_id])
    return Service(task.spec).container.get("Hostname") or task.container_id[:12]


def scale(replicas):
    return QUEUE | {"deploy": QUEUE["deploy"] | {"replicas": replicas}}


@starting_points.shared
def deploy_without_name(lab, **settings):
    """Deploy the queue as older defaults did, with the hostname that Docker chooses."""
    with mock.patch.object(hostnames, "_needs_name", return_value=False):
        return Story(lab, settings, queue=QUEUE, web=WEB | {"volumes": []})


def test_a_new_service_keeps_its_name_across_restarts(fast_lab):
    story = Story(fast_lab, queue=QUEUE)

    story.ada.must("restart queue --yes")

    assert read_hostname(fast_lab) == NEW_NAME
    assert "hostname" not in story.first


def test_a_deployed_service_keeps_the_name_of_its_container_for_good(fast_lab):
    story = deploy_without_name(fast_lab)
    name = read_hostname(fast_lab)
    story.ada.code("v2")
    story.ada.commit()

    preview = story.ada.must("preview").text
    assert story.ada.pulumi(PLAIN_UP).code == 0
    assert f"keeps its current hostname {name} from now on" in preview
    assert "Restart   service notes_queue: hostname" in preview
    tasks = fast_lab.tasks("notes_queue")

    bob = story.ada.clone("bob")
    for command in ("drift", "refresh --yes", UP, "rollback 1 --yes", UP):
        assert "current hostname" not in bob.must(command).text
    assert (fast_lab.tasks("notes_queue"), read_hostname(fast_lab)) == (tasks, name)

    story.up(queue=scale(0))
    story.up(queue=None)
    story.up(queue=QUEUE)
    assert read_hostname(fast_lab) == name


@pytest.mark.long
def test_an_upgrade_does_not_run_a_finished_job_again(lab):
    seed = service("files:/u", restart="on-failure", entrypoint=["sh", "-c", "exit 0"])
    story = UpgradeStory(lab, web=service("files:/u"), seed=seed)
    story.consent()

    story.ada.must(UP)

    assert len(lab.tasks("notes_seed", state="complete")) == 1


def test_the_name_outlasts_a_disk_move_in_the_same_update(fast_lab):
    story = deploy_without_name(fast_lab)
    name = read_hostname(fast_lab)
    story.ada.set("dev", managerSize=LARGER)

    story.ada.must(UP)

    assert read_hostname(fast_lab) == name


def test_a_new_swarm_on_the_same_disk_uses_the_same_name(fast_lab, monkeypatch):
    story = deploy_without_name(fast_lab)
    name = read_hostname(fast_lab)
    story.up()

    outages.Outages(fast_lab, monkeypatch).delete("manager-0")
    runbook = runbooks.Runbook("All managers are lost", story.ada)
    runbook.skip(2)
    runbook.follow(through=3)

    assert read_hostname(fast_lab) == name


@pytest.mark.long
def test_the_managers_know_the_name_while_its_host_is_down(fast_lab, monkeypatch):
    story = deploy_without_name(fast_lab, managers="3")
    name = read_hostname(fast_lab)
    outages.Outages(fast_lab, monkeypatch).stop("manager-0")

    preview = story.ada.run("preview").text

    assert f"keeps its current hostname {name}" in preview


def test_a_failed_update_does_not_record_the_name_of_a_replaced_container(fast_lab):
    story = deploy_without_name(fast_lab)
    story.ada.code("typo")
    assert story.ada.run(UP).code
    story.ada.code("v2")
    story.ada.must("restart queue --yes")
    name = read_hostname(fast_lab)

    story.up()

    assert read_hostname(fast_lab) == name


def test_the_preview_warns_if_no_container_is_left_and_its_advice_works(fast_lab):
    story = deploy_without_name(fast_lab)
    name = read_hostname(fast_lab)
    with mock.patch.object(hostnames, "_needs_name", return_value=False):
        story.up(queue=scale(0))

    preview = story.ada.must("preview").text
    output = story.up(queue=QUEUE | {"hostname": name})

    assert UNREAD in preview
    assert UNREAD not in output
    assert read_hostname(fast_lab) == name


@pytest.mark.long
def test_the_name_of_the_file_wins_and_stays_after_its_removal(fast_lab):
    story = Story(fast_lab, queue=QUEUE)
    story.up(queue=QUEUE | {"hostname": "rabbit"})
    tasks = fast_lab.tasks("notes_queue")

    story.up(queue=QUEUE)

    assert (fast_lab.tasks("notes_queue"), read_hostname(fast_lab)) == (tasks, "rabbit")


@pytest.mark.long
def test_the_real_engine_keeps_the_name_in_a_release_of_one_application(lab):
    story = UpgradeStory(lab, queue=QUEUE)
    story.consent()
    name = read_hostname(lab)
    assert story.ada.pulumi(PLAIN_UP).code == 0
    story.up(queue=scale(0))
    story.edit(queue=QUEUE)

    story.ada.must("up notes --yes")

    assert read_hostname(lab) == name
    assert "No changes" in story.ada.must("preview").text
