rule: max_replicas_per_node limits the number of tasks.
services:
  web: {image: nginx, deploy: {replicas: 5, placement: {max_replicas_per_node: 2, constraints: [node.role == worker]}}}
refusal: >-
  ComposeStack 'shop': service 'web' can schedule only 4 of 5 tasks: manager-0: role is not 'worker'; worker-0, worker-1:
  takes 2 (max_replicas_per_node).
