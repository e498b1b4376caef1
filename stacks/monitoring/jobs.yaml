# Added to compose.yaml while a service has a schedule. ALERTS has the groups of alerts.yml and job-alerts.yml. They are
# not in the image, since another image would restart Prometheus everywhere, and cost its data.
services:
  prometheus:
    configs:
      - {source: alerts, target: /etc/prometheus/alerts.yml}

configs:
  alerts:
    content: ${ALERTS}
