# A rollback rejects a source, not a name. Each renamed service follows its former self.
services:
  migrate: {job: true}
  schema: {job: true}
history:
  - up: {web: {code: v1, env: {MODE: safe}}, migrate: v1}
  - up: {web: {code: v2, env: {MODE: typo}}, migrate: v2}
  - rollback: 1
checkout: {site: {code: v2, env: {MODE: typo}}, schema: v2}
expect:
  site: {state: rolled back, image: v1, env: {MODE: safe}, reasons: [ROLLBACK_CONTINUES]}
  schema: {state: rolled back, image: v1, suspended: true, reasons: [ROLLBACK_CONTINUES]}
