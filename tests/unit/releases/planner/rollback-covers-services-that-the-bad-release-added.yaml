# An added worker gets the restored image. It is not stopped, even with `restart: "no"`, because
# nothing shows whether users need it.
services:
  worker: {restart: none}
history:
  - up: {web: v1}
  - up: {web: v2, worker: v2}
  - rollback: 1
checkout: {web: v2, worker: v2}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  worker: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
