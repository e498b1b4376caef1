# The checkout may have a revert whose image has not arrived yet, so only a promotion lets the
# rejected code return.
history:
  - promote: {web: {code: v1, env: {MODE: safe}}}
  - promote: {web: {code: v2, env: {MODE: typo}}}
  - rollback: 1
checkout: {web: {code: v1, env: {MODE: safe}}}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
