# The worker has a new tag, but the same rollback has rejected that tag for `web`.
history:
  - up: {web: "app:1", worker: "app:1"}
  - up: {web: "app:2", worker: "app:3"}
  - rollback: 1
checkout: {web: "app:2", worker: "app:2"}
expect:
  web: {state: rolled back, image: "app:1", reasons: [ROLLBACK_CONTINUES]}
  worker: {state: rolled back, image: "app:1", reasons: [ROLLBACK_CONTINUES]}
