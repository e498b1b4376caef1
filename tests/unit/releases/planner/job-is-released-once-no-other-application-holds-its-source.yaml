# No long-running service is rolled back any more, so the job has no fix to wait for.
services:
  migrate: {job: true}
history:
  - up: {migrate: v1, blog_web: v1}
  - up: {migrate: v2, blog_web: v2}
  - rollback: 1
  - lift: [blog_web]
checkout: {migrate: v2}
expect:
  migrate: {state: requested, reasons: [ROLLBACK_ENDS]}
