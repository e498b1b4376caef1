# warned: services.a.ports publishes port 83 on every IP address of the nodes, not only on 10.0.0.1, because a swarm cannot bind to a single address.
# warned: services.a.ports publishes ports 8001, 8004 on every IP address of the nodes, because a swarm cannot bind to a single address. On Azure, such a port is closed to the internet, unless it is in the setting publicPorts. To connect, run './azure-swarm forward --service a --port 8001:81'.
# The host address of a port is a warning unless it means every address.
services:
  a:
    image: nginx
    ports: ["127.0.0.1:8001:81", "0.0.0.0:8002:82", "10.0.0.1::83", "[::1]:8004:84", "[::]:8005:85"]
