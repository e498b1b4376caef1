# warned: services.traefik.ports publishes port 8099 on every IP address of the nodes, because a swarm cannot bind to a single address. On Azure, such a port is closed to the internet, unless it is in the setting publicPorts. To connect, run './azure-swarm forward --service traefik --port 8099'.
# environment: DOMAIN=example.com EMAIL=ops@example.com HASHED=admin:$apr1$x$y USERNAME=admin
# A reverse proxy that is configured by labels.
version: "3.9"

x-secure: &secure
  traefik.enable: "true"
  traefik.docker.network: traefik-outer
  traefik.constraint-label: traefik-outer

services:
  traefik:
    image: traefik:v3.1
    ports: ["80:80", "443:443", {target: 443, published: 443, protocol: udp}, "127.0.0.1:8099:8099"]
    command: >
      --providers.swarm=true
      --providers.swarm.constraints=Label(`traefik.constraint-label`, `traefik-outer`)
      --providers.swarm.exposedbydefault=false
      --entrypoints.http.address=:80
      --entrypoints.https.address=:443
      --certificatesresolvers.le.acme.email=${EMAIL?Variable not set}
      --certificatesresolvers.le.acme.storage=/certificates/acme.json
      --certificatesresolvers.le.acme.tlschallenge=true
      --accesslog --log.level=${LEVEL:-INFO}
      --api
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - traefik-certificates:/certificates
    networks: [outer]
    deploy:
      placement: {constraints: [node.labels.traefik-outer.certificates == true]}
      labels:
        - traefik.enable=true
        - traefik.docker.network=traefik-outer
        - traefik.http.middlewares.admin-auth.basicauth.users=${USERNAME?Variable not set}:${HASHED_PASSWORD:-$$apr1$$a$$b}
        - traefik.http.middlewares.https-redirect.redirectscheme.scheme=https
        - traefik.http.middlewares.https-redirect.redirectscheme.permanent=true
        - "traefik.http.routers.traefik-http.rule=Host(`traefik.${DOMAIN}`) || (Host(`t.${DOMAIN}`) && PathPrefix(`/dash`))"
        - traefik.http.routers.traefik-http.entrypoints=http
        - traefik.http.routers.traefik-http.middlewares=https-redirect
        - traefik.http.routers.traefik-https.rule=Host(`traefik.${DOMAIN}`)
        - traefik.http.routers.traefik-https.entrypoints=https
        - traefik.http.routers.traefik-https.tls=true
        - traefik.http.routers.traefik-https.service=api@internal
        - traefik.http.routers.traefik-https.tls.certresolver=le
        - traefik.http.routers.traefik-https.middlewares=admin-auth
        - traefik.http.services.traefik.loadbalancer.server.port=8080
        - empty=
        - bare
  whoami:
    image: traefik/whoami
    networks: [outer, default]
    depends_on: [traefik]
    labels: {com.example.container: "yes"}
    deploy:
      labels:
        <<: *secure
        traefik.http.routers.whoami.rule: "HostRegexp(`^.+\\.${DOMAIN}$$`) && Headers(`X-Team`, `a`)"
        traefik.http.routers.whoami.priority: 1
        traefik.http.routers.whoami.tls: true_
        traefik.http.services.whoami.loadbalancer.server.port: 80
        traefik.http.services.whoami.loadbalancer.healthcheck.interval: 10s
        traefik.http.services.whoami.loadbalancer.sticky.cookie.name: whoami
        traefik.http.middlewares.rate.ratelimit.average: 1e2
        traefik.http.middlewares.headers.headers.customrequestheaders.X-Script-Name: "/a b"
        traefik.http.middlewares.auth.basicauth.users: ${HASHED}
networks: {outer: {name: traefik-outer, attachable: true, driver: overlay}}
volumes: {traefik-certificates: }
