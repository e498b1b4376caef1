"""Send ten random orders a second, and print each order that Kafka has acknowledged."""

import datetime
import itertools
import json
import random
import sys
import time

import confluent_kafka

SETTINGS = {
    "bootstrap.servers": "kafka:9092",
    "acks": "all",
    # Retry for as long as the broker is down, without writing an order twice.
    "delivery.timeout.ms": 0,
    "enable.idempotence": True,
}


def print_result(
    error: confluent_kafka.KafkaError | None, message: confluent_kafka.Message
) -> None:
    """Print an acknowledged order, or the reason why its delivery failed."""
    if error:
        print(f"An order was not delivered: {error}", file=sys.stderr)
    else:
        print(message.value().decode())


def main() -> None:
    """Send orders until the container stops."""
    producer = confluent_kafka.Producer(SETTINGS)
    try:
        for number in itertools.count(1):
            order = {
                "number": number,
                "time": datetime.datetime.now(datetime.UTC).isoformat(" ", "seconds"),
                "cents": random.randint(100, 9999),
            }
            producer.produce(
                "orders", json.dumps(order), key=str(number), on_delivery=print_result
            )
            producer.poll(0)
            time.sleep(0.1)
    except KeyboardInterrupt:
        producer.flush()


if __name__ == "__main__":
    main()
