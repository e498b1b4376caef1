"""A run without changes costs no pull: this machine confirms digests with HEAD requests."""

import socket

import pytest

from azure_swarm.providers.swarm.transport import image_registry, tags
from tests.doubles import memory_registry, swarm_provider, virtual_time

_NAME = "library/web"


class _Hub:
    """A swarm that runs `web:1` and `web:2`, and a registry in place of every other."""

    def __init__(self, registry):
        self.registry = registry
        self.address = registry.address
        self.servers = []
        self.methods = []
        self.provider = swarm_provider.SwarmProvider("manager-0")
        self.provider.join_all()
        self.objects = self.provider.swarm.objects
        self.services = []

    def push(self, image, content):
        digest = self.registry.add_image(_NAME, content)
        manifests = self.registry.manifests
        manifests[_NAME, image.rpartition(":")[2]] = manifests[_NAME, digest]
        self.objects.digests[image] = digest

    def deploy(self, image, login=memory_registry.LOGIN):
        self.push(image, image.encode())
        inputs = {
            "name": f"web{len(self.services)}",
            "spec": {"TaskTemplate": {"ContainerSpec": {"Image": image}}},
            "registryAuth": login,
        }
        self.services.append(self.provider.create("Service", inputs))
        self.objects.resolved.clear()

    def find_drift(self):
        """Look at one service after another in one run, in real time."""

        async def look(type_):
            context = self.provider.context()
            return [
                bool(await type_.find_drift(context, it.id, it.state, it.inputs))
                for it in self.services
            ]

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(virtual_time, "run", virtual_time.run_in_real_time)
            return self.provider.run("Service", look)


@pytest.fixture
def hub(monkeypatch):
    real = image_registry.Repository
    with memory_registry.serve() as registry:
        hub = _Hub(registry)

        def redirect(server, *arguments, **options):
            hub.servers.append(server)
            return real(hub.address, *arguments, **options)

        def note(handler, *_):
            if "/manifests/" in handler.path:
                hub.methods.append(handler.command)

        monkeypatch.setattr(image_registry, "Repository", redirect)
        monkeypatch.setattr(registry.RequestHandlerClass, "log_request", note)
        monkeypatch.delenv(tags.ONLY_MANAGERS)
        yield hub


def test_unchanged_tags_cost_no_pull(hub):
    for image in ("web:1", "web:1", "web:2"):
        hub.deploy(image)

    assert hub.find_drift() == [False] * 3
    assert hub.servers == ["docker.io"] * 2
    assert set(hub.methods) == {"HEAD"}
    assert hub.objects.resolved == []


def test_a_manager_is_asked_for_a_tag_that_has_moved(hub):
    hub.deploy("web:1")
    hub.deploy("web:2")
    hub.push("web:2", b"new")

    assert hub.find_drift() == [False, True]
    assert hub.objects.resolved == ["web:2"]


def test_the_manager_decides_if_it_sees_another_registry(hub):
    hub.deploy("web:1")
    digests = dict(hub.objects.digests)
    hub.push("web:1", b"new")
    hub.objects.digests = digests

    assert hub.find_drift() == [False]


@pytest.mark.parametrize(
    "login", [{"username": "u", "password": "wrong"}, {"identitytoken": "t"}]
)
def test_a_manager_is_asked_if_this_machine_cannot_log_in(hub, login):
    hub.deploy("web:1", login)
    hub.push("web:1", b"new")

    assert hub.find_drift() == [True]


def test_a_registry_that_only_hosts_reach_is_waited_for_once(hub, monkeypatch):
    monkeypatch.setattr(tags, "_SECONDS", 0.2)
    hub.deploy("web:1")
    hub.deploy("web:2")
    hub.push("web:2", b"new")

    with socket.create_server(("127.0.0.1", 0)) as silent:
        hub.address = f"127.0.0.1:{silent.getsockname()[1]}"
        drift = hub.find_drift()

    assert drift == [False, True]
    assert hub.servers == ["docker.io"]


def test_this_machine_is_not_asked_for_a_registry_on_the_hosts_themselves(hub):
    hub.deploy("localhost:5000/web:1")

    assert hub.find_drift() == [False]
    assert hub.servers == []


def test_a_variable_leaves_all_questions_to_the_managers(hub, monkeypatch):
    monkeypatch.setenv(tags.ONLY_MANAGERS, "1")
    hub.deploy("web:1")

    assert hub.find_drift() == [False]
    assert hub.servers == []
    assert hub.objects.resolved == ["web:1"]
