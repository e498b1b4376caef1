# Kafka and Spark do not authenticate their clients here, so no service publishes a port.
name: orders

services:
  kafka:
    build: {context: ., target: kafka}
    volumes: ["messages:/var/lib/kafka"]
    stop_grace_period: 1m
    healthcheck:
      # Kafka's own tools would start a JVM for every check.
      test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/9092"]
      interval: 10s
      start_period: 3m
    deploy:
      resources: {limits: {memory: 1G}}

  producer:
    build: producer
    depends_on: [kafka]
    deploy:
      # It keeps running while the broker's host, a worker, is replaced.
      placement: {constraints: [node.role == manager]}

  spark-master:
    build: &spark {context: ., target: spark}
    command: spark-class org.apache.spark.deploy.master.Master --host spark-master
    # The master binds to this name. Without `hostname`, it would be the service's virtual IP.
    hostname: spark-master
    healthcheck:
      test: [CMD, bash, -c, "</dev/tcp/spark-master/7077"]
      interval: 10s
      start_period: 3m
    deploy:
      placement: {constraints: [node.role == manager]}
      resources: {limits: {memory: 512M}}

  spark-worker:
    build: *spark
    command: spark-class org.apache.spark.deploy.worker.Worker spark://spark-master:7077
    environment:
      SPARK_WORKER_CORES: 1
      SPARK_WORKER_MEMORY: 512m
      WORKER: "spark-worker.{{.Task.Slot}}"
    depends_on:
      spark-master: {condition: service_healthy}
    deploy:
      replicas: 2
      placement: {constraints: [node.role == worker]}
      resources: {limits: {memory: 1280M}}

  # `azure-swarm run report` starts this job.
  report:
    build: *spark
    command: spark-submit report.py
    deploy:
      replicas: 0

volumes:
  messages:
