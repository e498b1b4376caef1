rule: Only one task per host can publish a host port.
services:
  web: {image: nginx, ports: [{target: 80, published: 80, mode: host}], deploy: {replicas: 4}}
refusal: >-
  ComposeStack 'shop': service 'web' can schedule only 3 of 4 tasks: manager-0, worker-0, worker-1: takes 1 (port 80 of the
  host).
