# The rollback is lifted, but the jobs still have the older image, which must not run by accident.
# An edit of the replicas is deployed like any other change.
services:
  migrate: {job: true}
  seed: {job: true}
history:
  - up: {web: v1, migrate: v1, seed: v1}
  - up: {web: v2, migrate: v2, seed: v2}
  - rollback: 1
  - suspended: [migrate, seed]
  - lift: [web]
command: up --keep-images
checkout: {web: v2, migrate: v2, seed: {code: v2, replicas: 2}}
expect:
  web: {state: kept, image: v1}
  migrate: {state: kept, image: v1, suspended: true, reasons: [STILL_SUSPENDED]}
  seed: {state: kept, image: v1}
