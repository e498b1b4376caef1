"""Print each minute's orders and revenue, and the Spark workers that read the orders."""

import socket

from pyspark import sql
from pyspark.sql import functions

# Each executor evaluates this SQL expression, which reads a variable from compose.yaml.
WORKER = "reflect('java.lang.System', 'getenv', 'WORKER')"


def main() -> None:
    """Read the whole topic, and print the report."""
    # Executors connect back to the driver, and may be unable to resolve its host name.
    address = socket.gethostbyname(socket.gethostname())
    spark = sql.SparkSession.builder.config("spark.driver.host", address).getOrCreate()
    spark.sparkContext.setLogLevel("WARN")

    messages = (
        spark.read.format("kafka")
        .option("kafka.bootstrap.servers", "kafka:9092")
        .option("subscribe", "orders")
        .load()
    )
    order = functions.from_json(
        messages.value.cast("string"), "time TIMESTAMP, cents INT"
    )
    orders = messages.select(
        functions.date_format(order.time, "yyyy-MM-dd HH:mm").alias("minute"),
        order.cents.alias("cents"),
        functions.expr(WORKER).alias("worker"),
    )
    report = orders.groupBy("minute").agg(
        functions.count("*"), functions.sum("cents"), functions.collect_set("worker")
    )
    for minute, count, cents, workers in sorted(report.collect()):
        print(f"{minute}  {count} orders  {cents} cents  read by", *sorted(workers))
    spark.stop()


if __name__ == "__main__":
    main()
