# warned: services.a.ports has port 8080 closed to the internet on Azure, unless open already or in the setting publicPorts, but open on every address of the nodes, since a swarm cannot choose one; to connect, run 'make forward SERVICE=a PORT=8080:80'.
# The host address of a port is left out.
services:
  a: {image: nginx, ports: ["127.0.0.1:8080:80"]}
