# The failed update did not have `DEBUG`, so `web` gets that variable, and it is no fix.
history:
  - up: {web: {code: v1, env: {MODE: old}}, worker: v1}
  - up: {web: {code: v2, env: {MODE: typo}}, worker: v2}
    failed: [web]
  - rollback: 1
checkout: {web: {code: v2, env: {MODE: typo, DEBUG: "1"}}, worker: v2}
expect:
  web: {state: rolled back, image: v1, env: {MODE: old}, reasons: [ROLLBACK_CONTINUES]}
  worker: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
