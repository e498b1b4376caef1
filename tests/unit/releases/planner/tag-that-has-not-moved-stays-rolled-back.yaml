# One tag still has the rejected digest, and the registry of the other does not respond. Neither is
# known to be a fix.
history:
  - up: {web: "app:main@good", api: "api:main@good"}
  - up: {web: "app:main@bad", api: "api:main@bad"}
  - rollback: 1
command: up --pull
checkout: {web: "app:main", api: "api:main"}
registry: {"app:main": bad}
expect:
  web: {state: rolled back, image: "app:main@good", reasons: [ROLLBACK_CONTINUES]}
  api: {state: rolled back, image: "api:main@good", reasons: [ROLLBACK_CONTINUES]}
