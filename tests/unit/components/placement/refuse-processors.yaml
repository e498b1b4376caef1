rule: A reservation of more vCPUs than any node has is refused.
services:
  web: {image: nginx, deploy: {resources: {reservations: {cpus: "4"}}}}
refusal: >-
  ComposeStack 'shop': service 'web' fits on none of 3 nodes: manager-0, worker-0, worker-1: Standard_B2als_v2 has 2
  vCPUs, but a task reserves 4.
