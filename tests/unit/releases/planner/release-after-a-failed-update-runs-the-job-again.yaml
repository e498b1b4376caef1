# A failure holds nothing, so the next `up` deploys the checkout again.
services:
  migrate: {job: true}
  web: {needs: [migrate]}
history:
  - up: {web: v1, migrate: v1}
  - up: {web: v2, migrate: v2}
    failed: [migrate, web]
checkout: {web: v2, migrate: v2}
expect:
  web: requested
  migrate: requested
