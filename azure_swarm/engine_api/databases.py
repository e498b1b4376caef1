"""Recognizes databases and brokers, which must not face the internet or be downgraded."""

import contextlib
import re
from collections.abc import Iterator

from azure_swarm.engine_api import ApiObject, Service, automation, names

LABEL = "azure-swarm.database"
"""The deploy label that says whether a service is a database: true or false."""
IMAGE_LABEL = "com.docker.stack.image"
START_PERIOD = 600 * 10**9
"""The start period, in nanoseconds, that leaves a database enough time for a crash recovery."""
# Their TCP ports, and how the names of their images end. Ports that web servers also
# use, such as 9000, are left out.
_KINDS = {
    "Cassandra": ([9042], ["cassandra", "scylla"]),
    "ClickHouse": ([], ["clickhouse", "clickhouse-server"]),
    "CockroachDB": ([26257], ["cockroach"]),
    "CouchDB": ([5984], ["couchdb"]),
    "Elasticsearch": ([9200, 9300], ["elasticsearch", "opensearch"]),
    "etcd": ([2379, 2380], ["etcd"]),
    "InfluxDB": ([], ["influxdb"]),
    "Kafka": ([9092], ["kafka", "cp-kafka", "redpanda"]),
    "Memcached": ([11211], ["memcached"]),
    "MongoDB": ([27017], ["mongo", "mongodb", "mongodb-community-server"]),
    "MQTT": ([1883], ["eclipse-mosquitto"]),
    "MySQL": ([3306], ["mysql", "mysql-server", "mariadb"]),
    "NATS": ([4222], ["nats"]),
    "Neo4j": ([7687], ["neo4j"]),
    "Oracle": ([1521], []),
    "PostgreSQL": ([5432], ["postgres", "postgresql", "postgis", "timescaledb"]),
    "RabbitMQ": ([5672], ["rabbitmq"]),
    "Redis": ([6379], ["redis", "valkey"]),
    "SQL Server": ([1433], ["mssql/server"]),
    "ZooKeeper": ([2181], ["zookeeper", "cp-zookeeper"]),
}
_PORTS = {port for ports, _ in _KINDS.values() for port in ports}
_PRODUCTS = "|".join(image for _, images in _KINDS.values() for image in images)
_IMAGE = re.compile(rf"(^|/)({_PRODUCTS})$")
# The end of a name says what the service is: `orders-db` is a database, `db-backup` is not.
_NAME = re.compile(
    rf"(^|[-_])(db|database|datastore|store|pg|{_PRODUCTS})"
    r"([-_](primary|master|replica))?[-_]?\d*$"
)
_DATA_DIRECTORY = re.compile(
    rf"/((var/lib|usr/share|bitnami)/({_PRODUCTS})|data/db|var/opt/mssql)(/|$)"
)
_HEALTH_COMMAND = re.compile(
    r"\b(pg_isready|mysqladmin|mariadb-admin|mongosh|(redis|valkey)-cli"
    r"|rabbitmq-diagnostics|cqlsh|etcdctl|sqlcmd)\b"
)
_PROGRAM = (
    r"(\S*/)?(postgres|mysqld|mariadbd|mongod|(redis|valkey|rabbitmq|nats)-server|memcached"
    r"|mosquitto|etcd|influxd|sqlservr|cassandra|redpanda start|start-single-node)(?!\S)"
)
# The image's own command, options for it, or a server as the command or a script's last step.
_SERVER_COMMAND = re.compile(
    rf"^($|-|{_PROGRAM})"
    rf"|(entrypoint\.sh |sh -c |exec |[;&\n])\s*{_PROGRAM}(\\\n|[^;&\n])*\s*$"
)
# These are commonly used without persistence.
_IN_MEMORY = re.compile(r"(^|/)(memcached|redis|valkey|nats|eclipse-mosquitto)$")
_POSTGRES = "/var/lib/postgresql"
_OFFICIAL_VOLUMES = {
    "library/mariadb": ["/var/lib/mysql"],
    "library/mongo": ["/data/configdb", "/data/db"],
    "library/mysql": ["/var/lib/mysql"],
    "library/postgres": [_POSTGRES],
    "library/rabbitmq": ["/var/lib/rabbitmq"],
}


def list_usual_volumes(image: str) -> list[str]:
    """List the `VOLUME` paths of an official database image, for use when it cannot be read."""
    server, repository, tag = names.split_reference(image.partition("@")[0])
    paths = _OFFICIAL_VOLUMES.get(repository, []) if server == names.DOCKER_HUB else []
    # PostgreSQL 18 moved its volume up by one level.
    if paths == [_POSTGRES] and re.match(r"(9|1[0-7])\b", tag):
        return [f"{_POSTGRES}/data"]
    return paths


def list_storage_risks(spec: ApiObject) -> Iterator[str]:
    """List warnings about a database's mounts, as sentence fragments after the service's name."""
    service = Service(spec)
    _, repository, _ = names.split_reference(service.image)
    is_persistent = _IMAGE.search(repository) and not _IN_MEMORY.search(repository)
    if is_persistent and not service.mounts and not service.may_end:
        yield (
            "runs a database without a volume, so it loses its data at every restart. "
            "Mount a named volume at its data directory before you store data in it."
        )


def find_kind(spec: ApiObject, published: int, target: int) -> str | None:
    """Return what probably answers at a TCP port of a service, such as `Redis`."""
    # The label has the image as the file names it, even if a copy of it runs.
    image = Service(spec).labels.get(IMAGE_LABEL, "")
    _, repository, _ = names.split_reference(image)
    for kind, (ports, images) in _KINDS.items():
        has_image = any(f"/{repository}".endswith(f"/{end}") for end in images)
        if has_image or target in ports or published in ports:
            return kind
    return None


def has_long_start_period(spec: ApiObject) -> bool:
    """True if a service's spec lets its health check fail for at least `START_PERIOD`."""
    return bool(Service(spec).health_check.get("StartPeriod", 0) >= START_PERIOD)


def is_database_image(image: str) -> bool:
    """True if an image has the name of a known database or broker."""
    return _IMAGE.search(names.split_reference(image)[1]) is not None


def is_database(spec: ApiObject) -> bool:
    """True if a service writes persistent data that an older image may fail to read.

    `LABEL` decides if it is set. Otherwise, the service needs a writable named volume
    or bind mount, and a database's image, name, port, data directory or health check.
    """
    service = Service(spec)
    with contextlib.suppress(ValueError):
        return automation.parse_switch(service.labels.get(LABEL, ""))
    return bool(_list_written(service) and _find_signs(service))


def is_server(spec: ApiObject) -> bool:
    """True if a service is known to run the server of a database or a broker.

    One sign is enough for `is_database`, but a web service or a backup job may show it too. This
    needs `LABEL`, a database's image or two other signs, and a command that starts a server.
    """
    service = Service(spec)
    is_labelled = LABEL in service.labels
    is_cache = _IN_MEMORY.search(names.split_reference(service.image)[1])
    if service.is_job or not (is_database(spec) or (is_cache and not is_labelled)):
        return False

    signs = _find_signs(service)
    # A job such as `restore-db` has the name and the directory too, but it does not listen.
    may_listen = not service.may_end or not signs.isdisjoint({"port", "check"})
    is_known = is_labelled or "image" in signs or (len(signs) > 1 and may_listen)
    # A service that always restarts is no job, so its script probably wraps the server.
    is_wrapped = not service.may_end and (is_labelled or "directory" in signs)
    return is_known and (is_wrapped or starts_server(service.command))


def starts_server(command: str) -> bool:
    """True if a command of a database's image starts its server. An empty command does."""
    return bool(_SERVER_COMMAND.search(command))


def _list_written(service: Service) -> list[str]:
    return [
        str(mount.get("Target"))
        for mount in service.mounts
        if mount.get("Source") and not mount.get("ReadOnly")
    ]


def _find_signs(service: Service) -> set[str]:
    """Return the properties of a service that are typical of a database."""
    images = [service.image, str(service.labels.get(IMAGE_LABEL, ""))]
    name = service.name.removeprefix(f"{names.get_stack(service.labels)}_")
    signs = {
        "image": any(map(is_database_image, images)),
        "name": _NAME.search(name.lower()),
        "port": any(port.get("TargetPort") in _PORTS for port in service.ports),
        "directory": any(map(_DATA_DIRECTORY.match, _list_written(service))),
        "check": _HEALTH_COMMAND.search(str(service.health_check.get("Test"))),
    }
    return {sign for sign, is_present in signs.items() if is_present}
