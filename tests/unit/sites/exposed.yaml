# Sites that would be less protected than in Traefik. `cases.py` describes the input. `loss` is a
# part of the refusal of a new site, and of the warning about a running one.

a path with a password beside a router on both ports:
  labels:
    <<: &admin
      routers.admin.rule: Host(`shop.acme.com`) && PathPrefix(`/admin`)
      routers.admin.middlewares: auth
      <<: &auth {middlewares.auth.basicauth.users: "me:hush"}
    routers.shop.entrypoints: web,websecure
  loss: &on-80 the router shop on port 80 without the protection of the router admin; give both the same entrypoints and tls.
a path with a password beside a router on port 80:
  labels: {<<: *admin, routers.shop.entrypoints: web}
  loss: *on-80
a path with a password only on port 80:
  labels: {<<: *admin, routers.admin.entrypoints: web}
  loss: the router shop on port 443 without the protection of the router admin
a path with a password in a chain:
  labels: {<<: *admin, routers.shop.entrypoints: web, routers.admin.middlewares: all, middlewares.all.chain.middlewares: auth}
  loss: *on-80
a path that leads nowhere:
  labels: {<<: *admin, routers.shop.entrypoints: web, routers.admin.middlewares: null, routers.admin.service: noop@internal}
  loss: *on-80
a path with a password in a file:
  dynamic:
    http:
      routers: {admin: {rule: Host(`shop.acme.com`) && PathPrefix(`/admin`), middlewares: [auth], service: shop@swarm}}
      middlewares: {auth: {basicAuth: {users: ["me:hush"]}}}
  loss: the router shop on port 443 without the protection of the router admin@file; move that router into labels.

a password on the only entry point:
  labels: *auth
  proxy:
    command: [--providers.swarm, "--entrypoints.web.address=:80", --entrypoints.web.http.middlewares=auth@swarm]
  loss: the router shop on port 443 without auth; add that to the router's middlewares.
a Traefik behind a tunnel:
  labels: {<<: *auth, routers.shop.entrypoints: websecure}
  proxy:
    command: &secure [--providers.swarm, "--entrypoints.websecure.address=:443", --entrypoints.websecure.http.middlewares=auth]
    ports: []
  loss: &private the router shop on port 443 although your Traefik does not serve it there
a Traefik on port 8443:
  labels: {<<: *auth, routers.shop.entrypoints: websecure}
  proxy: {command: *secure, ports: ["8443:443"]}
  loss: *private
an entry point that is not published:
  labels: {routers.shop.entrypoints: internal}
  proxy:
    command: [--providers.swarm, "--entrypoints.internal.address=:80", "--entrypoints.public.address=:8000"]
    ports: ["80:8000"]
  loss: the router shop on port 80 although your Traefik does not serve it there
an entry point on loopback:
  proxy: {command: [--providers.swarm, "--entrypoints.websecure.address=127.0.0.1:443"]}
  loss: *private
a private entry point as the default:
  proxy:
    command: [--providers.swarm, "--entrypoints.websecure.address=:443", "--entrypoints.lan.address=:9000", --entrypoints.lan.asDefault=true]
  loss: *private
an option of an entry point that refuses requests:
  proxy: {command: [--providers.swarm, --entrypoints.websecure.http.encodedCharacters.allowEncodedSlash=false]}
  loss: without 'entrypoints.websecure.http.encodedcharacters.allowencodedslash'; remove that option.
a static file on the hosts:
  proxy: {command: [--providers.swarm], volumes: [/srv/traefik:/etc/traefik]}
  loss: >-
    without any access control that is defined in its static configuration file, which a preview cannot read. If there is none, give
    this Traefik the label azure-swarm.proxy: "true" under deploy

an allow list for the address before the last:
  labels:
    routers.shop.middlewares: near
    middlewares.near.ipallowlist.sourcerange: 192.0.2.0/24
    middlewares.near.ipallowlist.ipstrategy.depth: 1
  loss: &no-proxy depth or excludedIPs, which need a proxy in front; set trustedProxies.
a rate limit that skips addresses:
  labels:
    routers.shop.middlewares: slow
    middlewares.slow.ratelimit.sourcecriterion.ipstrategy.excludedips: 192.0.2.1
  loss: *no-proxy
