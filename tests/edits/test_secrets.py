"""No secret value is in anything that Pulumi or the program writes, wherever it comes from."""

import base64
import json
import re

import pytest

from azure_swarm.operate.stack import state
from tests.edits.small_stack import SmallStack, track_files

_COMPOSE = """
services:
  db:
    image: postgres:17
    command: postgres -c "cluster_name=${COMMAND}" --log ${SET_WORD}
    env_file: [db.env]
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD}
      DATABASE_URL: postgres://app:${URL_PASSWORD}@db/app
      PASSED_ON:
      DOMAIN: ${DOMAIN}
      TZ: Europe/Oslo
    healthcheck: {test: "pg_isready --key ${CHECK}"}
    logging: {driver: splunk, options: {splunk-token: "${LOG_TOKEN}"}}
    volumes: ["share:/share", "./.env:/app/.env:ro", "./config:/app/config:ro"]
    secrets: [from_file, from_dotenv, from_variable, given]
    configs: [inline]
    deploy: {labels: ["org.example.key=${SET_LABEL}"]}
volumes:
  share:
    driver_opts: {type: cifs, device: //files/share, o: "username=app,password=${SHARE_KEY}"}
secrets:
  from_file: {file: config/db.secret}
  from_dotenv: {environment: TOKEN}
  from_variable: {environment: SET_TOKEN}
  given: {file: absent.txt}
configs:
  inline: {content: "key: ${INLINE} and ${SET_WORD}"}
"""
_IN_DOTENV = [
    "COMMAND",
    "URL_PASSWORD",
    "PASSED_ON",
    "CHECK",
    "LOG_TOKEN",
    "SHARE_KEY",
    "TOKEN",
    "INLINE",
]
_ENCRYPTED = {
    "variables.DB_PASSWORD": "MARKER a'b\"c $d {{.e",
    "variables.SET_WORD": "MARKER of two words",
    "variables.SET_LABEL": "MARKER-label",
    "variables.SET_TOKEN": "MARKER-set-token",
    "secrets.app_given": "MARKER-given",
}
_PROGRAM = """
from azure_swarm.components import cluster, options
from azure_swarm.components.host import plans
from azure_swarm.providers.swarm import sdk

password = sdk.RandomToken("database", {}).value
cluster.Cluster("shop", {
    "access_options": options.AccessOptions(operator_networks=("203.0.113.0/24",)),
    "hosts": plans.make_plan(workers=0),
    "applications": {"app": "compose.yaml"},
    "variables": {"PASSWORD": password},
    "secrets": {"given": password},
})
"""
# The base64 of a text depends on its position.
_TRACES = ["MARKER", "TUFSS0VS", "1BUktFU", "NQVJLRV"]


class Watched:
    """A stack, and all that its commands have printed."""

    def __init__(self, stack, folder):
        self.project = stack.project
        self.folder = folder
        self.printed = []

    def run(self, *command):
        log = self.folder / "events"
        done = self.project._run(*command, f"--event-log={log}", check=False)
        self.printed += [done.stdout, done.stderr, log.read_text()]
        return done.stdout + done.stderr

    def up(self):
        return self.run("up", "--yes", "--skip-preview", "--diff")

    def set_secret(self, path, value):
        self.project._run("config", "set", "--secret", "--path", path, data=value)

    def list_traces(self):
        """List the lines with a marker in the output, the state with its history, and the settings."""
        files = [*self.folder.glob("state/**/*"), *self.folder.glob("program/Pulumi.*")]
        texts = [file.read_text() for file in files if file.is_file()]
        pattern = re.compile(rf".{{0,80}}(?:{'|'.join(_TRACES)})")
        marked = [
            text for text in [*self.printed, *texts] if any(map(text.count, _TRACES))
        ]
        return [pattern.search(text)[0] for text in marked]

    def read_data(self, kind):
        resources = state.reveal(self.project.export())["deployment"]["resources"]
        return {
            one["inputs"]["name"]: base64.b64decode(one["inputs"]["data"]).decode()
            for one in resources
            if one["type"] == f"swarm:index:{kind}"
        }

    def get_container(self):
        [service] = self.project.machines.swarm.objects.stored["services"].values()
        return service["Spec"]["TaskTemplate"]["ContainerSpec"]


def write_dotenv(folder, suffix=""):
    lines = [f"{name}=MARKER-{name.lower()}{suffix}\n" for name in _IN_DOTENV]
    (folder / ".env").write_text("".join(lines))
    (folder / "db.env").write_text(f"FROM_FILE=MARKER-env-file{suffix}\n")


@pytest.fixture
def watched(tmp_path):
    app = tmp_path / "app"
    (app / "config").mkdir(parents=True)
    with SmallStack(tmp_path).open() as stack:
        stack.configure(
            workers="0",
            applications=[f"app={app / 'compose.yaml'}"],
            variables={"DOMAIN": "example.org"},
        )
        yield Watched(stack, tmp_path)


def test_markers_reach_the_service_and_nothing_that_is_written(watched, tmp_path):
    app = tmp_path / "app"
    (app / "compose.yaml").write_text(_COMPOSE)
    (app / "config/db.secret").write_text("MARKER-file")
    write_dotenv(app)
    track_files(app, ".")
    for path, value in _ENCRYPTED.items():
        watched.set_secret(path, value)

    first = watched.up()
    container = json.loads(json.dumps(watched.get_container()))
    secrets = watched.read_data("Secret")
    configs = watched.read_data("Config")
    write_dotenv(app, "-2")
    watched.set_secret("variables.DB_PASSWORD", "MARKER-new")
    changed = watched.run("preview", "--diff")
    watched.run("preview", "--json")
    watched.up()
    watched.get_container()["Env"].insert(0, "BY_HAND=MARKER-by-hand")
    refreshed = watched.run("refresh", "--yes", "--skip-preview", "--diff")

    assert "error" not in first + changed + refreshed
    assert 'POSTGRES_PASSWORD=MARKER a\'b"c $d {{"{{"}}.e' in container["Env"]
    assert container["Args"][-2:] == ["--log", "MARKER of two words"]
    assert secrets == {
        "app_from_dotenv": "MARKER-token",
        "app_from_file": "MARKER-file",
        "app_from_variable": "MARKER-set-token",
        "app_given": "MARKER-given",
    }
    assert configs["app_inline"] == "key: MARKER-inline and MARKER of two words"
    assert '"DOMAIN=example.org"' in first
    assert '"TZ=Europe/Oslo"' in first
    assert '"--log"' in first
    assert (
        "Service 'app_db' gets a new secret value for DATABASE_URL, FROM_FILE, PASSED_ON, "
        "POSTGRES_PASSWORD." in changed
    )
    assert watched.list_traces() == []


@pytest.mark.long
def test_a_value_that_becomes_secret_leaves_the_state_and_restarts_nothing(
    watched, tmp_path
):
    file = tmp_path / "app/compose.yaml"
    text = "services: {db: {image: 'postgres:17', environment: [PASSWORD=%s, TZ=%s]}}"
    file.write_text(text % ("MARKER", "UTC"))
    watched.up()
    tasks = watched.project.list_tasks()
    file.write_text(text % ("$PASSWORD", "UTC"))
    (tmp_path / "app/.env").write_text("PASSWORD=MARKER")
    track_files(file.parent, ".")

    marked = watched.project.up()
    export = watched.project._run("stack", "export").stdout
    file.write_text(text % ("$PASSWORD", "CET"))
    changed = watched.run("preview", "--diff")

    assert (marked.error, marked.changes) == ("", [])
    assert watched.project.list_tasks() == tasks
    assert "MARKER" not in export + changed
    assert '"TZ=UTC" => "TZ=CET"' in changed


@pytest.mark.long
def test_the_password_of_a_new_resource_reaches_its_service_in_one_up(tmp_path):
    example = tmp_path / "files/examples/shop"
    example.mkdir(parents=True)
    (example / "__main__.py").write_text(_PROGRAM)
    (example / "Pulumi.yaml").write_text("name: shop\nruntime: python\n")
    (example / "compose.yaml").write_text(
        "services: {a: {image: 'postgres:17', environment: [PASSWORD], secrets: [given]}}\n"
        "secrets: {given: {file: absent}}"
    )

    with SmallStack(tmp_path, tmp_path / "files", "shop").open() as stack:
        watched = Watched(stack, tmp_path)
        first = watched.run("preview", "--diff") + watched.up()
        password = watched.read_data("Secret")["app_given"]
        variables = watched.get_container()["Env"]
        urn = "urn:pulumi:shop::shop::swarm:index:RandomToken::database"
        replaced = watched.run("preview", "--diff", "--replace", urn)
        again = stack.project.preview()

    assert "error" not in first + replaced
    assert variables == [f"PASSWORD={password}"]
    assert password not in "".join(watched.printed)
    assert "swarm:index:Service: (update)" in replaced
    assert (again.error, again.changes) == ("", [])
