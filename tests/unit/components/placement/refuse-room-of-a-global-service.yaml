rule: Global services must fit on each node together.
services:
  a: {image: a, deploy: {mode: global, resources: {reservations: {memory: 3G}}}}
  b: {image: b, deploy: {mode: global, resources: {reservations: {memory: 2G}}, placement: {constraints: [node.role == manager]}}}
refusal: |-
  ComposeStack 'shop': service 'a' can schedule only 2 of 3 tasks: manager-0: takes 0 (memory); worker-0, worker-1: takes 1 (memory).
  ComposeStack 'shop': service 'b' can schedule only 0 of 1 task: manager-0: takes 0 (memory); worker-0, worker-1: role is not 'manager'.
