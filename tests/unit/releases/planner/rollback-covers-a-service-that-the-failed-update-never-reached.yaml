# The migration failed, so `web` kept its old version. It has the rejected source too.
services:
  migrate: {job: true}
  web: {needs: [migrate]}
history:
  - up: {web: v1, migrate: v1}
  - up: {web: v2, migrate: v2}
    failed: [migrate, web]
  - rollback: 1
checkout: {web: v2, migrate: v2}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  migrate: {state: rolled back, image: v1, suspended: true, reasons: [ROLLBACK_CONTINUES]}
