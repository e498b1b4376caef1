# environment: PORT=8080 COUNT=3 MODE=0440 YES=true RATIO=0.25 LIMIT=2048
# Variables where numbers and booleans are expected.
# warned: services.a.deploy.restart_policy.max_attempts leaves this server down after 3 restarts, even if they are months apart. Remove the key, or add window to count only recent restarts.
services:
  a:
    image: nginx
    read_only: ${YES}
    tty: ${YES}
    ports: [{target: "${PORT}", published: "${PORT}", mode: host}]
    volumes: [{type: volume, source: data, target: /data, read_only: "${YES}", volume: {nocopy: "${YES}"}}]
    ulimits: {nofile: {soft: "${LIMIT}", hard: "${LIMIT}"}, nproc: "${LIMIT}"}
    healthcheck: {test: "true", retries: "${COUNT}", interval: "${COUNT}s"}
    deploy:
      replicas: ${COUNT}
      update_config: {parallelism: "${COUNT}", max_failure_ratio: "${RATIO}"}
      restart_policy: {max_attempts: "${COUNT}"}
      placement: {max_replicas_per_node: "${COUNT}"}
      resources: {limits: {cpus: "${RATIO}", memory: "${LIMIT}m"}}
volumes: {data: }
