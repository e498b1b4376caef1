# Every later `up` keeps the promoted images. They may be older than the compose files, so they keep
# their port.
history:
  - promote: {web: {code: v1, port: 80}}
checkout: {web: {code: v2, port: 8080}, cache: "redis:8"}
expect:
  web: {state: older, port: 80, reasons: [PORT_KEPT]}
  cache: requested
