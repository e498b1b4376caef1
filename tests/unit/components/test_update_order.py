"""The services that start their new task first, although their compose file sets no order."""

import pytest
import yaml

from azure_swarm import AccessOptions, Cluster, testing
from azure_swarm.components import inputs
from azure_swarm.engine_api import disk

ACCESS = AccessOptions(operator_networks=("203.0.113.0/24",))
CHECK = {"healthcheck": {"test": "curl -f http://localhost"}}
WEB = {"image": "box", "ports": ["80:8000"], **CHECK}
INTERNAL = {"image": "box", **CHECK}


def deploy(folder, services):
    file = folder / "compose.yaml"
    file.write_text(yaml.safe_dump({"services": services, "volumes": {"data": None}}))
    args = {
        "access_options": ACCESS,
        "applications": {"app": [str(file)]},
        "public_ports": ["1-65535"],
    }
    deployed = testing.deploy(lambda: Cluster("", args))
    return {
        service.name.removeprefix("app_"): service.inputs["spec"]
        for service in deployed.all("swarm:index:Service")
    }


def list_overlapping(specs):
    orders = {
        key: spec.get("UpdateConfig", {}).get("Order") for key, spec in specs.items()
    }
    return {key for key, order in orders.items() if order == "start-first"}


def publish(port, **keys):
    return {**WEB, "ports": [f"{port}:8000"], **keys}


def test_stateless_web_services_with_a_health_check_start_first(tmp_path):
    (tmp_path / "Dockerfile").write_text("FROM scratch\nHEALTHCHECK CMD true")
    services = {
        "web": WEB | {"depends_on": ["api"]},
        "api": INTERNAL,
        "routed": INTERNAL
        | {"labels": {"traefik.http.routers.a.rule": "Host(`a.org`)"}},
        "django": INTERNAL
        | {"command": "gunicorn --workers 4 -k uvicorn.workers.UvicornWorker"},
        "built": {"build": ".", "ports": ["81:80"]},
        "reader": publish(82, volumes=["data:/data:ro", "/app/node_modules"]),
        "small": publish(83, mem_reservation="256m"),
    }

    specs = deploy(tmp_path, services)

    assert list_overlapping(specs) == set(services)
    assert specs["web"]["RollbackConfig"] == {"Parallelism": 1, "Order": "start-first"}


def test_no_other_service_starts_first(tmp_path):
    services = {
        "unchecked": {"image": "box", "ports": ["80:80"]},
        "disabled": publish(81, healthcheck={"disable": True}),
        "uploads": publish(82, volumes=["data:/data"]),
        "anonymous": publish(83, volumes=["/data"]),
        "worker": publish(84),
        "mailer": publish(85, command="bundle exec sidekiq"),
        "unknown": INTERNAL,
        "debugged": INTERNAL | {"ports": ["5678:5678"]},
        "cache": publish(86, image="redis:8"),
        "chosen": publish(87, deploy={"update_config": {"order": "stop-first"}}),
        "limited": publish(88, deploy={"placement": {"max_replicas_per_node": 1}}),
        "everywhere": publish(89, deploy={"mode": "global"}),
        "direct": WEB | {"ports": [{"published": 90, "target": 80, "mode": "host"}]},
        # The only host has 4 GiB, which is too little for two such tasks.
        "large": publish(91, mem_reservation="3g"),
    }

    assert list_overlapping(deploy(tmp_path, services)) == set()


def test_the_other_keys_of_the_update_policy_stay(tmp_path):
    web = WEB | {"deploy": {"update_config": {"parallelism": 2, "delay": "1s"}}}

    policy = deploy(tmp_path, {"web": web})["web"]["UpdateConfig"]

    assert policy == {"Parallelism": 2, "Delay": 10**9, "Order": "start-first"}


@pytest.mark.parametrize("paths", [7, [], [7]])
def test_an_application_needs_paths(paths):
    args = {"access_options": ACCESS, "applications": {"app": paths}}

    with pytest.raises(inputs.ComponentError, match="a path or a list of paths"):
        testing.deploy(lambda: Cluster("", args))


def with_files(port, label="true", deploy=None, **keys):
    deploy = {"labels": {"azure-swarm.overlap": label}, **(deploy or {})}
    return publish(port, **{"volumes": ["data:/data"], "deploy": deploy, **keys})


def test_a_service_with_files_overlaps_on_the_storage_host_with_consent(tmp_path):
    anchored = {"update_config": {"order": "start-first"}}
    services = {
        "web": with_files(80),
        "fpm": with_files(81, ports=[], healthcheck={"test": "php-fpm-healthcheck"}),
        "unchecked": with_files(82, deploy=anchored, healthcheck={"disable": True}),
        "refused": with_files(83, "false", anchored),
        "anchored": publish(84, volumes=["data:/data"], deploy=anchored),
    }

    specs = deploy(tmp_path, services)

    assert list_overlapping(specs) == {"web", "fpm", "unchecked"}
    assert specs["web"]["RollbackConfig"]["Order"] == "start-first"
    assert all(disk.follows(spec) for spec in specs.values())


@pytest.mark.parametrize(
    ("keys", "reason"),
    [
        ({"image": "postgres:17"}, "recognized as a database"),
        (
            {"image": "mysql:9", "deploy": {"update_config": {"order": "start-first"}}},
            "recognized as a database",
        ),
        ({"volumes": ["data:/var/lib/mysql"]}, "recognized as a database"),
        ({"image": "getmeili/meilisearch:v1"}, "recognized as a database"),
        ({"command": "celery worker"}, "a worker"),
        ({"volumes": ["/srv/files:/data"]}, "'/srv/files' is not on the data disk"),
        ({"deploy": {"replicas": 2}}, "'app_data' is not on the data disk"),
        ({"ports": [{"published": 80, "target": 80, "mode": "host"}]}, "host mode"),
        ({"deploy": {"update_config": {"order": "stop-first"}}}, "order: stop-first"),
        ({"healthcheck": {"disable": True}}, "has a health check"),
        ({"mem_reservation": "3g"}, "no capacity"),
    ],
)
def test_the_preview_says_why_a_consent_has_no_effect(tmp_path, caplog, keys, reason):
    specs = deploy(tmp_path, {"web": with_files(80, **keys)})

    (warning,) = [text for text in caplog.messages if "azure-swarm.overlap" in text]
    assert reason in warning
    assert list_overlapping(specs) == set()


def test_a_consent_must_be_true_or_false(tmp_path):
    with pytest.raises(inputs.ComponentError, match=r"overlap.*true or false.*uploads"):
        deploy(tmp_path, {"web": with_files(80, "uploads")})
