"""Services change under load."""

import collections
import re

import pytest

from tests.day_two.scenarios import Poller
from tests.e2e import environment, mishaps

COMPOSE = "examples/shop/compose.yaml"
WITH_NOTE = "    volumes: [*scratch]\n    secrets: [web_note]\n"


class Absences(Poller):
    """Checks all the time which nodes run no task of a global service, and how many of
    them at once.
    """

    pause = 0.3

    def __init__(self, env, service):
        super().__init__()
        self.most = 0
        self.by_node: collections.Counter[str] = collections.Counter()
        self._env = env
        self._service = service
        self._nodes = {node["Hostname"] for node in env.swarm("node", "ls")}

    def poll(self):
        tasks = self._env.swarm(
            "service", "ps", self._service, "--filter", "desired-state=running"
        )
        absent = self._nodes - {
            task["Node"] for task in tasks if task["CurrentState"].startswith("Running")
        }
        self.by_node.update(absent)
        self.most = max(self.most, len(absent))


@pytest.mark.every_engine
def test_a_new_image_rolls_out_start_first(scenarios):
    scenarios.settle()
    scenarios.env.edit(
        "examples/shop/web/site/index.html",
        lambda text: text + "\n<!-- another version -->\n",
    )

    with scenarios.env.releasing("shop_web"):
        scenarios.lossless("new image digest, start-first", scenarios.env.up)


def test_a_configuration_file_changes(scenarios):
    scenarios.settle()
    scenarios.env.edit(
        "examples/shop/catalog.json", lambda text: text.replace("{", "{ ", 1)
    )

    with scenarios.env.replacing("shop_api"):
        scenarios.lossless("configuration file of a service changes", scenarios.env.up)


@pytest.mark.every_engine
def test_a_secret_rotates(scenarios):
    scenarios.settle()
    env = scenarios.env
    definition = "secrets:\n  web_note:\n    file: web_note.txt\n"
    (env.folder / "examples/shop/web_note.txt").write_text("one")
    env.edit(
        COMPOSE,
        lambda text: text.replace(
            "secrets:\n  store_password:", f"{definition}  store_password:", 1
        ),
    )
    env.edit(
        COMPOSE, lambda text: text.replace("    volumes: [*scratch]\n", WITH_NOTE, 1)
    )
    env.up()
    (env.folder / "examples/shop/web_note.txt").write_text("two")

    scenarios.lossless("secret of a service changes", env.up)

    assert _read_notes(env) == {"two"}
    names = [
        secret["Name"]
        for secret in env.swarm("secret", "ls")
        if secret["Name"].startswith("shop_web_note")
    ]
    assert len(names) == 1


def _read_notes(env):
    """Return the secrets in the tasks of the web service."""
    notes = set()
    for task in env.tasks("shop_web"):
        find = f"docker ps --quiet --filter name=shop_web.{task['Name'].rpartition('.')[2]}."
        read = f"docker exec $({find}) cat /run/secrets/web_note"
        notes.add(
            environment.docker("exec", f"{env.prefix}-{task['Node']}", "sh", "-c", read)
        )
    return notes


@pytest.mark.every_engine
def test_a_service_gains_limits_ulimits_and_a_network(scenarios):
    scenarios.settle()
    scenarios.env.edit(
        COMPOSE,
        lambda text: (
            text.replace(
                "    stop_grace_period: 30s\n    deploy:\n      replicas: 2\n",
                "    stop_grace_period: 30s\n    ulimits: {nofile: 4096}\n"
                "    deploy:\n      replicas: 2\n",
                1,
            )
            .replace(
                'limits: {cpus: "0.25", memory: 32M, pids: 64}',
                'limits: {cpus: "0.25", memory: 48M, pids: 64}',
                1,
            )
            .replace(
                "    networks: [inside]\n    volumes: [*scratch]\n",
                "    networks: [inside, side]\n    volumes: [*scratch]\n",
                1,
            )
            .replace(
                "networks:\n  inside:\n",
                "networks:\n  side:\n    driver: overlay\n  inside:\n",
                1,
            )
        ),
    )

    with scenarios.env.replacing("shop_web"):
        scenarios.lossless(
            "a service gains a network, limits and ulimits", scenarios.env.up
        )

    template = scenarios.env.read_template("shop_web")
    assert template["Resources"]["Limits"]["MemoryBytes"] == 48 * 2**20
    assert [one["Soft"] for one in template["ContainerSpec"]["Ulimits"]] == [4096]
    assert len(template["Networks"]) == 2


def test_placement_constraints_change(scenarios):
    scenarios.settle()
    scenarios.env.edit(
        COMPOSE,
        lambda text: re.sub(
            r"(replicas: 2\n      endpoint_mode: dnsrr\n)",
            r"\1      placement: {constraints: [node.role == worker]}\n",
            text,
            count=1,
        ),
    )

    scenarios.lossless("a service's placement constraints change", scenarios.env.up)

    constraints = scenarios.env.read_template("shop_web")["Placement"]["Constraints"]
    assert "node.role==worker" in [one.replace(" ", "") for one in constraints]
    hosts = {task["Node"].partition("-")[0] for task in scenarios.env.tasks("shop_web")}
    assert hosts == {"worker"}


def test_the_edge_changes_while_the_networks_of_its_nodes_do(scenarios):
    scenarios.settle()
    env = scenarios.env
    env.edit(
        "examples/shop/edge/haproxy.cfg", lambda text: text + "\n# with a comment\n"
    )
    joined = r"networks: [\1, far]\2"
    env.edit(
        COMPOSE,
        lambda text: re.sub(
            r"networks: \[(inside.*)\](\n    (configs|volumes: \[\*))", joined, text
        ),
    )
    env.edit(
        COMPOSE,
        lambda text: text.replace(
            "\nnetworks:\n", "\nnetworks:\n  far:\n    driver: overlay\n", 1
        ),
    )

    with env.releasing("shop_edge"), env.replacing("shop_web", "shop_api"):
        scenarios.lossless(
            "the edge's configuration changes, and two other services gain a network",
            env.up,
        )


def test_the_subnet_of_a_network_changes(scenarios):
    scenarios.settle()
    subnet = "  inside:\n    ipam: {config: [{subnet: 10.77.0.0/24}]}\n"
    scenarios.env.edit(COMPOSE, lambda text: text.replace("  inside:\n", subnet, 1))

    scenarios.lossless(
        "the subnet of the application's network changes", scenarios.env.up
    )

    (attached,) = scenarios.env.read_template("shop_store")["Networks"]
    (network,) = scenarios.env.swarm("network", "inspect", attached["Target"])
    assert [one["Subnet"] for one in network["IPAM"]["Config"]] == ["10.77.0.0/24"]


def test_the_edge_is_renamed(scenarios):
    scenarios.settle()
    env = scenarios.env

    def rename(old, new):
        env.edit(
            COMPOSE, lambda text: text.replace(f"\n  {old}:\n", f"\n  {new}:\n", 1)
        )
        env.up()
        names = {service["Name"] for service in env.swarm("service", "ls")}
        assert names & {f"shop_{old}", f"shop_{new}"} == {f"shop_{new}"}

    with scenarios.under_load(
        "the edge is renamed, and gets its old name back"
    ) as tally:
        rename("edge", "door")
        rename("door", "edge")

    assert tally.failures == []


def test_the_edge_proxy_gets_a_new_image(scenarios):
    scenarios.settle()
    scenarios.env.edit(
        "examples/shop/edge/haproxy.cfg", lambda text: text + "\n# another version\n"
    )

    with (
        scenarios.env.releasing("shop_edge"),
        Absences(scenarios.env, "shop_edge") as absences,
    ):
        scenarios.lossless(
            "the edge proxy itself gets a new image (global, stop-first), one node at a time",
            scenarios.env.up,
        )

    assert absences.most == 1
    assert len(absences.by_node) == 3


@pytest.mark.parametrize(
    ("name", "file", "damage", "reason"),
    [
        (
            "bad image: crash loop",
            "examples/shop/api/Dockerfile",
            'ENTRYPOINT ["/bin/false"]\n',
            "tasks report: task: non-zero exit",
        ),
        (
            "bad image: never healthy",
            "examples/shop/api/healthcheck",
            "\necho I am ill; exit 1\n",
            ": I am ill.",
        ),
    ],
)
@pytest.mark.every_engine
def test_a_bad_image_fails_the_up_without_a_lost_request(
    scenarios, name, file, damage, reason
):
    scenarios.settle()
    good = (scenarios.env.folder / file).read_text()
    scenarios.env.edit(file, lambda text: text + damage)

    with scenarios.under_load(name) as tally:
        output = scenarios.env.up(check=False)
        (scenarios.env.folder / file).write_text(good)
        scenarios.env.up()

    assert tally.failures == []
    assert "Service 'shop_api' failed: the update is rollback_" in output
    assert reason in output
    assert "Service 'shop_api' was restored" in output


@pytest.mark.every_engine
def test_a_missing_digest_fails_the_up_without_a_lost_request(scenarios):
    scenarios.settle()

    with scenarios.under_load("bad image: no such digest") as tally:
        with mishaps.missing_digest(scenarios.env) as image:
            output = scenarios.env.up(check=False)
        scenarios.env.up()

    assert tally.failures == []
    # Whether swarm has begun its rollback by then is a matter of moments.
    assert "Service 'shop_api' failed: " in output
    assert re.search(f"{re.escape(image)}:? not found", output)
    assert "health check" not in output
