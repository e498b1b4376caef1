"""The start interval and the parallelism that web services get."""

import pytest
import yaml

from azure_swarm import AccessOptions, Cluster, HostOptions, testing
from azure_swarm.components import last_update
from azure_swarm.components.swarm.volumes import image_volumes
from azure_swarm.engine_api import Service
from tests import variations

SECOND = 10**9
ACCESS = AccessOptions(operator_networks=("203.0.113.0/24",))
TEST = {"test": "curl -f http://localhost"}
WEB = {"image": "plain:1", "ports": ["80:8000"], "healthcheck": TEST}
HEALTH_CHECKS = {
    "plain:1": {},
    "slow:1": {"Interval": 60 * SECOND, "StartPeriod": 180 * SECOND},
}


@pytest.fixture(autouse=True)
def _read_images(monkeypatch):
    def look_up(images, _access):
        return {
            image: {
                "volumes": [],
                "healthCheck": HEALTH_CHECKS[image],
                "hasTriggers": False,
            }
            for image in HEALTH_CHECKS.keys() & images
        }

    monkeypatch.setattr(image_volumes, "look_up", look_up)


def deploy(folder, web, dockerfile="", **args):
    (folder / "Dockerfile").write_text(dockerfile)
    file = folder / "compose.yaml"
    file.write_text(
        yaml.safe_dump({"services": {"web": web}, "volumes": {"data": None}})
    )
    args = {
        "access_options": ACCESS,
        "applications": {"app": [str(file)]},
        **args,
    }
    (service,) = testing.deploy(lambda: Cluster("", args)).all("swarm:index:Service")
    return Service(service.inputs["spec"])


def checked(**timings):
    return WEB | {"healthcheck": TEST | timings}


def built(**keys):
    return {"build": ".", "ports": ["80:8000"], **keys}


# Without a start period, the first probe counts, after one interval. With a start period, the
# last exempt probe may end one timeout after it, and the next probe follows after one interval.
@pytest.mark.parametrize(
    ("web", "dockerfile", "seconds"),
    variations.sample(
        [
            (WEB, "", 30),
            (checked(interval="10s"), "", 10),
            (checked(start_period="10s"), "", 10 + 30 + 30),
            (
                checked(start_period="2m", interval="20s", timeout="5s"),
                "",
                120 + 5 + 20,
            ),
            (WEB | {"image": "slow:1"}, "", 180 + 30 + 60),
            (checked(interval="5s") | {"image": "slow:1"}, "", 180 + 30 + 5),
            (built(healthcheck=TEST), "FROM slow:1", 180 + 30 + 60),
            (built(healthcheck=TEST), "FROM scratch", 30),
            (built(), "FROM slow:1\nHEALTHCHECK CMD check --interval=1h", 30),
            (
                built(),
                "FROM private\nHEALTHCHECK --interval=1m --retries=9 \\\n  --start-period=5m CMD x",
                300 + 30 + 60,
            ),
            (
                checked(start_period="1m", interval="5s", timeout="2s")
                | {"image": "private"},
                "",
                60 + 2 + 5,
            ),
        ],
        every=3,
    ),
)
def test_a_starting_task_is_probed_every_second_and_gets_no_less_time(
    tmp_path, web, dockerfile, seconds
):
    check = deploy(tmp_path, web, dockerfile).health_check

    assert check["StartInterval"] == SECOND
    assert check["StartPeriod"] == seconds * SECOND
    assert ("Test" in check) == ("healthcheck" in web)


@pytest.mark.parametrize(
    ("web", "dockerfile", "args"),
    variations.sample(
        [
            (WEB, "", {"host_options": HostOptions(host_image="debian-12")}),
            (WEB | {"image": "private"}, "", {}),
            (WEB | {"image": "redis:8"}, "", {}),
            (WEB | {"deploy": {"update_config": {"order": "stop-first"}}}, "", {}),
            (
                WEB
                | {
                    "volumes": ["data:/data"],
                    "deploy": {"update_config": {"order": "start-first"}},
                },
                "",
                {},
            ),
            (checked(interval="1s"), "", {}),
            (built(), "FROM scratch\nHEALTHCHECK --start-interval=3s CMD x", {}),
            (built(), "FROM scratch\nHEALTHCHECK --interval=soon CMD x", {}),
        ],
        every=3,
    ),
    ids=[
        "older engine",
        "unreadable image",
        "database",
        "stops first",
        "files without consent",
        "fast already",
        "start interval in the Dockerfile",
        "invalid Dockerfile",
    ],
)
def test_other_health_checks_stay_as_written(tmp_path, web, dockerfile, args):
    check = deploy(tmp_path, web, dockerfile, **args).health_check

    assert check.keys() <= {"Test", "Interval"}


@pytest.mark.parametrize(
    ("engines", "is_probed"),
    [([], False), (["28.2.2", "24.0.7"], False), (["28.2.2", "26.1.5+dfsg1"], True)],
)
def test_the_running_engines_decide_for_another_host_image(
    tmp_path, monkeypatch, engines, is_probed
):
    hosts = [
        ("swarm:index:HostReady", {"host": "old", "engineVersion": one})
        for one in engines
    ]
    monkeypatch.setattr(last_update, "read_resources", lambda: hosts)
    options = HostOptions(host_image="ubuntu-24.04")

    check = deploy(tmp_path, WEB, host_options=options).health_check

    assert ("StartInterval" in check) == is_probed


def test_the_start_interval_of_the_compose_file_stays(tmp_path):
    check = deploy(tmp_path, checked(start_interval="5s")).health_check

    assert check["StartInterval"] == 5 * SECOND
    assert "StartPeriod" not in check


def scale(replicas, **deploy):
    return WEB | {"deploy": {"replicas": replicas, **deploy}}


@pytest.mark.parametrize(
    ("web", "update", "rollback"),
    variations.sample(
        [
            (scale(4), 1, 1),
            (scale(5), 2, 2),
            (scale(9), 3, 3),
            (scale(6, update_config={"monitor": "9s"}), 2, 2),
            (scale(6, update_config={"parallelism": 1}), 1, 1),
            (scale(6, update_config={"parallelism": 0}), 0, 1),
            (scale(6, update_config={"delay": "0s"}), 1, 1),
            (scale(6, rollback_config={"delay": "5s"}), 2, 1),
            (scale(6, rollback_config={"order": "stop-first"}), 2, 1),
            # The only host has 4 GiB, which suffice for eight tasks of 400 MiB, but seven of 520 MiB.
            (scale(6) | {"mem_reservation": "400m"}, 2, 2),
            (scale(6) | {"mem_reservation": "520m"}, 1, 1),
        ],
        every=3,
    ),
)
def test_a_quarter_of_the_replicas_is_updated_at_once(tmp_path, web, update, rollback):
    service = deploy(tmp_path, web)

    assert service.starts_first
    assert service.update["Parallelism"] == update
    assert service.source["RollbackConfig"]["Parallelism"] == rollback
