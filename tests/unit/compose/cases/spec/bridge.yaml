# What a bridge is on one machine, an overlay is on a swarm.
# dialect: spec
# warned: networks.n.driver has no effect: a bridge does not connect nodes, so the network is an overlay.
services:
  a: {image: nginx, networks: [n]}
networks: {n: {driver: bridge}}
