# The restored variables override the compose file. An edit of another variable is no fix, and is
# deployed on top of them.
history:
  - up: {web: {code: v1, env: {MODE: safe}}}
  - up: {web: {code: v1, env: {MODE: typo, BETA: enabled}}}
  - rollback: 1
checkout:
  web: {code: v1, env: {MODE: typo, BETA: enabled, LOG: debug}}
expect:
  web: {state: rolled back, image: v1, env: {MODE: safe, BETA: null}, reasons: [ROLLBACK_CONTINUES]}
