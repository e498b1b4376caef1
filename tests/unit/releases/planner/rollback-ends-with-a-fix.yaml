# A new source ends the rollback of all its services, so a fix needs no extra step.
services:
  migrate: {job: true}
history:
  - up: {web: v1, migrate: v1}
  - up: {web: v2, migrate: v2}
  - rollback: 1
checkout: {web: v3, migrate: v3}
expect:
  web: {state: requested, reasons: [ROLLBACK_ENDS]}
  migrate: {state: requested, reasons: [ROLLBACK_ENDS]}
