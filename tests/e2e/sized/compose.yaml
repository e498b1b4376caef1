# Reservations decide how many workers `web` needs. `busy` reserves nothing: it holds 64 MiB, and
# uses all of its limit.
x-idle: &idle
  build: image
  command: [sleep, infinity]
  init: true

services:
  web:
    <<: *idle
    deploy:
      replicas: 4
      placement: {constraints: [node.role == worker]}
      resources: {reservations: {cpus: "0.7", memory: 1G}}
  api:
    <<: *idle
    deploy:
      replicas: 2
      placement: {max_replicas_per_node: 1}
  busy:
    <<: *idle
    command: [perl, -e, '$$held = "x"; $$held x= 64 * 2**20; 1 while 1']
    deploy:
      resources: {limits: {cpus: "0.05"}}
