"""Code, migrations and routes are released together, on a real host behind Traefik.

The tests share one environment, and run in order.
"""

import contextlib
import os

import pytest
import yaml

from tests import waiting
from tests.e2e import environment, with_sites

pytestmark = pytest.mark.long

_DOMAIN = with_sites.DOMAIN
_GATED = "until test -e /tmp/continue; do sleep 0.2; done"


def make_site(name, version, port):
    server = f"echo {version} | tee /site/index.html /site/payroll; busybox httpd -fp {port} -h /site"
    return {
        "build": ".",
        "entrypoint": ["sh", "-c", server],
        "stop_grace_period": "1s",
        "labels": {
            f"traefik.http.routers.{name}.rule": f"Host(`{name}.{_DOMAIN}`)",
            f"traefik.http.services.{name}.loadbalancer.server.port": port,
        },
    }


def write(env, version, port=8000, private="/payroll", migration="true"):
    """Write an application in which `web` waits for the migration, and `staff` does not."""
    staff = make_site("staff", version, port)
    staff["labels"] |= {
        "traefik.http.routers.private.rule": f"Host(`staff.{_DOMAIN}`) && Path(`{private}`)",
        "traefik.http.routers.private.middlewares": "login",
        "traefik.http.middlewares.login.basicauth.users": "ann:hash",
    }
    web = make_site("web", version, 8000)
    web["depends_on"] = {"migrate": {"condition": "service_completed_successfully"}}
    migrate = {
        "build": ".",
        "entrypoint": ["sh", "-c", migration, version],
        "restart": "no",
    }
    services = {"staff": staff, "web": web, "migrate": migrate}
    (env.folder / with_sites.CHAT_FILE).write_text(
        yaml.safe_dump({"services": services})
    )


@pytest.fixture(scope="module")
def env(tmp_path_factory):
    folder = tmp_path_factory.mktemp("routes")
    settings = {"workers": 0, "sites": True}
    with with_sites.create(folder, f"azsw-routes-{os.getpid()}", settings) as created:
        created.pulumi("config", "rm", "--path", "applications[0]")
        (created.folder / "examples/chat/.dockerignore").write_text("*\n")
        write(created, "v1", private="/admin")
        created.run("up")
        yield created


@pytest.fixture(scope="module")
def get(env):
    address = env.address

    def request(name, path="/"):
        """Return a page's text, or the status of an error."""
        connection = with_sites.Connection(env, address, f"{name}.{_DOMAIN}")
        with contextlib.closing(connection):
            connection.request("GET", path)
            answer = connection.getresponse()
            return (
                answer.read().decode().strip()
                if answer.status == 200
                else answer.status
            )

    return request


def find_migration(env):
    command = ["docker", "ps", "--quiet", "--filter=name=chat_migrate"]
    return environment.docker("exec", env.find("manager-0"), *command).strip()


def test_new_code_has_its_protection_although_an_unrelated_job_fails(env, get):
    assert get("staff", "/payroll") == "v1"
    write(env, "v2", migration="false")

    with env.running_up() as run:
        waiting.wait_for(lambda: get("staff") == "v2", 300, "the new code serves")
        during = [get("staff", "/payroll"), get("staff", "/admin")]
        code, _ = run.finish()

    assert during == [401, 401]
    assert code != 0
    assert [get("staff", "/payroll"), get("staff", "/admin")] == [401, 401]
    assert get("web") == "v1"


def test_web_waits_for_the_migration_of_a_killed_update(env, get):
    write(env, "v3", migration=_GATED)
    with env.running_up():
        container = waiting.wait_for(lambda: find_migration(env), 300, "the job runs")
    env.pulumi("cancel", "--yes")

    with env.running_up() as run:
        run.wait_for_output("chat_migrate updating", 300)
        # An update that does not wait would replace `web` within this time.
        run.wait_at_most(30)
        during = get("web")
        host = env.find("manager-0")
        environment.docker(
            "exec", host, "docker", "exec", container, "touch", "/tmp/continue"
        )
        code, output = run.finish()

    assert during == "v1"
    assert code == 0, output
    assert get("web") == "v3"
    assert get("staff", "/admin") == 404


def test_a_rollback_restores_the_port_and_later_updates_keep_it(env, get):
    write(env, "v4", port=8001)
    assert "from 8000 to 8001" in env.run("preview")
    env.run("up")
    assert get("staff") == "v4"

    env.run("rollback")
    restored = [get("staff"), get("staff", "/payroll")]
    env.up()

    assert restored == ["v3", 401]
    assert [get("staff"), get("staff", "/payroll")] == ["v3", 401]
    assert "sites_interim" not in str(env.swarm("config", "ls"))
