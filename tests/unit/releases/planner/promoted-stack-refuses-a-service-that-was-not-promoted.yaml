# A promoted stack builds nothing, and the release has no image for this service.
history:
  - promote: {web: v1}
checkout: {web: v1, admin: admin1}
refused:
  admin: NOT_IN_PROMOTION admin
