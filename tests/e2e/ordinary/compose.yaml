# As people write them: published ports, a name, a volume, and a proxy that must run on a manager.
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
    command: [sh, /udp.sh]
    init: true
    ports: ["7007:7/udp"]
    volumes: ["data:/data"]
  proxy:
    build: .
    command: [sh, -c, "sh /udp.sh & exec haproxy -f /front.cfg"]
    ports:
      - {target: 80, published: 8081, mode: host}
      - {target: 7, published: 8081, protocol: udp, mode: host}
    deploy:
      placement: {constraints: [node.role == manager]}
volumes:
  data:
