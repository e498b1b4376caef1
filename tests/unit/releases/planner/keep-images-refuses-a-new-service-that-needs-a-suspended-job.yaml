# The failed job does not run in this update, so the new service would start without it.
services:
  migrate: {job: true}
history:
  - up: {migrate: v1}
  - up: {migrate: v2}
    failed: [migrate]
command: up --keep-images
checkout: {migrate: v2, reports: {code: "metabase:1", needs: [migrate]}}
refused:
  migrate: NEEDED_BY_NEW_SERVICE reports
