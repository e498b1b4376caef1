# A revert changes the source too. The restored image already has that code, so it may stay.
history:
  - up: {web: v1}
  - up: {web: v2}
  - rollback: 1
checkout: {web: v1}
expect:
  web: {state: requested, reuses: true, reasons: [ROLLBACK_ENDS]}
