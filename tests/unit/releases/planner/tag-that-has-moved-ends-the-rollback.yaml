# A fix under the same tag ends the rollback in `up --pull`. As the first fix in the application, it
# releases the job too.
services:
  migrate: {job: true}
history:
  - up: {web: "app:main@good", migrate: sql1}
  - up: {web: "app:main@bad", migrate: sql2}
  - rollback: 1
command: up --pull
checkout: {web: "app:main", migrate: sql2}
registry: {"app:main": fixed}
expect:
  web: {state: requested, reasons: [ROLLBACK_ENDS]}
  migrate: {state: requested, reasons: [ROLLBACK_ENDS]}
