"""examples/components on real hosts, with plain `pulumi up`."""

import concurrent.futures
import os
import shutil
import threading
import urllib.parse

import pytest

from azure_swarm import plugins
from tests import checkout, load, waiting
from tests.e2e import environment

pytestmark = pytest.mark.long


@pytest.fixture
def env(tmp_path, monkeypatch):
    """A deployed copy of the example, with an address space that no other test uses."""
    project = tmp_path / "program"
    shutil.copytree(checkout.ROOT / "examples/components", project)
    (project / ".venv").symlink_to(checkout.ROOT / ".venv")
    program = project / "__main__.py"
    space = '"network_options": az.NetworkOptions(address_space="10.161.0.0/16"), '
    program.write_text(
        program.read_text().replace('"open_ports"', f'{space}"open_ports"')
    )
    (project / "azure-swarm").symlink_to(checkout.COMMAND)
    monkeypatch.setenv("PYTHONPATH", str(checkout.ROOT))
    home = tmp_path / "sandbox"
    # An installed azure-swarm does this itself, but a checkout does not.
    plugins.install({"PULUMI_HOME": str(home / "pulumi")})
    env = environment.Environment(project, home, f"azsw-parts-{os.getpid()}")
    try:
        env.pulumi("stack", "init")
        env.up()
        yield env
    finally:
        environment.sweep(env)


def _ask_database(env, *command):
    """Run a command in the database's task; None while no worker runs it."""
    script = (
        f"docker exec $(docker ps -qf name=notes_db) redis-cli -e {' '.join(command)}"
    )
    for host in env.list_node_containers():
        try:
            if "-worker-" in host:
                return environment.docker("exec", host, "sh", "-c", script).split()
        except environment.CommandFailed:
            continue
    return None


def _write_rows(env, stop):
    """Add rows until `stop` is set, and return those that the database has confirmed."""
    confirmed = []
    number = 0
    while not stop.wait(1):
        number += 1
        if _ask_database(env, "sadd", "rows", str(number)):
            confirmed.append(str(number))
    return confirmed


def test_replacing_every_host_loses_no_row_and_no_request(env):
    url = env.outputs["url"]
    address = urllib.parse.urlparse(url).hostname
    waiting.wait_for(lambda: "It works" in waiting.read_page(url), 60, "the page")
    assert _ask_database(env, "sadd", "rows", "first") == ["1"]
    before = env.list_node_containers()
    env.configure(size="Standard_B2as_v2")
    stop = threading.Event()

    with (
        load.Load(80, 2, 2, 0.1, address, [("GET", "/", None)]) as clients,
        concurrent.futures.ThreadPoolExecutor() as pool,
    ):
        writer = pool.submit(_write_rows, env, stop)
        try:
            env.up()
            clients.wait_for_more(50)
        finally:
            stop.set()

    after = env.list_node_containers()
    rows = set(_ask_database(env, "smembers", "rows"))
    print(f"{clients.tally.requests} requests, {len(writer.result())} rows")
    assert len(after) == 2
    assert set(before).isdisjoint(after)
    assert clients.tally.failures == []
    assert len(writer.result()) > 10
    assert {"first", *writer.result()} <= rows
    env.pulumi("preview", "--expect-no-changes")
