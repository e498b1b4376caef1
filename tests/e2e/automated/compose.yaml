# A job for each minute, one that fails, a service with a range, and one that the managers scale.
services:
  tick:
    # An image of its own, which no running container keeps on a host.
    build: {context: ., args: {KIND: job}}
    command: [date]
    deploy:
      replicas: 0
      restart_policy: {condition: none}
      labels: {swarm.cronjob.enable: "true", swarm.cronjob.schedule: "CRON_TZ=Europe/Berlin * * * * *"}
  broken:
    build: .
    command: ["false"]
    deploy:
      replicas: 0
      restart_policy: {condition: none}
      labels: {swarm.cronjob.enable: "true", swarm.cronjob.schedule: "* * * * *"}
  idle:
    build: .
    command: [sleep, infinity]
    init: true
    environment: {RELEASE: first}
    deploy:
      labels: {azure-swarm.replicas: 1-4}
  web:
    build: .
    command: [python3, -S, /serve.py]
    ports: ["80:8080"]
    # Without it, a new task gets requests before it listens.
    healthcheck:
      test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/8080"]
      # Each check costs as much CPU time as seven requests, and counts for autoscaling.
      interval: 1h
      start_period: 60s
      start_interval: 500ms
    deploy:
      labels: {azure-swarm.replicas: 1-12, azure-swarm.cpu-target: 50%}
      resources:
        limits: {cpus: "0.05"}
