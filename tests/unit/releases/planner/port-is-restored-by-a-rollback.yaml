# The backend port is a part of the recorded version, so it stays restored with the image.
history:
  - up: {web: {code: v1, port: 80}}
  - up: {web: {code: v2, port: 8080}}
  - rollback: 1
checkout: {web: {code: v2, port: 8080}}
expect:
  web: {state: rolled back, image: v1, port: 80, reasons: [ROLLBACK_CONTINUES]}
