"""Well-known databases and brokers, which should not face the internet."""

from azure_swarm.engine_api import ApiObject, Service, names

_IMAGE_LABEL = "com.docker.stack.image"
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


def find_kind(spec: ApiObject, published: int, target: int) -> str | None:
    """Return what probably answers at a TCP port of a service, such as `Redis`."""
    # The label has the image as the file names it, even if a copy of it runs.
    image = Service(spec).labels.get(_IMAGE_LABEL, "")
    _, repository, _ = names.split_reference(image)
    for kind, (ports, images) in _KINDS.items():
        has_image = any(f"/{repository}".endswith(f"/{end}") for end in images)
        if has_image or target in ports or published in ports:
            return kind
    return None
