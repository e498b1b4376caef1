# A site that costs almost no CPU time, and a set-up job that no service waits for.
services:
  web:
    build: .
    stop_signal: SIGUSR1
    healthcheck:
      test: [CMD, busybox, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"]
    deploy:
      labels:
        traefik.http.routers.notes.rule: Host(`notes.test-site.org`)
        traefik.http.routers.notes.entrypoints: web,websecure
        traefik.http.services.notes.loadbalancer.server.port: "8080"

  buckets:
    build: .
    command: [echo, The buckets exist.]
    restart: "no"
