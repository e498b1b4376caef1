# A rollback does not undo a migration, so the new code finds the schema that it needs.
services:
  migrate: {job: true}
  api: {needs: [migrate]}
history:
  - up: {worker: v1, migrate: v1, api: api1}
  - up: {worker: v2, migrate: v2, api: api1}
  - rollback: 1
checkout: {worker: v2, migrate: v2, api: api2}
expect:
  worker: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  migrate: {state: rolled back, image: v1, suspended: true, reasons: [ROLLBACK_CONTINUES]}
  api: requested
