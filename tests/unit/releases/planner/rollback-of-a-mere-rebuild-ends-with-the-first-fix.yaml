# The build context of `web` contains the compose file, so the bad tag of `cache` has rebuilt the
# same code. The fix of that tag releases both services.
history:
  - up: {web: {code: v1, untracked: first-compose-file}, cache: "redis:7"}
  - up: {web: {code: v1, untracked: second-compose-file}, cache: "redis:8"}
  - rollback: 1
checkout: {web: {code: v1, untracked: third-compose-file}, cache: "redis:9"}
expect:
  web: {state: requested, reasons: [ROLLBACK_ENDS]}
  cache: {state: requested, reasons: [ROLLBACK_ENDS]}
