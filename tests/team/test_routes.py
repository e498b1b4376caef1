"""Routes are released and rolled back together with their services."""

from unittest import mock

import pytest

from azure_swarm.engine_api import Service, rollout_status, routing
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.releases import versions
from tests.doubles import memory_tasks
from tests.team import outages, proxy, starting_points
from tests.team.lab import FAST, WEB

_URL = "https://web.acme.com"
_PLAIN_UP = "up -s dev --yes --skip-preview"
_LOGIN = {"basicAuth"}


def site(name, port=80, private=None, host=None):
    rule = f"Host(`{host or name}.acme.com`)"
    labels = {
        f"routers.{name}.rule": rule,
        f"services.{name}.loadbalancer.server.port": str(port),
    }
    if private:
        labels |= {
            f"routers.{name}-staff.rule": f"{rule} && PathPrefix(`{private}`)",
            f"routers.{name}-staff.middlewares": "staff",
            "middlewares.staff.basicauth.users": "${STAFF}",
        }
    labels = {f"traefik.http.{key}": value for key, value in labels.items()}
    return {"build": name, "labels": labels, "deploy": FAST}


@starting_points.shared
def start(lab, **web):
    ada = lab.start({"web": site("web", **web)})
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.must("pulumi config set variables.STAFF ann:MARKER --path --secret")
    commit(ada, "v1", **web)
    ada.must("up --yes")
    return ada


def commit(ada, version, wiki="v1", **web):
    ada.compose({"web": site("web", **web), "wiki": site("wiki")})
    ada.code(version)
    ada.code(wiki, "wiki")
    ada.commit()


def list_private(lab):
    return [path for path in ("/", "/a", "/b") if proxy.request(lab, _URL + path)[1]]


def watch_starts(lab):
    """Return a list that gets the private paths whenever a task of `web` starts."""
    seen = []
    start_task = memory_tasks._start

    def watch(task, fault):
        if task["Name"].startswith("notes_web."):
            services = lab.machines["dev"].swarm.objects.stored["services"].values()
            (source,) = [
                one for one in services if one["Spec"]["Name"] == routing.SERVICE
            ]
            # The proxies fetch new routes during this service's monitoring period.
            is_fetched = rollout_status.get_update_state(source) != "updating"
            seen.append(list_private(lab) if is_fetched else None)
        return start_task(task, fault)

    lab.enter_context(mock.patch.object(memory_tasks, "_start", watch))
    return seen


def miss_start_of_updates(lab):
    """Let one poll of each service see its new tasks, but not yet its update's state."""
    poll = convergence.poll_service
    missed = set()

    async def poll_slowly(client, service_id):
        service, tasks, nodes = await poll(client, service_id)
        earlier = service | {"UpdateStatus": None}
        verdict = rollout_status.judge(earlier, tasks, nodes).verdict
        if verdict is rollout_status.Verdict.DONE and service_id not in missed:
            missed.add(service_id)
            service = earlier
        return service, tasks, nodes

    lab.enter_context(mock.patch.object(convergence, "poll_service", poll_slowly))


def test_a_failure_elsewhere_moves_the_port_and_removes_no_protection(any_lab):
    ada = start(any_lab, private="/a")
    seen = watch_starts(any_lab)
    miss_start_of_updates(any_lab)
    commit(ada, "v2", wiki="broken", port=81, private="/b")

    failed = ada.pulumi(f"{_PLAIN_UP} --continue-on-error")

    assert failed.code != 0
    assert "MARKER" not in failed.text
    assert seen == [["/a", "/b"]]
    assert list_private(any_lab) == ["/a", "/b"]
    assert proxy.request(any_lab, _URL) == ("notes_web:81", set())

    # Pulumi's state still has the routes of v1.
    commit(ada, "v1", private="/a")
    assert ada.pulumi(_PLAIN_UP).code == 0

    assert list_private(any_lab) == ["/a"]
    assert proxy.request(any_lab, _URL) == ("notes_web:80", set())
    assert "sites_interim" not in str(
        any_lab.machines["dev"].swarm.objects.stored["configs"]
    )


def test_a_rollback_restores_the_port_and_keeps_the_protection(any_lab):
    ada = start(any_lab)
    commit(ada, "v2", port=81, private="/a")
    ada.must("up --yes")

    rollback = ada.must("rollback --yes")

    assert "The site of notes_web is down while its port changes." in rollback.text
    assert "no record" not in rollback.text
    assert proxy.request(any_lab, f"{_URL}/a") == ("notes_web:80", _LOGIN)

    commit(ada, "v2", port=81)
    held = ada.pulumi(_PLAIN_UP)

    assert held.code == 0
    assert "'notes_web' keeps its routes" in held.text
    assert "update of its application" in held.text
    assert proxy.request(any_lab, f"{_URL}/a") == ("notes_web:80", _LOGIN)


@pytest.mark.long
def test_a_rollback_of_two_sites_restores_both_ports(fast_lab):
    ada = start(fast_lab)
    ada.compose({"web": site("web", 81), "wiki": site("wiki", 82)})
    ada.code("v2", "wiki")
    ada.release("v2")

    ada.must("rollback --yes")

    assert proxy.request(fast_lab, _URL)[0] == "notes_web:80"
    assert proxy.request(fast_lab, "https://wiki.acme.com")[0] == "notes_wiki:80"


@pytest.mark.long
def test_a_held_service_gets_a_new_host_name_and_its_fix_gets_the_new_port(lab):
    ada = start(lab, private="/a")
    commit(ada, "v2", port=81, private="/a")
    released = ada.must("up --yes")
    ada.must("rollback --yes")
    commit(ada, "v2", port=81, private="/a", host="new")

    renamed = ada.must("up --yes")

    assert "its port changes from 80 to 81" in released.text
    assert "web.acme.com: The sites no longer serve" in renamed.text
    assert proxy.request(lab, "https://new.acme.com/a") == ("notes_web:80", _LOGIN)
    assert "No changes" in ada.must("preview").text

    commit(ada, "v3", port=81, private="/a", host="new")
    ada.must("up notes --yes")

    assert proxy.request(lab, "https://new.acme.com/a") == ("notes_web:81", _LOGIN)
    assert "DRIFT   none" in ada.run("status").text
    ada.must("drift")


@pytest.mark.long
def test_a_restored_service_keeps_its_port_and_its_protection(lab):
    ada = start(lab, private="/a")
    commit(ada, "broken", port=81, private="/b")

    failed = ada.pulumi(_PLAIN_UP)
    interim = proxy.read_file(lab)
    repeated = ada.run("up --yes")

    assert failed.code != 0
    assert repeated.code != 0
    assert "Traceback" not in failed.text + repeated.text
    assert list_private(lab) == ["/a", "/b"]
    assert proxy.request(lab, _URL) == ("notes_web:80", set())
    assert proxy.read_file(lab) == interim


@pytest.mark.long
def test_new_code_does_not_start_if_its_protection_cannot(any_lab):
    ada = start(any_lab)
    commit(ada, "v2", private="/a")
    any_lab.fails = lambda container: "sites_interim" in str(container)

    failed = ada.run("up --yes")

    assert failed.code != 0
    assert "the routes could not be changed" in failed.text
    assert any_lab.running()["web"] == "v1"

    any_lab.fails = lambda container: False
    ada.must("up --yes")

    assert list_private(any_lab) == ["/a"]


@pytest.mark.long
def test_a_service_that_a_failed_migration_skipped_is_held_with_its_port(fast_lab):
    ada = start(fast_lab)
    jobs = {
        "migrate": {"build": "web", "command": ["migrate"]},
        "worker": {"build": "web"},
    }
    after = {"depends_on": {"migrate": {"condition": "service_completed_successfully"}}}
    ada.compose({"web": site("web") | after, **jobs})
    ada.release("v2")
    ada.compose({"web": site("web", port=81) | after, **jobs})
    ada.code("v3")
    fast_lab.fails = lambda container: container.get("Args") == ["migrate"]
    assert ada.run("up --yes").code != 0

    ada.must("rollback --yes")
    ada.must("up --yes")

    assert fast_lab.running()["web"] == "v2"
    assert proxy.request(fast_lab, _URL) == ("notes_web:80", set())


@pytest.mark.parametrize(
    "keys",
    [
        {"environment": {"PORT": "${PORT}"}},
        pytest.param({"command": "serve --bind :81"}, marks=pytest.mark.long),
        pytest.param({"volumes": ["./web.conf:/web.conf:ro"]}, marks=pytest.mark.long),
    ],
)
def test_a_kept_image_keeps_even_an_unrecorded_port_until_it_is_configured(
    fast_lab, keys
):
    with mock.patch.object(versions, "replace_backend_ports", lambda spec, _: spec):
        ada = start(fast_lab, private="/a")
    ada.must("pulumi config set variables.PORT 81 --path --secret")
    ada.write("web.conf", "listen\t81;")
    ada.compose({"web": site("web", port=81) | {"environment": {"KEY": "a81b"}}})
    ada.commit()

    ada.must("up --keep-images --use-checkout --yes")
    kept = proxy.request(fast_lab, f"{_URL}/a")
    ada.compose({"web": site("web", port=81) | keys})
    ada.must("up --keep-images --use-checkout --yes")

    assert kept == ("notes_web:80", _LOGIN)
    assert proxy.request(fast_lab, f"{_URL}/a") == ("notes_web:81", _LOGIN)


@pytest.mark.long
def test_a_port_follows_the_secret_variable_that_sets_it(fast_lab):
    ada = start(fast_lab)
    ada.write("web.env", "PORT=81")
    ada.compose(
        {"web": site("web", 81) | {"env_file": "web.env"}, "wiki": site("wiki")}
    )
    ada.release("v2")

    rollback = ada.must("rollback --yes")
    ada.must("up --yes")

    assert "The site of notes_web keeps its port, because" in rollback.text
    assert fast_lab.running()["web"] == "v1"
    assert proxy.request(fast_lab, _URL)[0] == "notes_web:81"


@pytest.mark.parametrize(
    ("entry", "is_restored"),
    [("BIND=http://0.0.0.0:81", False), ("API=http://web:81", True), ("KEY=a81", True)],
)
def test_other_secret_variables_do_not_keep_a_port_from_a_rollback(entry, is_restored):
    def make(ports, *entries):
        spec = {"TaskTemplate": {"ContainerSpec": {"Env": ["A=1", *entries]}}}
        spec = versions.replace_backend_ports(spec, ports)
        return versions.make_version(spec, {}, versions.split(spec, {}))

    parts = make("web=80").list_restorable(make("web=81", entry))

    assert (versions.BACKEND_PORT in parts) == is_restored


@pytest.mark.long
@pytest.mark.parametrize(
    "keys",
    [
        {"env_file": "web.env"},
        {"volumes": ["./web.env:/web.conf:ro"]},
    ],
)
def test_a_kept_image_returns_to_its_default_port_without_the_override(fast_lab, keys):
    ada = fast_lab.start({"web": site("web", 81) | keys}, {"web.env": "PORT=81"})
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.git("add", "--force", "web.env")
    ada.release("v1")
    ada.compose({"web": site("web")})

    ada.must("up --keep-images --use-checkout --yes")

    assert proxy.request(fast_lab, _URL)[0] == "notes_web:80"


@pytest.mark.long
def test_rolled_back_code_keeps_its_port_until_the_fix(fast_lab):
    ada = start(fast_lab)
    ada.release("v2")
    ada.must("rollback --yes")
    commit(ada, "v3", port=81)

    ada.must("up --keep-images --yes")
    kept = proxy.request(fast_lab, _URL)[0]
    ada.must("up --yes")

    assert kept == "notes_web:80"
    assert proxy.request(fast_lab, _URL)[0] == "notes_web:81"


@pytest.mark.long
@pytest.mark.parametrize(("keys", "port"), [({}, 80), ({"command": "serve :81"}, 81)])
def test_a_renamed_service_gets_the_port_of_its_rolled_back_code(fast_lab, keys, port):
    ada = start(fast_lab)
    worker = {"worker": WEB}
    ada.compose({"web": site("web"), **worker})
    ada.release("v2")
    ada.compose({"front": site("web", port=81) | keys, **worker})
    ada.release("v3")
    assert ada.run("rollback --yes").code == 1

    ada.must("up --yes")

    assert fast_lab.running()["front"] == "v2"
    assert proxy.request(fast_lab, _URL)[0] == f"notes_front:{port}"
    assert "No changes" in ada.must("preview").text

    ada.release("v4")

    assert proxy.request(fast_lab, _URL)[0] == "notes_front:81"


@pytest.mark.long
def test_a_renamed_service_does_not_get_the_port_of_another_site(fast_lab):
    ada = start(fast_lab)
    admin = site("admin", port=90) | {"build": "web"}
    ada.compose({"web": site("web"), "admin": admin})
    ada.release("v2")
    ada.release("v3")
    ada.must("rollback --yes")
    ada.compose({"front": site("web")})

    ada.must("up --yes")

    assert fast_lab.running()["front"] == "v2"
    assert proxy.request(fast_lab, _URL)[0] == "notes_front:80"


def recover_swarm(ada, stack):
    outages.delete_swarm(ada.lab, stack)
    ada.must(f"refresh --force --yes -s {stack}")
    ada.must(f"up --keep-images --yes -s {stack}")


@pytest.mark.long
def test_a_new_swarm_routes_to_the_port_of_rolled_back_code(fast_lab):
    ada = start(fast_lab)
    commit(ada, "v2", port=81)
    ada.must("up --yes")
    ada.must("rollback --yes")

    recover_swarm(ada, "dev")

    assert fast_lab.running()["web"] == "v1"
    assert proxy.request(fast_lab, _URL)[0] == "notes_web:80"


@pytest.mark.long
def test_a_new_swarm_routes_to_the_port_of_promoted_code(fast_lab):
    ada = start_prod(fast_lab)
    commit(ada, "v2", port=81, private="/a")
    ada.must("up -s prod --yes")

    recover_swarm(ada, "prod")

    assert fast_lab.running("prod")["web"] == "v1"
    assert proxy.request(fast_lab, _URL, "prod")[0] == "notes_web:80"


@starting_points.shared
def start_prod(fast_lab):
    stacks = ("test", "prod")
    ada = fast_lab.start({"web": site("web")}, stacks=stacks)
    for stack in stacks:
        ada.set(stack, sites="true", publicPorts=[80, 443], variables={"STAFF": "a:b"})
    commit(ada, "v1", private="/a")
    ada.must("up -s test --yes")
    ada.must("promote --from test -s prod --yes")
    return ada


@pytest.mark.parametrize("port", [80, pytest.param(81, marks=pytest.mark.long)])
def test_a_newer_checkout_does_not_expose_the_promoted_code(fast_lab, port):
    ada = start_prod(fast_lab)
    commit(ada, "v2", port=port, private="/a")
    ada.must("up -s test --yes")
    commit(ada, "v3", port=81)

    result = ada.must("promote --from test -s prod --use-checkout --yes")

    assert "These files of notes have changed since" in result.text
    assert fast_lab.running("prod")["web"] == "v2"
    assert proxy.request(fast_lab, f"{_URL}/a", "prod") == (f"notes_web:{port}", _LOGIN)


@pytest.mark.long
def test_a_new_port_and_less_protection_wait_for_the_promotion(fast_lab):
    ada = start_prod(fast_lab)
    commit(ada, "v2", port=81)
    ada.must("up -s test --yes")

    advice = ada.must("up -s prod --use-checkout --yes").text
    kept = proxy.request(fast_lab, f"{_URL}/a", "prod")
    ada.must("promote --from test -s prod --yes")

    assert kept == ("notes_web:80", _LOGIN)
    assert "The port changes when 'azure-swarm promote" in advice
    assert proxy.request(fast_lab, f"{_URL}/a", "prod") == ("notes_web:81", set())


@pytest.mark.long
def test_an_unrecorded_port_changes_no_service_and_a_rollback_warns_of_it(fast_lab):
    with mock.patch.object(versions, "replace_backend_ports", lambda spec, _: spec):
        ada = start(fast_lab)
    before = str(fast_lab.specs())
    assert ada.pulumi(_PLAIN_UP).code == 0
    assert str(fast_lab.specs()) == before
    commit(ada, "v2", port=81)
    ada.pulumi(_PLAIN_UP)

    rollback = ada.must("rollback --yes")
    commit(ada, "v2", port=80)
    ada.must("up --yes")

    assert "release 1 has no record of the backend port of notes_web" in rollback.text
    assert fast_lab.running()["web"] == "v1"
    assert proxy.request(fast_lab, _URL) == ("notes_web:80", set())


@pytest.mark.long
def test_the_rollback_of_a_failed_update_finds_the_old_routes(any_lab):
    ada = start(any_lab, private="/a")
    commit(ada, "v2", wiki="broken", port=81, host="new")
    assert ada.run("up --yes").code != 0

    ada.must("rollback --yes")

    assert proxy.request(any_lab, f"{_URL}/a") == ("notes_web:80", _LOGIN)
    assert "MARKER" not in ada.pulumi("stack export -s dev").text


@pytest.mark.long
@pytest.mark.parametrize(("name", "port"), [("web", 80), ("renamed", 8080)])
def test_a_rollback_restores_one_of_two_ports_by_name_or_warns(fast_lab, name, port):
    ada = start(fast_lab)
    labels = site(name, 8080, host="web")["labels"] | site("api", 9000)["labels"]
    labels |= {f"traefik.http.routers.{one}.service": one for one in (name, "api")}
    ada.compose({"web": site("web") | {"labels": labels}, "wiki": site("wiki")})
    released = ada.release("v2")

    rollback = ada.must("rollback --yes")
    ada.must("up --yes")

    assert "from 80 to 8080 and 9000" in released.text
    assert ("responds with 502" in rollback.text) == (port != 80)
    assert proxy.request(fast_lab, _URL)[0] == f"notes_web:{port}"
    assert proxy.request(fast_lab, "https://api.acme.com")[0] == "notes_web:9000"


@pytest.mark.long
def test_a_rollback_that_cannot_move_its_route_leaves_code_and_port(fast_lab):
    ada = start(fast_lab)
    commit(ada, "v2", port=81)
    ada.pulumi(_PLAIN_UP)
    fast_lab.fails = lambda container: "sites_interim" in str(container)

    assert ada.run("rollback --yes").code != 0
    restored = proxy.request(fast_lab, _URL)
    fast_lab.fails = lambda container: False
    kept = ada.must("up --keep-images --yes")

    assert "unfinished. To deploy a complete release, run 'azure-swarm up" in kept.text
    assert fast_lab.running()["web"] == "v2"
    assert restored == proxy.request(fast_lab, _URL) == ("notes_web:81", set())
    ada.must("up --yes")
    assert fast_lab.running()["web"] == "v1"
    assert proxy.request(fast_lab, _URL) == ("notes_web:80", set())


@pytest.mark.long
def test_a_route_that_waited_for_a_lost_host_does_not_apply_later(
    fast_lab, monkeypatch
):
    ada = start(fast_lab)
    ada.set("dev", managers="3")
    commit(ada, "v2", port=81)
    ada.must("up --yes")
    hosts = outages.Outages(fast_lab, monkeypatch)
    hosts.delete(hosts.find_disk_host())
    assert ada.run("rollback --yes").code != 0

    ada.must("recover --yes")
    recovered = fast_lab.running()["web"], proxy.request(fast_lab, _URL)[0]
    ada.must("refresh --yes")
    ada.must("up --yes")

    assert recovered == ("v2", "notes_web:81")
    assert fast_lab.running()["web"] == "v1"
    assert proxy.request(fast_lab, _URL)[0] == "notes_web:80"


def commit_login(ada, name, version):
    web = site("web")
    web["labels"] |= {
        "traefik.http.routers.web.middlewares": "sso",
        "traefik.http.middlewares.sso.forwardauth.address": f"http://{name}/",
    }
    ada.compose({"web": web, name: {"build": name, "deploy": FAST}})
    ada.code(version, name)
    ada.commit()


@pytest.mark.long
def test_a_first_forwardauth_is_announced_and_outlasts_a_failed_successor(fast_lab):
    ada = start(fast_lab)
    commit_login(ada, "auth", "v1")
    first = ada.must("preview")
    ada.must("up --yes")
    commit_login(ada, "login", "broken")

    failures = [ada.run("up --yes"), ada.pulumi(_PLAIN_UP)]
    _, kept = proxy.follow(proxy.read_file(fast_lab)["http"], _URL)
    commit_login(ada, "login", "v1")
    ada.must("up --yes")

    assert "forwardauth to 'notes_auth' are down" in first.text
    assert all(one.code and "are down" not in one.text for one in failures)
    assert "notes_auth" in str(kept)
    assert "notes_login" not in str(kept)
    assert "notes_auth" not in str(proxy.read_file(fast_lab))


_PROMOTE = "promote --from test -s prod --yes"


def test_a_promotion_does_not_expose_code_that_its_source_has_rolled_back(fast_lab):
    ada = start_prod(fast_lab)
    commit(ada, "v2")
    ada.must("up -s test --yes")
    ada.must("rollback -s test --yes")
    commit(ada, "v2", wiki="v2")
    ada.must("up -s test --yes")

    ada.must(f"{_PROMOTE} --use-checkout")

    assert fast_lab.running("prod")["web"] == "v1"
    assert proxy.request(fast_lab, f"{_URL}/a", "prod")[1] == _LOGIN


def test_a_promotion_applies_routes_that_were_tested_without_a_release(fast_lab):
    ada = start_prod(fast_lab)
    commit(ada, "v2")
    ada.must("up -s test --yes")
    ada.write(
        "compose.yaml", f"# A comment\n{(ada.folder / 'compose.yaml').read_text()}"
    )
    ada.commit()
    ada.must("up -s test --yes")

    ada.must(_PROMOTE)

    assert proxy.request(fast_lab, f"{_URL}/a", "prod")[1] == set()


def test_code_behind_another_service_keeps_its_route_and_its_protection(any_lab):
    ada = start(any_lab, private="/a")
    networks = Service(any_lab.specs()["notes_web"]).networks

    def deploy(code, image, private=None):
        front = {"image": image, "labels": site("web", private=private)["labels"]}
        ada.compose({"web": WEB, "front": front | {"deploy": FAST}})
        ada.code(code)
        ada.commit()
        return ada.run("up --yes").code, *proxy.request(any_lab, f"{_URL}/a")

    assert deploy("v1", "broken:1", "/a") == (1, "notes_web:80", _LOGIN)
    assert Service(any_lab.specs()["notes_web"]).networks == networks
    assert deploy("v1", "nginx:1", "/a") == (0, "notes_front:80", _LOGIN)
    assert deploy("broken", "nginx:1") == (1, "notes_front:80", _LOGIN)
    assert deploy("v2", "nginx:1") == (0, "notes_front:80", set())
    assert len(Service(any_lab.specs()["notes_web"]).networks) == len(networks) - 1


def test_a_login_service_stays_while_kept_routes_need_it(any_lab):
    ada = start(any_lab)
    commit_login(ada, "auth", "v1")
    ada.must("up --yes")
    ada.code("v2")
    ada.compose({"web": site("web")})

    assert (
        "'notes_auth' cannot be removed"
        in ada.run("up --keep-images --use-checkout --yes").text
    )

    assert any_lab.tasks("notes_auth")
    ada.must("up --yes")
    assert "notes_auth" not in any_lab.specs()


@pytest.mark.long
def test_the_login_service_of_a_failed_release_stays_while_routes_need_it(fast_lab):
    ada = start(fast_lab)
    commit_login(ada, "auth", "v1")
    ada.code("broken")
    assert ada.run("up --yes").code
    commit(ada, "v1")

    assert (
        "'notes_auth' cannot be removed"
        in ada.run("up --keep-images --use-checkout --yes").text
    )

    ada.must("up --yes")
    assert proxy.request(fast_lab, _URL) == ("notes_web:80", set())


@pytest.mark.long
def test_one_application_keeps_the_network_that_postponed_routes_need(lab):
    ada = start(lab)
    commit_login(ada, "auth", "v1")
    ada.must("up --yes")
    networks = Service(lab.specs()["notes_auth"]).networks
    ada.compose({"web": site("web"), "auth": {"build": "auth", "deploy": FAST}})
    ada.must("up --keep-images --use-checkout --yes")

    ada.must("up notes --yes")

    assert Service(lab.specs()["notes_auth"]).networks == networks


def test_a_postponed_move_keeps_all_routes_of_the_previous_service(fast_lab):
    ada = start(fast_lab, private="/a")
    front = {"image": "nginx:1", "labels": site("web")["labels"], "deploy": FAST}
    ada.compose({"web": WEB, "front": front})

    ada.must("up --keep-images --yes")

    assert proxy.request(fast_lab, f"{_URL}/a") == ("notes_web:80", _LOGIN)


def test_a_chain_of_promotions_does_not_expose_older_code(fast_lab):
    ada = start_prod(fast_lab)
    ada.must("pulumi stack init dev")
    ada.set("dev", sites="true", publicPorts=[80, 443], variables={"STAFF": "a:b"})
    commit(ada, "v2", private="/a")
    ada.must("up -s dev --yes")
    commit(ada, "v3")

    ada.must("promote --from dev -s test --use-checkout --yes")
    ada.must(_PROMOTE)

    assert proxy.request(fast_lab, f"{_URL}/a", "prod")[1] == _LOGIN
