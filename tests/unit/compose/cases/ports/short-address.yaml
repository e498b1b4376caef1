# warned: services.a.ports has port 8080 on every address of the nodes, not only on 127.0.0.1, since a swarm cannot choose one.
# The host address of a port is left out.
services:
  a: {image: nginx, ports: ["127.0.0.1:8080:80"]}
