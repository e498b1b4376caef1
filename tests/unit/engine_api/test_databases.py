"""Which services are databases, whose images must not be downgraded."""

import pytest

from azure_swarm.engine_api import databases


def _spec(name="main", target="/data", *, mount=(), labels=(), port=80, **container):
    volume = {"Type": "volume", "Source": "data", "Target": target, **dict(mount)}
    container = {"Image": "registry.test/a@sha256:1", "Mounts": [volume], **container}
    return {
        "Name": f"my_db_{name}",
        "Labels": {"com.docker.stack.namespace": "my_db", **dict(labels)},
        "TaskTemplate": {"ContainerSpec": container},
        "EndpointSpec": {"Ports": [{"TargetPort": port}]},
    }


@pytest.mark.parametrize(
    "spec",
    [
        _spec("db"),
        _spec("store"),
        _spec("orders-db"),
        _spec("redis_2"),
        _spec("postgres-primary"),
        _spec("db", mount={"Type": "bind", "Source": "/srv/db"}),
        _spec(Image="mysql:9@sha256:1"),
        _spec(labels={"com.docker.stack.image": "bitnami/postgresql:17"}),
        _spec(port=5432),
        _spec(target="/var/lib/mysql"),
        _spec(target="/var/lib/postgresql/data/"),
        _spec(Healthcheck={"Test": ["CMD-SHELL", "/usr/bin/pg_isready -U app"]}),
        _spec(Mounts=[], labels={databases.LABEL: "true"}),
    ],
)
def test_a_service_with_persistent_data_and_one_sign_is_a_database(spec):
    assert databases.is_database(spec)


@pytest.mark.parametrize(
    "spec",
    [
        _spec("wordpress", "/var/lib/wordpress/wp-content/uploads", Env=["DB=mysql"]),
        _spec("api"),
        _spec("primary"),
        _spec("store-api"),
        _spec("db-backup"),
        _spec("bookstore"),
        _spec("redis", Image="redis:8", Mounts=[]),
        _spec("db", mount={"ReadOnly": True}),
        _spec("db", mount={"Type": "tmpfs", "Source": ""}),
        _spec("db", labels={databases.LABEL: "false"}),
    ],
)
def test_other_services_are_not_databases(spec):
    assert not databases.is_database(spec)
