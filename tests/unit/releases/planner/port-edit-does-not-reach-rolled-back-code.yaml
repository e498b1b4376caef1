# The port was edited after the rollback, and the restored code is known to serve only port 80.
history:
  - up: {web: {code: v1, port: 80}}
  - up: {web: {code: v2, port: 80}}
  - rollback: 1
checkout: {web: {code: v2, port: 8080}}
expect:
  web: {state: rolled back, image: v1, port: 80, reasons: [PORT_KEPT, ROLLBACK_CONTINUES]}
