# A killed update records nothing, so the state may have an outdated image.
history:
  - up: {web: v1}
command: up --keep-images
checkout: {web: v3}
swarm:
  web: {image: v2}
expect:
  web: {state: kept, image: v2}
