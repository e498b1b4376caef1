# A lost swarm has no tasks to ask, so the record decides. The job that the failed update did not
# try to change runs again.
services:
  migrate: {job: true}
  seed: {job: true}
history:
  - up: {migrate: v1, seed: seed1}
  - up: {migrate: v2, seed: seed1}
    failed: [migrate, seed]
  - lost: [migrate, seed]
command: up --keep-images
checkout: {migrate: v2, seed: seed1}
expect:
  migrate: {state: kept, image: v1, suspended: true, reasons: [MAY_HAVE_RUN_NEWER]}
  seed: {state: kept, image: seed1}
