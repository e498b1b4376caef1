rule: A reservation of more memory than any node has is refused.
services:
  web: {image: nginx, deploy: {resources: {reservations: {memory: 6G}}, placement: {constraints: [node.role == worker]}}}
refusal: >-
  ComposeStack 'shop': service 'web' fits on none of 3 nodes: manager-0: role is not 'worker'; worker-0, worker-1:
  Standard_B2als_v2 has 4 GiB of memory, but a task reserves 6 GiB.
