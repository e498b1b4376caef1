# A service stays rolled back until its source changes, so that a change of hosts cannot bring the
# bad code back. Other changes are deployed.
history:
  - up: {web: v1, admin: admin1}
  - up: {web: v2, admin: admin1}
  - rollback: 1
checkout: {web: v2, admin: admin2}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  admin: requested
