# environment: DOMAIN=example.com ADMIN_PASSWORD=secret RETENTION=15d
# warned: services.prometheus.deploy.restart_policy.condition leaves this server down if it exits with 0, as many do on a signal. Use any in place of on-failure, unless the service is a one-off job.
# warned: services.grafana.environment passes on variables that are not set: GF_INSTALL_PLUGINS.
# A monitoring stack: many configs, templates, anchors, global agents, host paths.
version: "3.8"

x-logging: &logging
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-deploy: &deploy
  restart_policy: {condition: on-failure, delay: 5s}
  resources: &resources
    limits: {memory: 512M}
    reservations: {memory: 128M}

services:
  prometheus:
    <<: *logging
    image: prom/prometheus:v2.53.0
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.retention.time=${RETENTION:-10d}
      - --web.external-url=https://prometheus.${DOMAIN:?a domain is needed}
    configs:
      - {source: prometheus, target: /etc/prometheus/prometheus.yml}
      - {source: rules_nodes, target: /etc/prometheus/rules/nodes.yml}
      - {source: rules_tasks, target: /etc/prometheus/rules/tasks.yml}
    volumes: [prometheus:/prometheus]
    networks: [monitoring, proxy]
    ports: [{target: 9090, published: 9090, mode: host}]
    deploy:
      <<: *deploy
      mode: replicated
      replicas: 1
      placement: {constraints: [node.role == manager, node.labels.disk == ssd]}
      labels:
        traefik.enable: "true"
        traefik.http.routers.prometheus.rule: Host(`prometheus.${DOMAIN}`)
        traefik.http.services.prometheus.loadbalancer.server.port: 9090
    healthcheck:
      test: ["CMD", "wget", "-qO-", "http://localhost:9090/-/healthy"]
      interval: 30s
      timeout: 3s
      retries: 5
      start_period: 1m
  node-exporter:
    <<: *logging
    image: prom/node-exporter:v1.8.1
    hostname: "{{.Node.Hostname}}"
    environment: ["NODE_ID={{.Node.ID}}"]
    command: --path.sysfs=/host/sys --collector.filesystem.mount-points-exclude='^/(sys|proc|dev)($$|/)'
    volumes:
      - /proc:/host/proc:ro
      - /sys:/host/sys:ro
      - {type: bind, source: /, target: /rootfs, read_only: true, bind: {propagation: rslave}}
    networks: [monitoring]
    deploy: {<<: *deploy, mode: global}
  grafana:
    <<: *logging
    image: grafana/grafana:11.1.0
    user: "472"
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana_password
      GF_SERVER_ROOT_URL: https://grafana.${DOMAIN}
      GF_AUTH_ANONYMOUS_ENABLED: "false"
      GF_INSTALL_PLUGINS:
    secrets: [{source: grafana_password, mode: 0400, uid: "472"}]
    configs: [{source: datasources, target: /etc/grafana/provisioning/datasources/all.yml}]
    volumes: [grafana:/var/lib/grafana]
    networks: {monitoring: {aliases: [dashboards]}, proxy: }
    deploy: {<<: *deploy, update_config: {order: start-first, failure_action: rollback, monitor: 30s}}

configs:
  prometheus: {name: "prometheus-${RETENTION}", file: ../files/data.txt, template_driver: golang}
  rules_nodes: {file: ../files/data.txt}
  rules_tasks: {file: ../files/data.txt}
  datasources: {file: ../files/data.txt, labels: {kind: datasource}}
secrets:
  grafana_password: {file: ../files/data.txt}
volumes:
  prometheus: {}
  grafana: {driver: local, driver_opts: {type: nfs, o: "addr=10.0.0.9,rw", device: ":/export/grafana"}}
networks:
  monitoring: {driver: overlay, attachable: true, driver_opts: {encrypted: "true"}}
  proxy: {external: true}
