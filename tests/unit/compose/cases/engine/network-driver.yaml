# A service runs on several nodes, which a network of one node does not connect.
# refused: 6: networks.n.driver must be overlay, since a service runs on several nodes; got macvlan.
# differs: The client sends it, and the engine refuses it.
services:
  a: {image: nginx, networks: [n]}
networks: {n: {driver: macvlan}}
