# The swarm is lost, so only the release record knows which port the kept code serves.
history:
  - up: {web: {code: v1, port: 80}}
  - lost: [web]
command: up --keep-images
checkout: {web: {code: v2, port: 8080}}
expect:
  web: {state: kept, image: v1, port: 80, reasons: [PORT_KEPT]}
