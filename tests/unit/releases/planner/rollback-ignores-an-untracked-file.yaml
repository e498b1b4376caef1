# Only the files that git tracks count, so a colleague's log file is no fix.
history:
  - up: {web: v1}
  - up: {web: v2}
  - rollback: 1
checkout: {web: {code: v2, untracked: debug.log}}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
