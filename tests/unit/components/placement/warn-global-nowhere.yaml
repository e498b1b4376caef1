rule: A global service that no node can run has a warning.
services:
  agent: {image: agent, deploy: {mode: global, placement: {constraints: [node.labels.gpu == yes]}}}
refusal: ""
warnings:
  - "ComposeStack 'shop': service 'agent' cannot run on any node: no node satisfies its placement constraints."
