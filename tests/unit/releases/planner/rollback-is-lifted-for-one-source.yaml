# `rollback --lift --service` ends the rollback for the services with that source, and no others.
services:
  migrate: {job: true}
history:
  - up: {web: v1, worker: v1, migrate: v1, admin: admin1, api: {code: api1, env: {MODE: safe}}}
  - up: {web: v2, worker: v2, migrate: v2, admin: admin2, api: {code: api1, env: {MODE: typo}}}
  - rollback: 1
  - lift: [web]
checkout: {web: v2, worker: v2, migrate: v2, admin: admin2, api: {code: api1, env: {MODE: typo}}}
expect:
  web: requested
  worker: requested
  migrate: requested
  admin: {state: rolled back, image: admin1, reasons: [ROLLBACK_CONTINUES]}
  api: {state: rolled back, image: api1, env: {MODE: safe}, reasons: [ROLLBACK_CONTINUES]}
