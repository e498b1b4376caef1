# The rollback has restored a variable of the job, so the user must lift it first. Until then, the
# fixed code must not start without its migration.
services:
  migrate: {job: true}
history:
  - up: {web: "app:main@good", migrate: {code: sql1, env: {TARGET: first}}}
  - up: {web: "app:main@bad", migrate: {code: sql2, env: {TARGET: second}}}
  - rollback: 1
command: up --pull
checkout: {web: "app:main", migrate: {code: sql2, env: {TARGET: second}}}
registry: {"app:main": fixed}
expect:
  web: {state: rolled back, image: "app:main@good", reasons: [ROLLBACK_CONTINUES]}
  migrate:
    state: rolled back
    image: sql1
    env: {TARGET: first}
    suspended: true
    reasons: [ROLLBACK_CONTINUES]
