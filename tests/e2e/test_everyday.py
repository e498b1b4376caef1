"""An ordinary day with the shop: the commands of docs/everyday.md, an edit and two mistakes.

A plain user runs them: from another folder, not as root, and without .venv.

The tests share the environment and run in order. CI runs the same commands in
test_ordinary.py, which saves a deployment.
"""

import contextlib
import json
import pathlib
import re
import urllib.request

import pytest

from azure_swarm.operate import audit
from tests import browser
from tests.e2e import mishaps, plain_user

pytestmark = pytest.mark.long

LOST = "requests were lost"
SHELL = f"{plain_user.COMMAND} sandbox"


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    with plain_user.create(pathlib.Path(tmp_path_factory.mktemp("user"))) as created:
        yield created


@pytest.fixture(scope="module")
def dev(user):
    return plain_user.Environment(user)


@pytest.fixture(scope="module", autouse=True)
def first_up(user, dev):
    """The output of the first `make up`, after a change of settings with plain pulumi."""
    user.run(SHELL, "pulumi config set addressSpace 10.93.0.0/16 --stack dev")
    yield dev.make("up")
    dev.make("down")


def test_up_shows_nodes_services_and_an_address_that_answers(dev, first_up):
    assert "manager-0-" in first_up
    assert "shop_web" in first_up
    assert f"http://{dev.address}" in first_up
    assert re.search(r"^Host +manager-0-\w+: joined the swarm", first_up, re.MULTILINE)
    assert re.search(r"^Took \d+ s\.$", first_up, re.MULTILINE)
    assert "Warning" not in first_up
    assert "Outputs:" not in first_up
    assert dev.run("url").strip() == f"http://{dev.address}"


def test_the_outputs_describe_the_environment(dev):
    outputs = dev.outputs

    assert outputs["ingress"] == {"shop_edge:80": f"http://{dev.address}"}
    assert [(node["role"], node["zone"]) for node in outputs["nodes"]] == [
        ("manager", ""),
        *[("worker", "")] * 2,
    ]
    assert set(outputs["stacks"]["shop"]) == {"api", "edge", "store", "web"}
    assert outputs["registry"] in outputs["stacks"]["shop"]["web"]


def test_the_swarm_matches_the_outputs(dev):
    nodes = {
        node["Hostname"]: (node["Status"], node["Availability"])
        for node in dev.swarm("node", "ls")
    }
    images = {task["Image"] for task in dev.tasks("shop_web")}
    answer = json.load(
        urllib.request.urlopen(f"http://{dev.address}/where", timeout=10)
    )

    assert nodes == {node["name"]: ("Ready", "Active") for node in dev.outputs["nodes"]}
    assert images == {dev.outputs["stacks"]["shop"]["web"]}
    assert answer["digest"] in dev.outputs["stacks"]["shop"]["web"]


def test_the_page_shows_the_tasks_of_each_host_and_follows_an_up(user):
    page = user.follow(f"make --no-print-directory -C {plain_user.CHECKOUT} page")
    with contextlib.closing(page), browser.start() as tab:
        tab.open(next(page).strip())
        tab.wait_for("Healthy", 60)
        hosts = tab.evaluate(
            "[...document.querySelectorAll('.hosts > li')].map(host => host.innerText)"
        )
        up = user.follow(f"make --no-print-directory -C {plain_user.CHECKOUT} up")
        next(up)
        tab.wait_for("An up is running", 60)
        assert list(up)[-1].startswith("Healthy. ")
        tab.wait_for("Healthy", 60)

    assert [host.count("shop_edge") for host in hosts] == [1, 1, 1]
    assert ["ready on port 80" in host for host in hosts] == [False, True, True]
    assert tab.messages == []


def test_addresses_and_findings_are_printed(user):
    assert json.loads(user.command("url", "--json")) == {
        "shop_edge:80": user.command("url").strip()
    }
    assert user.command("doctor") != ""


def test_logs_are_ordered_by_time_over_all_tasks(user):
    entries = [
        json.loads(line) for line in user.command("logs", "edge", "--json").splitlines()
    ]

    assert entries == sorted(entries, key=lambda entry: str(entry["time"]))
    assert len({entry["host"] for entry in entries}) == 3
    assert "| " in user.command("logs", "edge")


def test_a_restart_loses_no_request_and_is_no_change(dev):
    before = {task["ID"] for task in dev.tasks("shop_web")}

    with dev.load() as tally:
        dev.run("restart", "web")

    assert tally.failures == [], LOST
    assert not before & {task["ID"] for task in dev.tasks("shop_web")}
    assert dev.changes() == {}


def test_a_refresh_after_a_restart_is_no_change(dev):
    dev.run("restart", "web")

    dev.run("refresh")

    assert dev.changes() == {}


def test_plain_pulumi_works_in_the_shell_of_the_sandbox(user):
    output = user.run(
        SHELL,
        """set -e
        pulumi preview --expect-no-changes --non-interactive
        pulumi refresh --yes --skip-preview --non-interactive
        pulumi up --yes --skip-preview --non-interactive
        pulumi preview --expect-no-changes --non-interactive
        pulumi stack output ingress
        """,
    )

    assert json.loads(output.splitlines()[-1]) == {
        "shop_edge:80": user.command("url").strip()
    }


def test_the_hosts_break_exactly_the_accepted_rules_of_the_audit(dev):
    output = dev.run("audit", "--json")
    rules = json.JSONDecoder().raw_decode(output[output.index("{") :])[0]["rules"]

    accepted = {
        rule for entry in audit.read_accepted("sandbox") for rule in entry.rules
    }
    assert {rule["rule"] for rule in rules if rule["failures"]} == accepted
    assert [rule for rule in rules if rule["result"] == "fail"] == []


def test_an_edit_is_previewed_and_a_restart_of_sshd_during_its_up_does_no_harm(dev):
    dev.edit(
        "examples/shop/compose.yaml",
        lambda text: text.replace("DRAIN_SECONDS=5", "DRAIN_SECONDS=6", 1),
    )
    assert dev.changes() == {
        "shop_web": {
            "op": "update",
            "paths": ["spec.TaskTemplate.ContainerSpec.Env[0]"],
        }
    }

    with dev.replacing("shop_web"), dev.load() as tally, dev.running_up() as run:
        run.wait_for_output("tasks are up to date")
        mishaps.restart_sshd(dev)
        code, output = run.finish()

    assert tally.failures == [], LOST
    assert code == 0, output


def test_data_follows_another_storage_host(dev):
    orders = dev.count_orders("PUT", "orders/customer/first-order")
    dev.configure(storageHost="worker-0")

    previewed = dev.pulumi("preview")
    dev.run("up")

    assert "These services stop while the data disk moves to worker-0-" in previewed
    assert [task["Node"].rpartition("-")[0] for task in dev.tasks("shop_store")] == [
        "worker-0"
    ]
    assert dev.count_orders() == orders
    dev.up("--expect-no-changes")


def test_a_wrong_setting_is_refused_in_one_sentence_and_changes_nothing(dev):
    dev.configure(workerSize="huge")

    output = dev.up(check=False)
    dev.pulumi("config", "rm", "workerSize")

    assert (
        "azure-swarm:workerSize must be an Azure size such as 'Standard_B2als_v2'; got 'huge'."
        in output
    )
    assert "Traceback" not in output
    dev.up("--expect-no-changes")


def test_a_wrong_key_in_a_compose_file_is_refused_with_file_and_key(dev):
    dev.edit(
        "examples/shop/compose.yaml",
        lambda text: text.replace("stop_grace_period:", "stop_grace:", 1),
    )

    output = dev.up(check=False)
    dev.edit(
        "examples/shop/compose.yaml",
        lambda text: text.replace("stop_grace:", "stop_grace_period:", 1),
    )

    assert "examples/shop/compose.yaml" in output
    assert "stop_grace" in output
    assert "Traceback" not in output
    dev.up("--expect-no-changes")
