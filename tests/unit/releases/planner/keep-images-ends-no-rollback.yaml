# The fix in the checkout is not deployed, so the rollback must continue.
services:
  migrate: {job: true}
history:
  - up: {web: v1, migrate: v1, cache: "redis:7"}
  - up: {web: v2, migrate: v2, cache: "redis:8"}
  - rollback: 1
  - suspended: [migrate]
command: up --keep-images
checkout: {web: v3, migrate: v3, cache: "redis:9"}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  migrate: {state: rolled back, image: v1, suspended: true, reasons: [ROLLBACK_CONTINUES]}
  cache: {state: rolled back, image: "redis:7", reasons: [ROLLBACK_CONTINUES]}
