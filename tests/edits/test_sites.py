"""What the labels of sites become in the whole program, from one update to the next."""

import json

import pytest
import yaml

from tests.edits.small_stack import SmallStack
from tests.edits.test_secrets import Watched
from tests.unit.sites import cases

pytestmark = pytest.mark.long

_LABELS = {
    "routers.shop.rule": "Host(`shop.acme.com`)",
    "routers.admin.rule": "Host(`shop.acme.com`) && PathPrefix(`/admin`)",
    "routers.admin.middlewares": "auth,key",
    "services.shop.loadbalancer.server.port": 80,
    "middlewares.auth.basicauth.users": "${USERS}",
    "middlewares.key.headers.customrequestheaders.X-Key": "Bearer ${KEY}",
}
_ON_BOTH_PORTS = {"routers.shop.entrypoints": "web,websecure"}
_LOSS = "the router shop on port 80 without the protection of the router admin"
_KEY = 'MARKER "a\\b" {{c}}'


def write_site(folder, labels):
    web = cases.make_service({"image": "nginx:1.27"}, labels)
    (folder / "compose.yaml").write_text(yaml.safe_dump({"services": {"web": web}}))


def forget_checks(project):
    """Make the state that of a version which has not compared sites with Traefik."""
    state = project.export()
    for resource in state["deployment"]["resources"]:
        resource.get("outputs", {}).pop("exposed", None)
    project._run("stack", "import", data=json.dumps(state))


@pytest.fixture
def watched(tmp_path):
    write_site(tmp_path, _LABELS)
    with SmallStack(tmp_path).open() as stack:
        applications = [f"app={tmp_path / 'compose.yaml'}"]
        stack.configure(workers="0", sites="true", applications=applications)
        watched = Watched(stack, tmp_path)
        watched.set_secret("variables.USERS", "ann:$MARKER,bob:MARKER")
        watched.set_secret("variables.KEY", _KEY)
        assert "error" not in watched.up()
        yield watched


def test_secret_variables_reach_the_proxies_and_nothing_that_is_written(watched):
    routes = watched.read_data("Config")["sites_sites"]
    watched.set_secret("variables.USERS", "MARKER")

    refused = watched.run("preview", "--diff")

    middlewares = json.loads(routes)["http"]["middlewares"]
    assert middlewares["auth"]["basicAuth"]["users"] == ["ann:$MARKER", "bob:MARKER"]
    assert middlewares["key"]["headers"] == {
        "customRequestHeaders": {"X-Key": f"Bearer {_KEY}"}
    }
    assert "Correct the variable USERS." in refused
    assert "Traceback" not in refused
    assert watched.list_traces() == []


def test_only_a_site_that_already_ran_open_may_stay_so(watched, tmp_path):
    write_site(tmp_path, _LABELS | _ON_BOTH_PORTS)

    edited = watched.run("preview")
    forget_checks(watched.project)
    upgraded = watched.up()
    later = watched.run("preview")

    assert f"would expose {_LOSS}" in edited
    assert f"opens {_LOSS}" in upgraded
    assert f"opens {_LOSS}" in later
    assert "error" not in upgraded + later
