# Otherwise, the fixed code would reach production without its migration. The other source stays
# rolled back.
services:
  migrate: {job: true}
history:
  - up: {web: v1, admin: admin1, migrate: sql1}
  - up: {web: v2, admin: admin2, migrate: sql2}
  - rollback: 1
checkout: {web: v3, admin: admin2, migrate: sql2}
expect:
  web: {state: requested, reasons: [ROLLBACK_ENDS]}
  admin: {state: rolled back, image: admin1, reasons: [ROLLBACK_CONTINUES]}
  migrate: {state: requested, reasons: [ROLLBACK_ENDS]}
