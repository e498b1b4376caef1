"""The README of examples/kafka-spark, word for word. The tests are its steps, in order."""

import collections
import datetime
import json
import os
import pathlib
import re
import shutil

import pytest

from tests import checkout, waiting
from tests.e2e import environment
from tests.installed import guide, team

pytestmark = pytest.mark.long

_EXAMPLE = checkout.ROOT / "examples/kafka-spark"
_LOCAL_CAS = pathlib.Path("/usr/local/share/ca-certificates")
_ROW = re.compile(r"^(.+)  (\d+) orders  (\d+) cents  read by (.+)$", re.MULTILINE)

Replacement = collections.namedtuple("Replacement", "old_host first_order ended")


@pytest.fixture(scope="module", autouse=True)
def longer_timeout():
    """Allow for building, pushing and pulling a 1 GB image while other tests run."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(environment, "SECONDS", 3600.0)
        yield


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("kafka")
    with team.create_empty(folder, f"azsw-kafka-{os.getpid()}", "kafka-spark") as user:
        shutil.copytree(_EXAMPLE, user.repository, dirs_exist_ok=True)
        for certificate in _LOCAL_CAS.glob("*.crt"):
            shutil.copy(certificate, user.repository / "ca-certificates")
        guide.follow(user, "examples/kafka-spark/README.md#create-the-project")
        user.run(
            "azure-swarm", "pulumi", "config", "set", "addressSpace", "10.151.0.0/16"
        )
        guide.follow(user, "examples/kafka-spark/README.md#deploy-it")
        yield user


@pytest.fixture(scope="module")
def replacement(user):
    """The replacement of the broker's host, with acknowledged orders before and after it."""
    old_host = get_broker_host(user)
    earlier = waiting.wait_for(
        lambda: list_acknowledged(user), 180, "Kafka acknowledges an order"
    )
    guide.follow(user, "examples/kafka-spark/README.md#replace-the-brokers-host")
    ended = get_minute()
    wait_for_order_after(user, ended)
    return Replacement(old_host, earlier[0], ended)


@pytest.fixture(scope="module")
def report(user, replacement):
    """The Spark job's rows for the complete minutes up to the end of the replacement."""
    (output,) = guide.follow(user, "examples/kafka-spark/README.md#run-the-spark-job")
    return [row for row in _ROW.findall(output) if row[0] <= replacement.ended]


def get_minute():
    return f"{datetime.datetime.now(datetime.UTC):%Y-%m-%d %H:%M}"


def parse_orders(text):
    orders = map(json.loads, re.findall(r'{"number.*', text))
    return [{**order, "minute": order["time"][:16]} for order in orders]


def get_broker_host(user):
    """Return the sandbox's container of worker-0, which must run the broker."""
    host = user.sandbox.find("worker-0")
    assert "orders_kafka.1." in environment.docker("exec", host, "docker", "ps")
    return host


def list_acknowledged(user):
    return parse_orders(user.run("azure-swarm", "logs", "producer"))


def wait_for_order_after(user, minute):
    waiting.wait_for(lambda: get_minute() > minute, 120, "the minute ends")
    waiting.wait_for(
        lambda: any(order["minute"] > minute for order in list_acknowledged(user)),
        180,
        f"Kafka acknowledges an order from after {minute}",
    )


def test_the_broker_runs_on_a_new_host_and_the_old_host_is_deleted(user, replacement):
    assert get_broker_host(user) != replacement.old_host
    assert replacement.old_host not in user.sandbox.containers()


def test_one_producer_has_sent_orders_throughout_the_replacement(user, replacement):
    orders = [
        order
        for order in list_acknowledged(user)
        if order["minute"] <= replacement.ended
    ]
    numbers = sorted(order["number"] for order in orders)

    assert orders[0] == replacement.first_order
    # A restart would repeat numbers, and a failed delivery would leave a gap.
    assert numbers == list(range(1, len(orders) + 1))


def test_every_acknowledged_order_is_stored_exactly_once(user, replacement):
    orders = list_acknowledged(user)

    *_, missing = guide.follow(
        user, "examples/kafka-spark/README.md#check-that-no-order-is-lost"
    )

    acknowledged = (user.repository / "acknowledged.txt").read_text().splitlines()
    stored = (user.repository / "stored.txt").read_text().splitlines()
    assert missing == ""
    assert len(acknowledged) >= len(orders) > 0
    assert len(stored) == len(set(stored))


def test_the_report_agrees_with_the_log_of_the_producer(user, replacement, report):
    amounts = collections.defaultdict(list)
    for order in list_acknowledged(user):
        amounts[order["minute"]].append(order["cents"])
    expected = [
        (minute, len(cents), sum(cents))
        for minute, cents in sorted(amounts.items())
        if minute <= replacement.ended
    ]

    assert [
        (minute, int(count), int(cents)) for minute, count, cents, _ in report
    ] == expected


def test_both_spark_workers_have_read_orders(report):
    workers = {name for *_, names in report for name in names.split()}

    assert workers == {"spark-worker.1", "spark-worker.2"}


def test_nothing_is_left(user):
    guide.follow(user, "examples/kafka-spark/README.md#delete-the-environment")

    assert user.sandbox.leftovers() == []
