# An existing database is left alone, because an older image may not read its files.
services:
  db: {volume: /data}
history:
  - up: {web: v1, db: v1}
  - up: {web: v2, db: v2}
  - rollback: 1
checkout: {web: v2, db: v2}
expect:
  web: {state: rolled back, image: v1, reasons: [ROLLBACK_CONTINUES]}
  db: requested
