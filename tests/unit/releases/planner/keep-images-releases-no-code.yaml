# Every service keeps its running image, and all other changes are deployed. A new service may
# start if it needs no build of its own.
services:
  migrate: {job: true}
history:
  - up: {web: v1, migrate: v1, cache: "redis:7"}
command: up --keep-images
checkout:
  web: {code: v2, env: {LOG: debug}}
  migrate: v2
  cache: "redis:8"
  worker: {code: v2, image_of: web}
  mail: "mailpit:1"
expect:
  web: {state: kept, image: v1}
  migrate: {state: kept, image: v1}
  cache: {state: kept, image: "redis:7"}
  worker: {state: kept, image: v1}
  mail: requested
