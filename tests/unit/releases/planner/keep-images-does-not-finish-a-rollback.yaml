# Every service keeps its running image, even if its rollback has failed.
history:
  - up: {web: v1}
  - up: {web: v2}
  - rollback: 1
    failed: [web]
command: up --keep-images
checkout: {web: v2}
expect:
  web: {state: kept, image: v2, reasons: [ROLLBACK_UNFINISHED]}
