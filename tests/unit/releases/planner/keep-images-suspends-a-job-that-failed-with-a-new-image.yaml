# The older migration may fail on the schema that the newer one has left. A job that has failed with
# its released image runs again, and a running service does not wait for either job.
services:
  migrate: {job: true}
  seed: {job: true}
  web: {needs: [migrate]}
history:
  - up: {migrate: v1, seed: seed1, web: "app:1"}
  - up: {migrate: v2, seed: seed1, web: "app:1"}
    failed: [migrate, seed, web]
command: up --keep-images
checkout: {migrate: v2, seed: seed1, web: "app:1", mail: "mailpit:1"}
swarm:
  migrate: {image: v1, failed: v2}
  seed: {image: seed1, failed: seed1}
expect:
  migrate: {state: kept, image: v1, suspended: true, reasons: [MAY_HAVE_RUN_NEWER]}
  seed: {state: kept, image: seed1}
  web: {state: kept, image: "app:1"}
  mail: requested
