"""`init` turns the example applications into the projects that their READMEs describe."""

import shutil

from azure_swarm import scaffold
from azure_swarm.engine_api import Service
from azure_swarm.scaffold import project
from tests import checkout

PIN = "git+https://example.org/azure-swarm.git@1234567"


def deploy(example, folder):
    """Run `init` in a copy of an example, and deploy its stack dev against mocks."""
    shutil.copytree(checkout.ROOT / "examples" / example, folder, dirs_exist_ok=True)
    project.create(folder, location="swedencentral", pin=PIN)
    return scaffold.deploy(folder / "deploy", "dev")


def test_kafka_and_spark_publish_no_port_and_keep_the_messages_on_a_worker(tmp_path):
    deployed = deploy("kafka-spark", tmp_path)

    inputs = [each.inputs for each in deployed.all("swarm:index:Service")]
    services = {each["name"]: Service(each["spec"]) for each in inputs}
    assert {name: service.replicas for name, service in services.items()} == {
        "orders_kafka": 1,
        "orders_producer": 1,
        "orders_report": 0,
        "orders_spark-master": 1,
        "orders_spark-worker": 2,
    }
    assert [name for name, service in services.items() if service.ports] == []
    assert [mount["Source"] for mount in services["orders_kafka"].mounts] == [
        "orders_messages"
    ]
    assert "storageHost: worker-0" in (tmp_path / "deploy/Pulumi.dev.yaml").read_text()


def test_wordpress_is_public_and_its_database_is_not(tmp_path):
    shutil.copy(checkout.ROOT / "examples/wordpress/.env.example", tmp_path / ".env")

    deployed = deploy("wordpress", tmp_path)

    assert len(deployed.all("swarm:index:Service")) == 2
    assert list(deployed.outputs["ingress"]) == ["blog_wordpress:8090"]
