# An edit of a restored value is a fix, and a fix ends the rollback for all services of the source.
history:
  - up: {web: {code: v1, env: {MODE: safe}}, worker: v1}
  - up: {web: {code: v2, env: {MODE: typo}}, worker: v2}
  - rollback: 1
checkout: {web: {code: v2, env: {MODE: fast}}, worker: v2}
expect:
  web: {state: requested, reasons: [ROLLBACK_ENDS]}
  worker: {state: requested, reasons: [ROLLBACK_ENDS]}
