# Prometheus gets these rules only while the proxies count requests. azure_swarm/boot/files/metrics.sh passes their counters on.
groups:
  - name: requests
    rules:
      # A site is a router of the compose files. In the proxies, it may have a twin for port 80, and a hash during an update.
      - record: azure_swarm:router_requests:total
        expr: |
          label_replace(
            sum by (instance, router) (traefik_router_requests_total{router!~"azure-swarm-(branch|challenge).*"}),
            "site", "$1", "router", "(?:azure-swarm-plain-)?([^+@]*).*")

      # A counter appears with its first error, which `rate` would miss without the zero before it.
      - record: azure_swarm:router_errors:total
        expr: |
          azure_swarm:router_requests:total - ignoring (site) group_left ()
            sum by (instance, router) (traefik_router_requests_total{code!~"5.."})
          or azure_swarm:router_requests:total

      - record: azure_swarm:site_requests:rate2m
        expr: sum by (site) (rate(azure_swarm:router_requests:total[2m]))

      - record: azure_swarm:site_errors:rate2m
        expr: sum by (site) (rate(azure_swarm:router_errors:total[2m]))

      # A WebSocket or an event stream lasts as long as its client stays.
      - record: azure_swarm:site_duration_seconds:p95
        expr: |
          histogram_quantile(0.95, sum by (site, le) (label_replace(
            rate(traefik_router_request_duration_seconds_bucket{protocol="http",router!~"azure-swarm-(branch|challenge).*"}[5m]),
            "site", "$1", "router", "(?:azure-swarm-plain-)?([^+@]*).*")))

      - alert: RequestsFail
        # The errors must continue for two minutes, which is longer than a release stops a service with a single task.
        expr: |
          azure_swarm:site_errors:rate2m / azure_swarm:site_requests:rate2m > 0.05
            and sum by (site) (increase(azure_swarm:router_errors:total[10m])) >= 5
        for: 4m
        keep_firing_for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to the site {{ $labels.site }} fail with a 5xx status."
          description: Run 'azure-swarm doctor', and 'azure-swarm logs sites_proxy --since 10m' to see the requests.
