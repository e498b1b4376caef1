"""`branch` on a swarm in memory. tests/installed/test_month.py has real hosts."""

import io
import json

import pytest

from azure_swarm import operate
from azure_swarm.cli.commands import branch
from azure_swarm.components.swarm.branches import isolation
from azure_swarm.engine_api import names
from azure_swarm.operate.branches import lifecycle, logins, objects
from azure_swarm.operate.health import inspection
from azure_swarm.operate.stack import pulumi_cli
from tests.doubles import swarm_provider, virtual_time
from tests.doubles.fake_pulumi import AZURE, FakePulumi, open_stack
from tests.unit.operate.stack import test_state

URL = "https://pr-1.shop.acme.com"
OUTPUTS = {
    "access": test_state.ACCESS,
    "operatorKey": "key",
    "sites": [{"url": "https://api.shop.acme.com", "service": "shop_web"}],
    "ingress": {"sites_proxy:80": "http://10.0.0.1", "sites_proxy:443": "https://x"},
}
LOGIN = {"username": "pull", "password": "new", "serveraddress": "registry.acme.com"}


@pytest.fixture
def provider():
    """Return a swarm with the application shop, and the branches pr-1 and pr-12."""
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    for name in ("shop", "pr-1", "pr-12"):
        labels = {names.STACK_LABEL: name}
        if name != "shop":
            labels[names.BRANCH_LABEL] = name
        network = {"Driver": "overlay", "Labels": labels}
        provider.create("Network", {"name": f"{name}_net", "spec": network})
        provider.create(
            "Secret", {"name": f"{name}_s", "data": "eA==", "labels": labels}
        )
        provider.create(
            "Config", {"name": f"{name}_c", "data": "eA==", "labels": labels}
        )
        template = {
            "ContainerSpec": {"Image": "registry.acme.com/web@sha256:1"},
            "Networks": [{"Target": f"net:{name}_net"}],
        }
        if name == "pr-1":
            labels = labels | {isolation.URLS_LABEL: URL}
        spec = {"TaskTemplate": template, "Labels": labels}
        provider.create("Service", {"name": f"{name}_web", "spec": spec})
    return provider


def open_dev(provider, outputs=OUTPUTS, **node):
    manager = test_state.make_node("manager-0", "manager") | node
    service = test_state.make_service("shop_web", registryAuth=LOGIN)
    pulumi = FakePulumi(test_state.make_export(manager, service), outputs)
    return open_stack(
        pulumi, connect=lambda _access, work: virtual_time.run(work(provider.machines))
    )


def run(stack, action, name="", backup=""):
    return branch.run(stack, action, name, backup, as_json=True)


def list_owners(stack):
    found = stack.ask_swarm(objects.list_all)
    owners = [names.get_stack(item.labels) for item in found]
    return sorted(filter(None, owners))


def test_list_asks_the_swarm_and_has_a_branch_without_an_address(provider, capsys):
    run(open_dev(provider), "list")

    assert json.loads(capsys.readouterr().out) == [
        {"name": "pr-1", "urls": [URL]},
        {"name": "pr-12", "urls": []},
    ]


def test_down_removes_one_branch_and_can_run_again(provider):
    stack = open_dev(provider)

    codes = [run(stack, "down", "pr-1"), run(stack, "down", "pr-1")]

    assert codes == [0, 0]
    assert list_owners(stack) == ["pr-12"] * 4 + ["shop"] * 4


def open_on_azure(provider, monkeypatch, typed=""):
    """Return the stack on Azure. If nothing is typed, there is no terminal."""
    stack = open_dev(provider)
    stack.cloud = AZURE
    stdin = io.StringIO(typed)
    stdin.isatty = lambda: bool(typed)
    monkeypatch.setattr("sys.stdin", stdin)
    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)
    return stack


def test_down_on_azure_asks_at_a_terminal(provider, monkeypatch, capsys):
    stack = open_on_azure(provider, monkeypatch, "no\nyes\n")

    assert run(stack, "down", "pr-1") == 1
    assert "pr-1" in list_owners(stack)

    assert run(stack, "down", "pr-1") == 0
    assert "pr-1" not in list_owners(stack)
    assert json.loads(capsys.readouterr().out)["name"] == "pr-1"


def test_down_without_a_terminal_needs_consent(provider, monkeypatch):
    stack = open_on_azure(provider, monkeypatch)

    with pytest.raises(operate.ToolError, match="in a terminal, or with --yes"):
        run(stack, "down", "pr-1")
    assert "pr-1" in list_owners(stack)

    monkeypatch.setenv("PULUMI_SKIP_CONFIRMATIONS", "true")
    assert run(stack, "down", "pr-1") == 0
    assert "pr-1" not in list_owners(stack)


def test_down_with_the_name_of_an_application_removes_nothing(provider):
    stack = open_dev(provider)

    run(stack, "down", "shop")

    assert len(list_owners(stack)) == 12


@pytest.mark.parametrize(
    "name", ["", "PR-1", "a.b", "a--b", "a-", "a*", "a\n", "a" * 31]
)
@pytest.mark.parametrize("action", ["up", "down"])
def test_a_name_must_be_a_label(action, name):
    with pytest.raises(operate.ToolError, match="at most 30 lowercase letters"):
        run(None, action, name)


def test_a_protected_stack_is_refused(provider):
    with pytest.raises(operate.ToolError, match="Stack dev is protected"):
        run(open_dev(provider, protect=True), "up", "pr-2")


def test_a_stack_without_sites_is_refused(provider):
    with pytest.raises(operate.ToolError, match="Add the setting sites"):
        run(open_dev(provider, OUTPUTS | {"sites": []}), "up", "pr-2")


@pytest.mark.parametrize(
    ("name", "host", "refusal"),
    [
        ("shop", "acme.com", "a name that no application has"),
        ("blog", "acme.com", "a name that no application has"),
        ("api", "shop.acme.com", "api.shop.acme.com is a site already"),
    ],
)
def test_a_name_that_the_stack_has_is_refused(provider, tmp_path, name, host, refusal):
    file = tmp_path / "compose.yaml"
    labels = {"traefik.http.routers.a.rule": f"Host(`{host}`)"}
    web = {"image": "web", "expose": [80], "labels": labels}
    file.write_text(json.dumps({"services": {"web": web}}))
    read = isolation.read(name, {"blog": str(file)}, variables={}, secrets={})
    stack = open_dev(provider)
    found = stack.ask_swarm(objects.list_all)

    with pytest.raises(operate.ToolError, match=refusal):
        lifecycle.refuse_clashes(stack, read, found)


def test_status_and_doctor_see_no_branch(provider):
    swarm = virtual_time.run(inspection.read_swarm(provider.machines, "manager-0"))

    assert list(swarm.specs) == ["shop_web"]
    assert {task["ServiceID"] for task in swarm.tasks} == set(swarm.service_names)


def test_branches_get_a_new_password_of_the_registry_and_keep_their_tasks(provider):
    tasks = set(provider.swarm.objects.tasks)
    change = pulumi_cli.Change("replaced", "urn::swarm:index:RegistryPassword::pull")

    logins.renew(open_dev(provider), [change])

    assert list(provider.swarm.objects.accounts.values()) == [LOGIN, LOGIN]
    assert set(provider.swarm.objects.tasks) == tasks
