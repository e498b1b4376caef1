# The queue ran this tag in the restored release, so there is nothing to undo for it.
history:
  - up: {cache: "redis:7", queue: "redis:8"}
  - up: {cache: "redis:8", queue: "redis:8"}
  - rollback: 1
checkout: {cache: "redis:8", queue: "redis:8"}
expect:
  cache: {state: rolled back, image: "redis:7", reasons: [ROLLBACK_CONTINUES]}
  queue: requested
