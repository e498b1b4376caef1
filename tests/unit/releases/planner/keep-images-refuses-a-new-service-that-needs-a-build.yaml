# The update builds nothing, so the new service has no image.
history:
  - up: {web: v1}
command: up --keep-images
checkout: {web: v1, admin: admin1}
refused:
  admin: NO_IMAGE_TO_KEEP
