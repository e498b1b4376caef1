rule: A local volume of a service that can run on several nodes has a warning.
services:
  store: {image: redis, volumes: ["data:/data"]}
volumes: {data: {}}
refusal: ""
warnings:
  - >-
    ComposeStack 'shop': service 'store' keeps volume 'shop_data' on the disk of each host that runs it, since it, or
    a service with the same volume, cannot run or does not fit where the disk is. The data goes with its host.
