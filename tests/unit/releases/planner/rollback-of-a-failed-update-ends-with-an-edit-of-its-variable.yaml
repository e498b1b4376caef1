# The rollback has changed only `worker`, because `web` has failed and kept its old version.
# The variable that `web` was to get counts as rolled back, so its edit is a fix.
history:
  - up: {web: {code: v1, env: {MODE: old}}, worker: v1}
  - up: {web: {code: v2, env: {MODE: typo}}, worker: v2}
    failed: [web]
  - rollback: 1
checkout: {web: {code: v2, env: {MODE: right}}, worker: v2}
expect:
  web: {state: requested, reasons: [ROLLBACK_ENDS]}
  worker: {state: requested, reasons: [ROLLBACK_ENDS]}
