# The record does not have the images of `monitoring` and `sites`, so a new swarm must build them.
history:
  - up: {web: v1}
  - lost: [web]
command: up --keep-images
checkout: {monitoring_grafana: dashboards1}
expect:
  monitoring_grafana: requested
