# What a bridge is on one machine, an overlay is on a swarm.
# dialect: spec
# warned: networks.n.driver has no effect: a bridge network does not connect nodes, so an overlay network is created instead.
services:
  a: {image: nginx, networks: [n]}
networks: {n: {driver: bridge}}
