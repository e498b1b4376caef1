# A killed update has run both jobs with a new variable. Nothing shows which value is newer, so only
# the job whose checkout has the same value may run.
services:
  migrate: {job: true, code: "flyway:11"}
  seed: {job: true, code: "seeder:1"}
history:
  - up: {migrate: {env: {TARGET: first}}, seed: {env: {SET: small}}}
  - up: {migrate: {env: {TARGET: second}}, seed: {env: {SET: large}}}
    killed: true
command: up --keep-images
checkout: {migrate: {env: {TARGET: first}}, seed: {env: {SET: large}}}
expect:
  migrate: {state: kept, image: "flyway:11", suspended: true, reasons: [MAY_HAVE_RUN_NEWER]}
  seed: {state: kept, image: "seeder:1"}
