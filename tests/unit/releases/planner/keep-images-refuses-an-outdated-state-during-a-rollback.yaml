# A killed rollback has written the state, but has not updated the service. The restored values may
# not suit the image that really runs.
history:
  - up: {web: v1}
  - up: {web: v2}
  - rollback: 1
command: up --keep-images
checkout: {web: v2}
swarm:
  web: {image: v2}
refused:
  web: STATE_OUTDATED web
