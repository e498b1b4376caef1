rule: A start-first update needs a node whose host port is free.
services:
  edge:
    image: edge
    ports: [{target: 80, published: 80, mode: host}]
    deploy: {mode: global, update_config: {order: start-first}}
  free:
    image: edge
    ports: [{target: 80, published: 81, mode: host}]
    deploy: {replicas: 2, update_config: {order: start-first}}
  full:
    image: edge
    ports: [{target: 80, published: 82, mode: host}]
    deploy: {replicas: 3, update_config: {order: start-first}}
refusal: ""
warnings:
  - >-
    ComposeStack 'shop': service 'edge' publishes port 80 on every node, so a start-first update would wait forever for
    a free port. Use 'order: stop-first'.
  - >-
    ComposeStack 'shop': service 'full' publishes port 82 on every node, so a start-first update would wait forever for
    a free port. Use 'order: stop-first'.
