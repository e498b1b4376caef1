# A new service must not bring back rejected code, even in another application. A public image may
# serve another purpose there, so it is not affected.
history:
  - up: {blog_web: v1, blog_cache: "redis:7"}
  - up: {blog_web: v2, blog_cache: "redis:8"}
  - rollback: 1
checkout: {web: v2, cache: "redis:8"}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  cache: requested
