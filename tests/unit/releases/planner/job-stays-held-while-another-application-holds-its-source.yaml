# The application `blog` still runs the restored code, so the rejected migration must not run.
services:
  migrate: {job: true}
history:
  - up: {migrate: v1, blog_web: v1}
  - up: {migrate: v2, blog_web: v2}
  - rollback: 1
checkout: {migrate: v2}
expect:
  migrate: {state: rolled back, image: v1, suspended: true, reasons: [ROLLBACK_CONTINUES]}
