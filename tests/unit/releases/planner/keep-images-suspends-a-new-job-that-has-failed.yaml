# A job that has failed with a new image gets zero replicas, even if it has no older image. A new job
# that has succeeded in a killed update is left as it is.
services:
  migrate: {job: true}
  seed: {job: true}
history:
  - up: {web: v1}
  - up: {web: v1, migrate: sql1, seed: seed1}
    killed: true
command: up --keep-images
checkout: {web: v1, migrate: sql1, seed: seed1}
swarm:
  migrate: {image: sql1, failed: sql1}
  seed: {image: seed1}
expect:
  web: {state: kept, image: v1}
  migrate: {state: kept, image: sql1, suspended: true, reasons: [MAY_HAVE_RUN_NEWER]}
  seed: {state: kept, image: seed1}
