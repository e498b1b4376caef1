# warned: services.a.ports has port 83 on every address of the nodes, not only on 10.0.0.1, since a swarm cannot choose one.
# warned: services.a.ports has ports 8001, 8004 closed to the internet on Azure, unless open already or in the setting publicPorts, but open on every address of the nodes, since a swarm cannot choose one; to connect, run 'make forward SERVICE=a PORT=8001:81'.
# The host address of a port is a warning unless it means every address.
services:
  a:
    image: nginx
    ports: ["127.0.0.1:8001:81", "0.0.0.0:8002:82", "10.0.0.1::83", "[::1]:8004:84", "[::]:8005:85"]
