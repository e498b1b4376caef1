# Every key that a swarm honours, each with an effect: `test_reference.py` removes one after the other.
version: "3.8"
name: other
include:
  - path: part.yaml
    project_directory: part
    env_file: part/other.env
services:
  a:
    image: nginx
    cap_add: [KILL]
    cap_drop: [CHOWN]
    command: [serve]
    configs: [{source: c, target: /c, uid: "1", gid: "2", mode: 0400}]
    credential_spec: {registry: r}
    cpus: 0.5
    depends_on: {b: {condition: service_healthy, restart: true}, gone: {condition: service_started, required: false}}
    deploy:
      mode: replicated
      endpoint_mode: vip
      labels: {a: b}
      placement:
        constraints: [node.role == worker]
        max_replicas_per_node: 2
        preferences: [{spread: node.labels.zone}]
      resources:
        limits: {memory: 64M}
        reservations:
          cpus: "0.1"
          memory: 32M
          devices: [{capabilities: [tpu], count: 2}, {driver: nvidia, device_ids: [a, b]}]
          generic_resources: [{discrete_resource_spec: {kind: disk, value: 3}}]
      restart_policy: {condition: on-failure, delay: 1s, max_attempts: 2, window: 3s}
      rollback_config:
        {parallelism: 2, delay: 1s, failure_action: pause, monitor: 2s, max_failure_ratio: 0.1, order: start-first}
      update_config:
        {parallelism: 2, delay: 1s, failure_action: pause, monitor: 2s, max_failure_ratio: 0.1, order: start-first}
    dns: 1.1.1.1
    dns_opt: [use-vc]
    dns_search: example.com
    entrypoint: [run]
    env_file: [{path: one.env, format: raw}, {path: gone.env, required: false}]
    environment: {A: b}
    extra_hosts: {db: 10.0.0.1}
    gpus: [{capabilities: [tpu], count: 1}, {driver: nvidia, device_ids: [a, b]}]
    group_add: [daemon]
    healthcheck: {test: ready, interval: 1s, timeout: 2s, retries: 3, start_period: 4s, start_interval: 5s}
    hostname: here
    container_name: named
    init: true
    isolation: default
    labels: {a: b}
    logging: {driver: syslog, options: {a: b}}
    networks: {n: {aliases: [www], driver_opts: {a: b}}, outer: }
    oom_score_adj: 5
    pids_limit: 10
    platform: linux/arm64
    ports: [{target: 80, published: 81, protocol: udp, mode: host, host_ip: 10.0.0.1}]
    read_only: true
    scale: 2
    secrets: [{source: s, target: t, uid: "1", gid: "2", mode: 0400}]
    security_opt: [no-new-privileges]
    stdin_open: true
    stop_grace_period: 1s
    stop_signal: SIGINT
    sysctls: {a: b}
    tmpfs: /run
    tty: true
    ulimits: {nofile: {soft: 1, hard: 2}}
    user: nobody
    volumes:
      - {type: volume, source: v, target: /v, read_only: true, consistency: cached, volume: {nocopy: true, subpath: x}}
      - {type: bind, source: /b, target: /b, bind: {propagation: shared}}
      - {type: tmpfs, target: /t, tmpfs: {size: 5M, mode: 0700}}
      - {type: image, source: nginx, target: /i, image: {subpath: x}}
    working_dir: /w
  b:
    extends: {service: base, file: base.yaml}
    healthcheck: {disable: true}
    mem_limit: 64M
    mem_reservation: 32M
    deploy: {mode: global, resources: {limits: {cpus: 0.5, pids: 10}}}
    credential_spec: {config: c}
    restart: always
  c:
    build:
      context: app
      dockerfile: Other
      target: last
      args: {A: b}
      additional_contexts: {lib: lib}
      cache_from: [example/app]
      cache_to: [type=inline]
      extra_hosts: {db: 10.0.0.1}
      labels: {a: b}
      network: host
      no_cache: true
      platforms: [linux/arm64]
      provenance: false
      pull: true
      sbom: true
      secrets: [{source: s, target: t}]
      shm_size: 1M
      ulimits: {nofile: {soft: 1, hard: 2}}
    pull_policy: never
    deploy: {replicas: 2}
    credential_spec: {file: f}
  d: {build: {dockerfile_inline: FROM scratch}}
  gone: {image: nginx, profiles: [debug]}
networks:
  n:
    name: own
    driver: custom
    driver_opts: {a: b}
    attachable: true
    internal: true
    enable_ipv6: true
    labels: {a: b}
    ipam:
      driver: custom
      options: {a: b}
      config: [{subnet: 10.1.0.0/16, ip_range: 10.1.1.0/24, gateway: 10.1.0.9, aux_addresses: {x: 10.1.0.8}}]
  outer: {external: true}
volumes:
  v: {name: own, driver: custom, driver_opts: {a: b}, labels: {a: b}, x-cluster-spec: {group: g}}
  outer: {external: true}
configs:
  c: {name: own, content: text, labels: {a: b}, template_driver: golang}
  file: {file: one.env}
  environment: {environment: FILE}
  external: {external: true}
secrets:
  s: {name: own, file: one.env, labels: {a: b}, template_driver: golang}
  content: {content: text}
  environment: {environment: FILE}
  external: {external: true}
  driver: {driver: vault, driver_opts: {a: b}}
