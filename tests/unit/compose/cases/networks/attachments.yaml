# warned: services.a.networks.back.ipv4_address has no effect: a swarm assigns the IP addresses.
# warned: services.a.networks.back.ipv6_address has no effect: a swarm assigns the IP addresses.
# Networks as a list and as a mapping, with aliases, sorted by name.
services:
  a:
    image: nginx
    networks:
      front: {aliases: [web, a]}
      back: {ipv4_address: 10.0.0.5, ipv6_address: "fd00::5"}
      outer:
  b:
    image: nginx
    networks: [front, outer]
networks:
  front: {name: z-front}
  back: {}
  outer: {external: true}
