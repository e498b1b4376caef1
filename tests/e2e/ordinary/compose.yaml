# As people write them: a published port, a name, a volume, and no word about modes.
services:
  front:
    build: .
    command: [haproxy, -f, /front.cfg]
    ports: ["8080:80"]
    deploy: {replicas: 2}
  back:
    build: .
    command: [haproxy, -f, /back.cfg]
    deploy: {replicas: 2}
  store:
    build: .
    command: [sleep, infinity]
    init: true
    volumes: ["data:/data"]
volumes:
  data:
