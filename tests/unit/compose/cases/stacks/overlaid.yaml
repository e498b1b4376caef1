# environment: STAGE=prod TAG=9
# with: overlaid.prod.yaml
# with: overlaid.secrets.yaml
# warned: services.web.deploy.restart_policy.condition leaves this server down if it exits with 0, as many do on a signal. Use any in place of on-failure, unless the service is a one-off job.
# A base file, a stage file and a file with its secrets.
version: "3.8"
x-common: &common {restart_policy: {condition: on-failure}}
services:
  web:
    image: example/web:${TAG:-dev}
    command: [serve, --debug]
    environment: {STAGE: dev, DEBUG: "1", FEATURES: a}
    ports: ["8080:8080", "9229:9229"]
    volumes: ["./src:/app/src", "cache:/app/cache"]
    networks: [front, back]
    deploy: {<<: *common, replicas: 1, labels: {stage: dev, keep: "1"}}
    healthcheck: {test: "wget -q http://localhost:8080", interval: 5s}
    logging: {driver: json-file, options: {max-size: 1m}}
  worker:
    image: example/web:${TAG:-dev}
    command: work --queue default
    environment: ["STAGE=dev", "QUEUES=default"]
    networks: [back]
    configs: [{source: app, target: /app/config.yml}]
  mail: {image: mailhog/mailhog, ports: ["8025:8025"], networks: [back]}
networks: {front: , back: {internal: true}}
volumes: {cache: }
configs: {app: {file: ../files/data.txt}}
