# A plain `up` builds the changed code. An unchanged service may keep its image, because another
# machine builds the same source to another digest.
history:
  - up: {web: v1, admin: admin1, cache: "redis:8"}
checkout: {web: v2, admin: admin1, cache: "redis:8"}
expect:
  web: {state: requested, reuses: false}
  admin: {state: requested, reuses: true}
  cache: {state: requested, reuses: false}
