# warned: services.a.ports publishes port 8080 on every IP address of the nodes, because a swarm cannot bind to a single address. On Azure, such a port is closed to the internet, unless it is in the setting publicPorts. To connect, run './azure-swarm forward --service a --port 8080:80'.
# The host address of a port is left out.
services:
  a: {image: nginx, ports: ["127.0.0.1:8080:80"]}
