"""A machine may end, be removed or fail to start while the sandbox changes others."""

import asyncio

import pytest

from azure_swarm.sandbox import docker_driver, home, local_engine, store


class Removing(local_engine.LocalEngine):
    """An engine that is removing its only container, which it still describes as running."""

    async def _send(self, method, path, **_options):
        if path.endswith("/json"):
            return (
                b'{"Id": "1", "Name": "/vm", "State": {"Running": true, "Restarting": '
                b'false, "StartedAt": "now"}}'
            )
        raise local_engine.LocalEngineError(
            409, f"{method} {path}: the container is dead or marked for removal"
        )


def test_a_container_without_a_log_has_ended_all_the_same():
    with pytest.raises(local_engine.ContainerEnded, match="Container 'vm' has exited"):
        asyncio.run(Removing("").execute("vm", "true"))


@pytest.mark.parametrize(
    ("status", "refusal"),
    [(500, "vm is not running: Removal In Progress"), (404, "no vm")],
)
def test_a_container_that_goes_during_a_step_has_ended(status, refusal):
    class Removed(local_engine.LocalEngine):
        async def _send(self, method, path, **_options):
            if path.endswith("/exec"):
                return b'{"Id": "1"}'
            if path.endswith("/vm/json"):
                return b'{"State": {"Running": false, "Restarting": false}}'
            raise local_engine.LocalEngineError(status, f"{method} {path}: {refusal}")

    with pytest.raises(local_engine.ContainerEnded, match=refusal):
        asyncio.run(Removed("").execute("vm", "true"))


def test_a_machine_that_is_being_removed_needs_no_packet_filter(tmp_path):
    driver = docker_driver.DockerDriver(
        home.Home(tmp_path, "test", ""), store.Store(tmp_path / "resources.json")
    )
    driver._engine = Removing("")
    machine = store.Record("/vm", "azure-native:compute:VirtualMachine", "rg", {})

    asyncio.run(driver._update(machine, "true"))


def test_a_machine_that_does_not_start_keeps_no_other_from_it(tmp_path, monkeypatch):
    records = store.Store(tmp_path / "resources.json")
    for name in ("broken", "vm"):
        records.put(
            store.Record(f"/rg/{name}", "azure-native:compute:VirtualMachine", "rg", {})
        )
    driver = docker_driver.DockerDriver(home.Home(tmp_path, "test", ""), records)
    done: list[str] = []

    async def boot(name, _ready):
        if "broken" in name:
            raise local_engine.LocalEngineError(500, "no")
        await asyncio.sleep(0)
        done.append(name)

    async def reconcile():
        done.append("packet filters")

    monkeypatch.setattr(driver, "_boot", boot)
    monkeypatch.setattr(driver, "reconcile", reconcile)

    with pytest.raises(local_engine.LocalEngineError):
        asyncio.run(driver.start_machines(["/rg/broken", "/rg/vm"]))

    assert (len(done), done[-1]) == (2, "packet filters")
