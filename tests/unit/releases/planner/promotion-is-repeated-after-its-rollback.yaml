# The rollback of an unfinished promotion does not reject its source, so the workflow can retry it.
history:
  - promote: {web: v1, worker: v1}
  - promote: {web: v2, worker: v2}
    failed: [web]
  - rollback: 1
command: promote
promoted: {web: v2, worker: v2}
checkout: {web: v2, worker: v2}
expect:
  web: requested
  worker: requested
