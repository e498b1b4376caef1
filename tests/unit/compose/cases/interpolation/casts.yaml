# environment: N=3 R=0.5 T=yes F=off
# An interpolated string is read as a number or a boolean if one is expected.
# warned: services.a.deploy.restart_policy.max_attempts leaves this server down after 3 restarts, even if they are months apart. Remove the key, or add window to count only recent restarts.
services:
  a:
    image: nginx
    read_only: ${T}
    tty: ${F}
    stdin_open: ${T}
    healthcheck: {retries: "${N}", test: ["CMD", "true"], disable: "${F}"}
    ulimits: {nofile: "${N}", nproc: {soft: "${N}", hard: "${N}"}}
    ports: [{target: "${N}", published: "${N}"}]
    volumes: [{type: volume, source: v, target: /v, read_only: "${T}", volume: {nocopy: "${T}"}}]
    secrets: [{source: s, mode: "${N}"}]
    deploy:
      replicas: ${N}
      update_config: {parallelism: "${N}", max_failure_ratio: "${R}"}
      rollback_config: {parallelism: "${N}", max_failure_ratio: "${R}"}
      restart_policy: {max_attempts: "${N}"}
      placement: {max_replicas_per_node: "${N}"}
volumes: {v: }
secrets: {s: {external: "${T}"}}
networks: {default: {internal: "${F}", attachable: "${T}"}}
