rule: All tasks of a service must fit on the nodes together with the global services.
services:
  agent: {image: agent, deploy: {mode: global, resources: {reservations: {cpus: "0.5"}}}}
  web:
    image: nginx
    deploy:
      replicas: 3
      resources: {reservations: {cpus: "1"}}
      placement: {constraints: [node.role == worker]}
refusal: >-
  ComposeStack 'shop': service 'web' can schedule only 2 of 3 tasks: manager-0: role is not 'worker'; worker-0, worker-1:
  takes 1 (vCPUs).
