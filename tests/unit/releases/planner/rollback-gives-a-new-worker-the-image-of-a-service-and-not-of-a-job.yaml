# The rejected release added the job, which therefore has no older image to pass on.
services:
  backfill: {job: true}
history:
  - up: {web: {code: v1, env: {ROLE: web}}}
  - up: {web: {code: v2, env: {ROLE: web}}, backfill: v2}
  - rollback: 1
checkout: {web: {code: v2, env: {ROLE: web}}, worker: v2}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  worker: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
