# The rollback has restored only a variable, which follows `web` to its new name. The added worker
# has the same code, but not that variable.
history:
  - up: {web: {code: v1, env: {MODE: safe}}}
  - up: {web: {code: v1, env: {MODE: typo}}}
  - rollback: 1
checkout: {site: {code: v1, env: {MODE: typo}}, worker: {code: v1, env: {MODE: batch}}}
expect:
  site: {state: rolled back, image: v1, env: {MODE: safe}, reasons: [ROLLBACK_CONTINUES]}
  worker: requested
