# environment: DOMAIN=mon.example.com ADMIN_PASSWORD=p$w SLACK_URL=https://hooks.example.com/x
# warned: services.alertmanager.environment passes on variables that are not set: SLACK_USER.
# A monitoring stack: dozens of configs, templates, many anchors, agents on every node.
version: "3.8"

x-default-logging: &default-logging
  driver: json-file
  options: {max-size: "20m", max-file: "5", tag: "{{.Name}}/{{.ID}}"}

x-on-managers: &on-managers
  mode: replicated
  replicas: 1
  placement: {constraints: [node.role == manager]}

x-small: &small
  limits: {memory: 128M, cpus: "0.50"}
  reservations: {memory: 64M}

x-large: &large
  limits: {memory: 2048M}
  reservations: {memory: 128M}

x-global: &global
  mode: global
  resources: *small

x-service: &service
  logging: *default-logging
  networks: [net]

services:
  caddy:
    <<: *service
    image: caddy:2.8
    ports: ["3000:3000", "9090:9090", "9093:9093", "9094:9094"]
    environment:
      - ADMIN_USER=${ADMIN_USER:-admin}
      - ADMIN_PASSWORD=${ADMIN_PASSWORD:?set a password}
      - ADMIN_PASSWORD_HASH=${ADMIN_PASSWORD_HASH:-$$2a$$14$$abcdefgh}
    configs: [{source: caddy_config, target: /etc/caddy/Caddyfile}]
    healthcheck: {test: ["CMD", "curl", "-f", "http://localhost:3000"], interval: 5s, timeout: 1s, retries: 5}
    deploy: {<<: *on-managers, resources: *small}
  dockerd-exporter:
    <<: *service
    image: caddy:2.8
    environment: {DOCKER_GWBRIDGE_IP: 172.18.0.1}
    configs: [{source: dockerd_config, target: /etc/caddy/Caddyfile}]
    deploy: *global
  cadvisor:
    <<: *service
    image: gcr.io/cadvisor/cadvisor:v0.49.1
    command: -logtostderr -docker_only --store_container_labels=false
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - /:/rootfs:ro
      - /var/run:/var/run
      - /sys:/sys:ro
      - /var/lib/docker/:/var/lib/docker:ro
    deploy: *global
  grafana:
    <<: *service
    image: grafana/grafana:11.2.0
    environment:
      - GF_SECURITY_ADMIN_USER=${ADMIN_USER:-admin}
      - GF_SECURITY_ADMIN_PASSWORD=${ADMIN_PASSWORD:-admin}
      - GF_USERS_ALLOW_SIGN_UP=false
      - GF_SMTP_ENABLED=${GF_SMTP_ENABLED:-false}
      - GF_SMTP_FROM_ADDRESS=${GF_SMTP_FROM_ADDRESS:-grafana@${DOMAIN}}
      - GF_SMTP_HOST=${GF_SMTP_HOST:-smtp:25}
    volumes: [grafana:/var/lib/grafana]
    configs:
      - {source: grafana_datasource, target: /etc/grafana/provisioning/datasources/prometheus.yml}
      - {source: grafana_dashboards, target: /etc/grafana/provisioning/dashboards/all.yml}
      - {source: dash_nodes, target: /etc/grafana/dashboards/nodes.json, mode: 0444}
      - {source: dash_services, target: /etc/grafana/dashboards/services.json, mode: 0444}
      - {source: dash_prometheus, target: /etc/grafana/dashboards/prometheus.json, mode: 0444}
      - {source: dash_logs, target: /etc/grafana/dashboards/logs.json, mode: 0444}
    deploy: {<<: *on-managers, resources: *large}
  alertmanager:
    <<: *service
    image: prom/alertmanager:v0.27.0
    environment: ["SLACK_URL=${SLACK_URL:-https://hooks.slack.com/services/TOKEN}", "SLACK_CHANNEL=${SLACK_CHANNEL:-general}", SLACK_USER]
    command: ["--config.file=/etc/alertmanager/alertmanager.yml", "--storage.path=/alertmanager"]
    volumes: [alertmanager:/alertmanager]
    configs: [{source: alertmanager_config, target: /etc/alertmanager/alertmanager.yml, uid: "65534", gid: "65534", mode: 0400}]
    deploy: {<<: *on-managers, resources: *small}
  unsee:
    <<: *service
    image: ghcr.io/prymitive/karma:v0.120
    environment: ["ALERTMANAGER_URIS=default:http://alertmanager:9093"]
    deploy: {mode: replicated, replicas: 1, update_config: {parallelism: 1, order: start-first, failure_action: rollback}}
  node-exporter:
    <<: *service
    image: prom/node-exporter:v1.8.2
    environment: ["NODE_ID={{.Node.ID}}", "NODE_NAME={{.Node.Hostname}}"]
    hostname: "{{.Node.Hostname}}"
    volumes: [/proc:/host/proc:ro, /sys:/host/sys:ro, "/:/rootfs:ro,rslave", /etc/hostname:/etc/nodename]
    configs: [{source: node_entrypoint, target: /etc/node-exporter/docker-entrypoint.sh, mode: 0555}]
    entrypoint: [/etc/node-exporter/docker-entrypoint.sh]
    command:
      - --path.sysfs=/host/sys
      - --path.procfs=/host/proc
      - --collector.textfile.directory=/etc/node-exporter/
      - --collector.filesystem.ignored-mount-points=^/(sys|proc|dev|host|etc)($$|/)
      - --no-collector.ipvs
    deploy: *global
  prometheus:
    <<: *service
    image: prom/prometheus:v2.54.0
    environment: ["JOBS=${JOBS:-caddy:9180 cadvisor:8080}"]
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=${PROMETHEUS_RETENTION:-24h}
      - --web.external-url=https://prometheus.${DOMAIN}/
    volumes: [prometheus:/prometheus]
    stop_grace_period: 1m
    user: "65534:65534"
    configs:
      - {source: prometheus_config, target: /etc/prometheus/prometheus.yml}
      - {source: rules_node, target: /etc/prometheus/swarm_node.rules.yml}
      - {source: rules_task, target: /etc/prometheus/swarm_task.rules.yml}
      - {source: rules_disk, target: /etc/prometheus/disk.rules.yml}
      - {source: rules_net, target: /etc/prometheus/net.rules.yml}
    deploy: {<<: *on-managers, resources: *large, restart_policy: {condition: on-failure, delay: 15s}}
  loki:
    <<: *service
    image: grafana/loki:3.1.0
    command: -config.file=/etc/loki/loki.yaml
    configs: [{source: loki_config, target: /etc/loki/loki.yaml}]
    volumes: [{type: volume, source: loki, target: /loki, volume: {nocopy: true}}]
    deploy: {<<: *on-managers}
  promtail:
    <<: *service
    image: grafana/promtail:3.1.0
    command: ["-config.file=/etc/promtail/config.yaml", "-client.external-labels=node={{.Node.Hostname}}"]
    configs: [{source: promtail_config, target: /etc/promtail/config.yaml}]
    volumes: ["/var/lib/docker/containers:/var/lib/docker/containers:ro", "/var/run/docker.sock:/var/run/docker.sock"]
    deploy: *global
  blackbox:
    <<: *service
    image: prom/blackbox-exporter:v0.25.0
    configs: [{source: blackbox_config, target: /etc/blackbox_exporter/config.yml}]
    cap_add: [NET_RAW]
    sysctls: {net.ipv4.ping_group_range: "0 2147483647"}

networks:
  net: {driver: overlay, attachable: true}
volumes: {prometheus: {}, grafana: {}, alertmanager: {}, loki: {name: "loki-{{.Node.Hostname}}"}}
configs:
  caddy_config: {file: ../files/monitoring/nginx.conf}
  dockerd_config: {file: ../files/monitoring/nginx.conf}
  node_entrypoint: {file: ../files/monitoring/entrypoint.sh, template_driver: golang}
  prometheus_config: {file: ../files/monitoring/prometheus.yml, name: "prometheus_config-${CONFIG_VERSION:-1}"}
  rules_node: {file: ../files/monitoring/rules.yml}
  rules_task: {file: ../files/monitoring/rules.yml}
  rules_disk: {file: ../files/monitoring/rules.yml}
  rules_net: {file: ../files/monitoring/rules.yml}
  grafana_datasource: {file: ../files/monitoring/prometheus.yml}
  grafana_dashboards: {file: ../files/monitoring/prometheus.yml}
  dash_nodes: {file: ../files/data.txt}
  dash_services: {file: ../files/data.txt}
  dash_prometheus: {file: ../files/data.txt}
  dash_logs: {file: ../files/data.txt}
  alertmanager_config: {file: ../files/monitoring/prometheus.yml, template_driver: golang}
  loki_config: {file: ../files/monitoring/prometheus.yml, labels: {app: loki}}
  promtail_config: {file: ../files/monitoring/prometheus.yml}
  blackbox_config: {file: ../files/monitoring/prometheus.yml}
