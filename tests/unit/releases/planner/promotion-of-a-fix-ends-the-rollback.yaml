# A promotion has the source of each image, so a rollback holds and ends as in a stack that builds.
history:
  - promote: {web: v1, admin: admin1}
  - promote: {web: v2, admin: admin2}
  - rollback: 1
command: promote
promoted: {web: v3, admin: admin2}
checkout: {web: v3, admin: admin2}
expect:
  web: {state: requested, reasons: [ROLLBACK_ENDS]}
  admin: {state: rolled back, image: admin1, reasons: [ROLLBACK_CONTINUES]}
