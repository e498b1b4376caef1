# The bad release renamed `web` and changed its port. The restored code still listens on port 80.
history:
  - up: {web: {code: v1, port: 80}, worker: v1}
  - up: {site: {code: v2, port: 8080}, worker: v2}
  - rollback: 1
checkout: {site: {code: v2, port: 8080}, worker: v2}
expect:
  site: {state: rolled back, image: v1, port: 80, reasons: [ROLLBACK_CONTINUES]}
  worker: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
