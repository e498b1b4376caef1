# Added to compose.yaml while a stack needs job-alerts.yml or request-alerts.yml. ALERTS has their groups and those of
# alerts.yml. They are not in the image, since another image would restart Prometheus everywhere, and cost its data.
services:
  prometheus:
    configs:
      - {source: alerts, target: /etc/prometheus/alerts.yml}

configs:
  alerts:
    content: ${ALERTS}
