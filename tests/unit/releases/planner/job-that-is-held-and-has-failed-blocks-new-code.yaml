# New code must not start without a migration that has never succeeded. Unchanged code may stay.
services:
  migrate: {job: true}
  api: {needs: [migrate]}
  admin: {needs: [migrate]}
history:
  - up: {worker: v1, migrate: v1, api: api1, admin: admin1}
  - up: {worker: v2, migrate: v2, api: api1, admin: admin1}
    failed: [migrate, api, admin]
  - rollback: 1
checkout: {worker: v2, migrate: v2, api: api2, admin: admin1}
refused:
  api: NEEDS_ROLLED_BACK_JOB migrate
