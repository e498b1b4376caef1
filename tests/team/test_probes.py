"""The load balancer and the hosts never probe for something that is not deployed yet."""

import runpy
from unittest import mock

import pytest

from azure_swarm import boot
from azure_swarm.engine_api import Service
from tests import variations
from tests.doubles import memory_tasks
from tests.team import released_version, starting_points
from tests.team.lab import FAST, WEB
from tests.upgrade import world

_RESPONDER = runpy.run_path("azure_swarm/boot/files/readiness.py")
_PUBLISHED = WEB | {"ports": ["80:3000"]}
_PROXY_PATH = {"/-/ready": "required"}
_PLAIN_UP = "up -s dev --yes --skip-preview"


def make_site(name):
    labels = {
        f"traefik.http.routers.{name}.rule": f"Host(`{name}.example.org`)",
        f"traefik.http.services.{name}.loadbalancer.server.port": "3000",
    }
    return {"build": name, "deploy": FAST | {"labels": labels}}


def make_web(path):
    labels = {"azure-swarm.ready": path} if path else {}
    return _PUBLISHED | {"deploy": FAST | {"labels": labels}}


@starting_points.shared
def start(lab, web, **settings):
    ada = lab.start({"web": web})
    ada.set("dev", **settings)
    ada.release("v1")
    return ada


def find_probe(lab, rule="tcp-80"):
    """Return the path that the load balancer probes for a rule; None for a TCP probe."""
    (balancer,) = world._read_records(lab._records, "azure-native:network:LoadBalancer")
    inputs = balancer["inputs"]
    rules = {one["name"]: one["probe"]["id"] for one in inputs["loadBalancingRules"]}
    probes = {one["name"]: one.get("requestPath") for one in inputs["probes"]}
    return probes[rules[rule].rpartition("/")[2]]


def read_paths(lab, port=80):
    """Return the paths that the responder of the only host requests for a port."""
    hosts = lab.machines["dev"].all
    (machine,) = [hosts[name] for name in hosts if name.startswith("manager")]
    texts = [text for key, text in machine.texts.items() if key[0] == boot.READY_PATHS]
    with mock.patch("pathlib.Path.read_bytes", return_value="".join(texts).encode()):
        paths = _RESPONDER["read_paths"](port)
    return {path.decode(): "required" if paths[path] else "optional" for path in paths}


def list_publishers(lab, port=80):
    """List the services with running tasks that publish a TCP port."""
    return [
        name
        for name, spec in lab.specs().items()
        if ("tcp", port) in Service(spec).published and lab.tasks(name)
    ]


def watch_starts(lab, service, observe):
    """Return a list that gets an observation whenever a task of a service starts."""
    seen = []
    start_task = memory_tasks._start

    def watch(task, fault):
        if task["Name"].startswith(f"{service}."):
            seen.append(observe(lab))
        return start_task(task, fault)

    lab.enter_context(mock.patch.object(memory_tasks, "_start", watch))
    return seen


def assert_settled(person):
    assert "No changes" in person.must("preview").text
    person.must("drift")


@pytest.mark.parametrize(
    ("web", "wiki"),
    variations.first([("broken", "v2"), ("typo", "v2"), ("v2", "broken")]),
    ids=["failed service", "failed build", "other service failed"],
)
def test_a_failed_switch_to_https_keeps_the_site_on_port_80(fast_lab, web, wiki):
    ada = start(fast_lab, _PUBLISHED)
    ada.compose({"web": make_site("web"), "wiki": make_site("wiki")})
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.code(web)
    ada.code(wiki, "wiki")
    ada.commit()

    assert ada.run("up --yes").code != 0

    assert list_publishers(fast_lab) == ["notes_web"]
    assert find_probe(fast_lab) == "/ready/80"
    assert read_paths(fast_lab) == {}

    ada.code("v3", "wiki")
    ada.release("v3")

    assert list_publishers(fast_lab) == ["sites_proxy"]
    assert read_paths(fast_lab, 80) == read_paths(fast_lab, 443) == _PROXY_PATH
    assert_settled(ada)


@pytest.mark.long
def test_the_proxy_takes_port_80_when_no_task_has_it_any_more(fast_lab):
    """A node listens on an ingress port for as long as any task has that port."""
    ada = start(fast_lab, _PUBLISHED | {"deploy": FAST | {"replicas": 6}})
    site = make_site("web")
    ada.compose({"web": site | {"deploy": site["deploy"] | {"replicas": 6}}})
    ada.set("dev", sites="true", publicPorts=[80, 443])
    seen = watch_starts(fast_lab, "sites_proxy", lambda lab: lab.tasks("notes_web"))

    ada.release("v2")

    # The proxy starts without its ports, and then with them.
    without_ports, with_ports = seen
    assert len(without_ports) == 6
    assert set(without_ports).isdisjoint(with_ports)


@pytest.mark.long
def test_a_new_proxy_in_host_mode_does_not_wait_for_tasks_without_the_port(fast_lab):
    ada = start(fast_lab, _PUBLISHED)
    port = {"target": 80, "published": 80, "mode": "host"}
    edge = {"image": "nginx:1", "ports": [port], "deploy": FAST}
    ada.compose({"web": WEB, "edge": edge})
    web = watch_starts(fast_lab, "notes_web", lambda _: memory_tasks._now())
    edges = watch_starts(fast_lab, "notes_edge", lambda _: memory_tasks._now())

    ada.release("v2")

    assert list_publishers(fast_lab) == ["notes_edge"]
    assert edges[-1] - web[0] < 10


def test_sites_do_not_open_the_closed_port_of_a_running_service(fast_lab):
    ada = start(fast_lab, _PUBLISHED, publicPorts=[])
    ada.compose({"web": make_site("web")})
    ada.set("dev", sites="true", publicPorts=[80, 443])

    refused = ada.run("up --yes")

    assert refused.code == 1
    assert "First remove the port from the service" in refused.text
    assert not world._read_records(
        fast_lab._records, "azure-native:network:LoadBalancer"
    )
    ada.set("dev", sites=None, publicPorts=[])
    ada.must("up --yes")
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.must("up --yes")
    assert list_publishers(fast_lab) == ["sites_proxy"]


@pytest.mark.long
def test_certificates_are_requested_again_once_the_proxy_has_port_80(fast_lab):
    ada = start(fast_lab, _PUBLISHED)
    ada.compose({"web": make_site("web")})
    ada.set("dev", sites="true", publicPorts=[80, 443])
    seen = watch_starts(fast_lab, "sites_certificates", list_publishers)

    result = ada.release("v2")

    assert seen == [["notes_web"], ["sites_proxy"]]
    assert "is down while the tasks of both services restart" in result.text


@pytest.mark.long
def test_turning_sites_off_does_not_require_the_path_of_the_proxy(fast_lab):
    ada = start(fast_lab, make_site("web"), sites="true", publicPorts=[80, 443])
    ada.compose({"web": _PUBLISHED})
    ada.set("dev", sites=None, publicPorts=[80])
    seen = watch_starts(fast_lab, "notes_web", read_paths)

    ada.release("v2")

    assert seen[0] == seen[-1] == {"/-/ready": "optional"}
    assert list_publishers(fast_lab) == ["notes_web"]
    assert read_paths(fast_lab) == {}
    assert_settled(ada)


@pytest.mark.parametrize(
    ("old", "new", "meanwhile", "finally_"),
    variations.first(
        [
            ("/old", "/new", {"/old": "optional"}, {"/new": "optional"}),
            (None, "/new", {}, {"/new": "optional"}),
            ("/old", None, {"/old": "optional"}, {}),
        ]
    ),
    ids=["changed", "added", "removed"],
)
def test_a_path_follows_its_service(fast_lab, old, new, meanwhile, finally_):
    ada = start(fast_lab, make_web(old))
    ada.compose({"web": make_web(new)})
    ada.code("broken")
    seen = watch_starts(fast_lab, "notes_web", read_paths)

    assert ada.run("up --yes").code != 0
    assert read_paths(fast_lab) == meanwhile
    ada.release("v2")

    assert seen == [meanwhile] * len(seen)
    assert read_paths(fast_lab) == finally_
    assert find_probe(fast_lab) == "/ready/80"
    assert_settled(ada)


@pytest.mark.long
def test_a_rollback_does_not_require_the_path_of_the_newer_code(fast_lab):
    ada = start(fast_lab, make_web(None))
    ada.compose({"web": make_web("/new")})
    ada.release("v2")

    ada.must("rollback --yes")

    assert fast_lab.running() == {"web": "v1"}
    assert read_paths(fast_lab) == {"/new": "optional"}


@pytest.mark.long
def test_a_port_keeps_its_path_if_its_new_service_fails(fast_lab):
    ada = start(fast_lab, make_web("/old"))
    ada.compose({"edge": make_web("/new") | {"build": "edge"}})
    ada.code("broken", "edge")

    assert ada.run("up --yes").code != 0

    assert list_publishers(fast_lab) == ["notes_web"]
    assert read_paths(fast_lab) == {"/old": "optional"}


@pytest.mark.long
def test_a_service_keeps_its_old_port_if_it_publishes_both(fast_lab):
    """The manual recommends these steps for a change of the published port."""
    ada = start(fast_lab, _PUBLISHED, publicPorts=[80])
    ada.compose({"web": WEB | {"ports": ["80:3000", "8080:3000"]}})
    ada.set("dev", publicPorts=[80, 8080])
    ada.code("broken")

    assert ada.run("up --yes").code != 0

    assert list_publishers(fast_lab) == ["notes_web"]
    assert find_probe(fast_lab) == "/ready/80"


@pytest.mark.long
def test_a_udp_port_is_not_probed_at_a_new_tcp_port_until_that_is_deployed(fast_lab):
    ada = start(fast_lab, WEB | {"ports": ["53:53/udp"]}, publicPorts=["53/udp"])
    ada.compose({"web": WEB | {"ports": ["53:53/udp", "53:53"]}})
    ada.set("dev", publicPorts=["53/udp", 53])
    ada.code("broken")
    assert ada.run("up --yes").code != 0
    assert find_probe(fast_lab, "udp-53") is None

    result = ada.release("v2")
    assert "because TCP port 53 is not deployed yet" in " ".join(result.text.split())
    assert find_probe(fast_lab, "udp-53") is None

    ada.must("up --yes")
    assert find_probe(fast_lab, "udp-53") == "/ready/53"
    assert_settled(ada)


@pytest.mark.long
def test_an_invalid_path_is_refused(fast_lab):
    ada = fast_lab.start({"web": make_web("ready")})

    result = ada.run("up -s dev --yes")

    assert result.code != 0
    assert (
        "the label azure-swarm.ready of service 'web' must be a path that begins with '/'"
        in " ".join(result.text.split())
    )


@pytest.mark.long
def test_the_release_of_one_application_keeps_a_new_path(lab):
    ada = start(lab, make_web("/new"))
    ada.code("v2")
    ada.commit()

    ada.must("up notes --yes")

    assert lab.running() == {"web": "v2"}
    assert read_paths(lab) == {"/new": "optional"}
    assert_settled(ada)


@pytest.mark.long
def test_the_path_of_0_4_0_stays_in_force(lab, tmp_path_factory):
    old = released_version.ReleasedVersion("edb76f0", tmp_path_factory.mktemp("old"))
    ada = old.start(lab, {"web": make_web("/ready")})
    old.must(ada, "up -s dev --yes")
    assert find_probe(lab) == "/ready/80/ready"
    released_version.consent(ada, "dev")

    seen = watch_starts(lab, "notes_web", read_paths)
    ada.code("v2")
    assert ada.pulumi(_PLAIN_UP).code == 0
    assert seen == [{"/ready": "optional"}]
    assert find_probe(lab) == "/ready/80"
