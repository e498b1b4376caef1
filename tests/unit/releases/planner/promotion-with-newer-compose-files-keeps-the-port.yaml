# Newer compose files are allowed, but the promoted image counts as older code. It was tested only
# with port 80.
history:
  - promote: {web: {code: v1, port: 80}}
command: promote
promoted: {web: {code: v2, port: 80}}
checkout: {web: {code: v3, port: 8080}}
expect:
  web: {state: older, port: 80, reasons: [PORT_KEPT]}
