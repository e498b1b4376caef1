# A scheduled job is no migration, so a failed update does not take its replicas away.
services:
  report: {job: true, schedule: "0 3 * * *"}
history:
  - up: {report: v1}
  - up: {report: v2}
    failed: [report]
command: up --keep-images
checkout: {report: v2}
expect:
  report: {state: kept, image: v1}
