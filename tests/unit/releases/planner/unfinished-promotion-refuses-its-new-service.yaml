# The new service has no running image to keep, and only a promotion may start its new image.
history:
  - promote: {web: v1}
  - promote: {web: v2, admin: admin1}
    failed: [admin]
checkout: {web: v2, admin: admin1}
refused:
  admin: PROMOTION_UNFINISHED
