# Ports are published on the swarm's own network, which services cannot join.
# refused: 7: networks.n must not be ingress, which is reserved for the swarm's routing mesh. Published ports use that network automatically.
# differs: The client sends it, and the engine refuses it.
# engine: Service cannot be explicitly attached to the ingress network
services:
  a: {image: nginx, networks: [n]}
networks: {n: {external: true, name: ingress}}
