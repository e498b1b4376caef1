# The older images could downgrade a database, and the newer ones have just failed. So a plain `up`
# acts like `up --keep-images`, also for a new service that has started.
history:
  - promote: {web: v1, worker: v1}
  - promote: {web: v2, worker: v2, admin: admin1}
    failed: [web]
checkout: {web: v2, worker: v2, admin: admin1}
expect:
  web: {state: kept, image: v1}
  worker: {state: kept, image: v2}
  admin: {state: kept, image: admin1}
