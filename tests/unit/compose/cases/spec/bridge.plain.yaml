services:
  a: {image: nginx, networks: [n]}
networks: {n: {driver: overlay}}
