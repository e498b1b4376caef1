rule: No node satisfies a constraint on a key that swarm does not know, not even one with !=.
services:
  web: {image: nginx, deploy: {placement: {constraints: ["node.zone != 1"]}}}
refusal: >-
  ComposeStack 'shop': service 'web' fits on none of 3 nodes: manager-0, worker-0, worker-1: swarm does not support the constraint node.zone.
