# The services of one source must not run different versions of it. The job does not run at all,
# because the older migration may fail on the newer schema.
services:
  migrate: {job: true}
  web: {needs: [migrate]}
history:
  - up: {web: v1, worker: v1, migrate: v1}
  - up: {web: v2, worker: v2, migrate: v2}
  - rollback: 1
checkout: {web: v2, worker: v2, migrate: v2}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  worker: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  migrate: {state: rolled back, image: v1, suspended: true, reasons: [ROLLBACK_CONTINUES]}
