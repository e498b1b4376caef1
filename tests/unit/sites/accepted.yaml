# `cases.py` describes the input. `http` has values of the configuration by their paths; null for
# none. `routes` has fields of `Routes`. `notices` has a part of each notice, by default none.

two labels make a site under TLS:
  http:
    routers.shop:
      rule: Host(`shop.acme.com`)
      priority: 21
      entryPoints: [websecure]
      tls: {}
      middlewares: [azure-swarm-retry]
      service: shop
    services.shop: {loadBalancer: {servers: [{url: "http://shop_web:8080"}]}}
  routes: {names: [shop.acme.com], services: [shop_web], networks: []}
  sites: {"https://shop.acme.com": shop_web}

no labels make no site:
  labels: &none {routers.shop.rule: null, services.shop.loadbalancer.server.port: null}
  routes: {names: [], services: []}
  sites: {}

the scheme is part of the address:
  labels: {services.shop.loadbalancer.server.scheme: h2c}
  http: {services.shop.loadBalancer.servers: [{url: "h2c://shop_web:8080"}]}

a service behind TLS needs a certificate:
  labels: {services.shop.loadbalancer.server.scheme: https}
  notices: [server.scheme fails unless the service has a certificate from a public CA]

resolvers and domains are removed:
  labels:
    routers.shop.tls.certresolver: le
    routers.shop.tls.options: default
    routers.shop.tls.domains[0].sans: "*.acme.com"
  http: {routers.shop.tls: {}}
  routes: {names: [shop.acme.com]}

http is port 80:
  labels: {routers.shop.entrypoints: http}
  http: {routers.shop.entryPoints: [web], routers.shop.tls: null}
  routes: {names: []}
  sites: {"http://shop.acme.com": shop_web}

https is port 443 with TLS:
  labels: {routers.shop.entrypoints: https}
  http: {routers.shop.entryPoints: [websecure], routers.shop.tls: {}}

both ports make two routers and one site:
  labels: {routers.shop.entrypoints: "websecure, web"}
  http:
    routers.shop.entryPoints: [websecure]
    routers.azure-swarm-plain-shop.entryPoints: [web]
    routers.azure-swarm-plain-shop.tls: null
  sites: {"https://shop.acme.com": shop_web}

a router under TLS is not on port 80:
  labels: {routers.shop.entrypoints: "web,websecure", routers.shop.tls: true}
  http: {routers.shop.entryPoints: [websecure], routers.azure-swarm-plain-shop: null}

tls false is port 80, even with a resolver:
  labels: {routers.shop.tls: false, routers.shop.tls.certresolver: le}
  http: {routers.shop.entryPoints: [web], routers.shop.tls: null}

the plain twin of a router under TLS is on port 80:
  labels: {routers.secure.rule: Host(`shop.acme.com`), routers.secure.tls: true}
  http: {routers.shop.entryPoints: [web], routers.secure.entryPoints: [websecure]}

a rule without a name is on both ports:
  labels: {routers.shop.rule: PathPrefix(`/api`)}
  http: {routers.azure-swarm-plain-shop.entryPoints: [web], routers.shop.tls: {}}
  sites: {}
  notices: [rule gets certificates only for complete hostnames in a Host matcher]

a redirect to HTTPS is no site:
  labels:
    routers.shop.entrypoints: web
    routers.shop.middlewares: outer
    middlewares.outer.chain.middlewares: up@swarm
    middlewares.up.redirectscheme.scheme: https
  http: {middlewares.outer: {chain: {middlewares: [up]}}}
  sites: {}

providers are removed from names, and case does not count:
  labels:
    routers.shop.service: Shop@docker
    routers.shop.middlewares: Zip@docker, strip@swarm
    traefik.HTTP.Middlewares.zip.COMPRESS: true
    middlewares.strip.StripPrefix.prefixes: /a,/b
  http:
    routers.shop.middlewares: [zip, strip, azure-swarm-retry]
    middlewares.zip: {compress: {}}
    middlewares.strip: {stripPrefix: {prefixes: [/a, /b]}}

lists may have indexes:
  labels:
    routers.shop.middlewares[0]: strip
    middlewares.strip.stripprefix.prefixes[10]: /c
    middlewares.strip.stripprefix.prefixes[2]: /b
    middlewares.strip.stripprefix.prefixes[0]: /a
  http: {middlewares.strip.stripPrefix.prefixes: [/a, /b, /c]}

an optional list may be empty:
  labels: {routers.shop.middlewares: "${MIDDLEWARES:-}", routers.shop.entrypoints: ""}
  http: {routers.shop.middlewares: [azure-swarm-retry], routers.shop.entryPoints: [websecure]}

values get their types:
  labels:
    routers.shop.priority: 7
    routers.shop.middlewares: safe
    middlewares.safe.headers.stsseconds: 60
    middlewares.safe.headers.framedeny: "1"
    middlewares.safe.headers.customresponseheaders.Server: ""
    middlewares.safe.headers.customresponseheaders.X-Shop: "1, \"é\" {{x}}"
  http:
    routers.shop.priority: 7
    middlewares.safe.headers:
      stsSeconds: 60
      frameDeny: true
      customResponseHeaders: {Server: "", X-Shop: "1, \"é\" {{x}}"}

a service that is turned off has no site:
  labels: {traefik.enable: false, routers.shop.nonsense: 1}
  routes: {services: []}
  sites: {}

labels for the network and for other programs are ignored:
  labels: {traefik.docker.network: a, traefik.swarm.network: b, traefik.constraint-label: c}
  sites: {"https://shop.acme.com": shop_web}

labels outside of deploy count if deploy has none:
  labels: *none
  web:
    labels: {traefik.http.routers.a.rule: Host(`a.acme.com`)}
    ports: ["9000:3000", "53:53/udp"]
  http: {services.azure-swarm-to-shop_web.loadBalancer.servers: [{url: "http://shop_web:3000"}]}

labels under deploy take precedence:
  web: {labels: {traefik.http.routers.a.rule: Host(`a.acme.com`)}}
  http: {routers.a: null}
  notices: ["routers.a.rule has no effect: the labels for Traefik under deploy"]

the only exposed port is the port:
  labels: {services.shop.loadbalancer.server.port: null}
  web: {expose: ["${PORT:-3000}/tcp"]}
  http: {services.azure-swarm-to-shop_web.loadBalancer.servers: [{url: "http://shop_web:3000"}]}

of several services a router takes its namesake:
  labels: {services.metrics.loadbalancer.server.port: 9100}
  http: {routers.shop.service: shop, services.metrics: null}

each name and path is a site:
  labels:
    routers.shop.rule: >-
      (Host(`a.acme.com`) || Host(`B.acme.com.`)) && PathPrefix("/api") && !Path(`/api/x`)
      || Host(`c.acme.com`) && PathPrefix(`/`)
  sites:
    https://a.acme.com/api: shop_web
    https://b.acme.com/api: shop_web
    https://c.acme.com: shop_web

international names become punycode:
  labels: {routers.shop.rule: Host(`Straße.de`)}
  http: {routers.shop.rule: Host(`xn--strae-oqa.de`)}
  routes: {names: [xn--strae-oqa.de]}

several names of Traefik 2 become several matchers, with the old priority:
  labels: {routers.shop.rule: "host(`a.acme.com`,`b.acme.com`) && Method(`GET`, `PUT`)"}
  http:
    routers.shop.rule: (Host(`a.acme.com`) || Host(`b.acme.com`)) && (Method(`GET`) || Method(`PUT`))
    routers.shop.priority: 55

placeholders of Traefik 2 become patterns:
  labels:
    routers.shop.rule: HostRegexp(`{a:[a-z]{2}}.{b}.com`) && Path(`/{id}`) && PathPrefix(`/{n:[0-9]+}`)
    routers.shop.entrypoints: web
  http:
    routers.shop.rule: >-
      HostRegexp(`(?i)^(?:[a-z]{2})\.(?:[^.]+)\.com$`) && PathRegexp(`^/(?:[^/]+)$`)
      && PathRegexp(`^/(?:[0-9]+)`)

the syntax of Traefik 2 makes a pattern literal:
  labels:
    routers.shop.rule: HostRegexp(`a.com`)
    routers.shop.rulesyntax: v2
    routers.shop.entrypoints: web
  http: {routers.shop.rule: 'HostRegexp(`(?i)^a\.com$`)', routers.shop.ruleSyntax: null}

other matchers of Traefik 2 get their new names:
  labels:
    routers.shop.rule: HostHeader(`a.com`) && Headers(`A`, `b`) && HeadersRegexp(`C`, `d+`) && Query(`e=f`, `g=h`)
  http:
    routers.shop.rule: >-
      Host(`a.com`) && Header(`A`, `b`) && HeaderRegexp(`C`, `d+`) && (Query(`e`, `f`) && Query(`g`, `h`))

patterns of Go stay as they are:
  labels:
    routers.shop.rule: &go Host(`a.com`) && PathRegexp(`^/(?i)(?<a>\p{Greek}|[[:alpha:]])\\1\z`) && ClientIP(`10.0.0.0/8`)
  http: {routers.shop.rule: *go}

options of Traefik 2 get their new names:
  labels:
    routers.shop.middlewares: near,old
    middlewares.near.ipwhitelist.sourcerange: 10.0.0.0/8, 192.0.2.1
    middlewares.old.headers.featurepolicy: camera 'none'
    middlewares.old.headers.accesscontrolalloworigin: "*"
  http:
    middlewares.near: {ipAllowList: {sourceRange: [10.0.0.0/8, 192.0.2.1]}}
    middlewares.old.headers:
      customResponseHeaders: {Feature-Policy: camera 'none'}
      accessControlAllowOriginList: ["*"]

the redirect among the headers of Traefik 2 still redirects:
  labels:
    routers.shop.entrypoints: web,websecure
    routers.shop.middlewares: old
    middlewares.old.headers.SSLRedirect: true
    middlewares.old.headers.SSLHost: acme.com
  http:
    routers.azure-swarm-plain-shop.middlewares: [azure-swarm-redirect, azure-swarm-retry]
    routers.shop.middlewares: [old, azure-swarm-retry]
  notices: ["SSLHost has no effect: Traefik 3 does not have it"]

labels of Traefik 1 beside newer ones are ignored:
  labels: {traefik.frontend.rule: "Host:old.acme.com", traefik.port: 80}
  sites: {"https://shop.acme.com": shop_web}
  notices: ["frontend.rule has no effect: the labels of Traefik 1"]

a wildcard gets no certificate:
  labels: {routers.shop.rule: "Host(`*.acme.com`)", routers.shop.tls: true}
  routes: {names: []}
  sites: {}
  notices: [gets certificates only for complete hostnames in a Host matcher]

private names share one notice, and addresses get no certificate:
  labels: {routers.shop.rule: "Host(`192.0.2.1`, `a.local`, `example.org`, `import`, `acme.com`)"}
  routes: {names: [a.local, acme.com, example.org]}
  notices: ["has 192.0.2.1 and 3 more, for which no public CA issues certificates"]

health checks are removed:
  labels:
    services.shop.loadbalancer.healthcheck.path: /up
    services.shop.loadbalancer.passivehealthcheck.maxfailedattempts: 1
  http: {services.shop: {loadBalancer: {servers: [{url: "http://shop_web:8080"}]}}}
  notices: [.healthcheck.path has no effect, maxfailedattempts has no effect]

sticky is harmless with one task:
  labels: {services.shop.loadbalancer.sticky: true, services.shop.loadbalancer.sticky.cookie: true}
  http: {services.shop.loadBalancer.sticky: {cookie: {}}}

sticky has no effect with several tasks:
  labels: {services.shop.loadbalancer.sticky: true}
  web: {deploy: {replicas: 2}}
  notices: ["sticky has no effect: the swarm spreads"]

labels for Caddy and for certificates are not read:
  labels: {traefik.tls.stores.default.defaultgeneratedcert.resolver: le}
  web: {labels: {caddy: acme.com}}
  notices: [resolver has no effect, has labels for Caddy]

a service without a router has no site:
  labels: {<<: *none, traefik.enable: true}
  notices: [services.web is not served as a site]

a router without a rule is left out:
  labels: {routers.shpo.entrypoints: websecure}
  http: {routers.shpo: null}
  notices: ["has no effect: there is no label traefik.http.routers.shpo.rule"]

addresses get the names on the swarm:
  labels:
    routers.shop.middlewares: near,far,alias,public
    middlewares.near.forwardauth.address: http://auth:4181/verify?rd=https://auth
    middlewares.far.forwardauth.address: http://me:pw@sso
    middlewares.alias.forwardauth.address: http://gate.lan/
    middlewares.public.forwardauth.address: https://login.acme.com/
  services: {auth: {image: auth}, door: {image: auth, networks: {default: {aliases: [gate.lan]}}}}
  blog: {services: {auth: {image: auth}, login: {image: auth, container_name: sso}}}
  http:
    middlewares.near.forwardAuth.address: http://shop_auth:4181/verify?rd=https://auth
    middlewares.far.forwardAuth.address: http://me:pw@blog_login
    middlewares.alias.forwardAuth.address: http://shop_door/
    middlewares.public.forwardAuth.address: https://login.acme.com/
  routes: {services: [blog_login, shop_auth, shop_door, shop_web]}

applications share middlewares and services:
  labels:
    routers.shop.middlewares: pages,zip
    middlewares.zip.compress: true
  blog:
    services:
      pages:
        image: pages
        labels:
          traefik.http.services.pages.loadbalancer.server.port: 80
          traefik.http.middlewares.pages.errors.service: pages@docker
          traefik.http.middlewares.pages.errors.status: 500-599
          traefik.http.middlewares.zip.compress: "true"
  http: {middlewares.pages.errors.service: pages}
  routes: {services: [blog_pages, shop_web]}

external networks are created unless an application declares them:
  web: {networks: [public, data]}
  file: {networks: {public: {external: true, name: proxy}, data: {external: true}}}
  blog:
    services: {db: {image: db, networks: [data, other]}}
    networks: {data: {name: data}, other: {external: true}}
  routes: {networks: [proxy]}

a network that only the proxy joined stays with its application:
  marked: true
  proxy: {networks: [public]}
  file: {networks: {public: {name: public}}}
  blog: {services: {web: {image: blog, networks: [public]}}, networks: {public: {external: true}}}
  routes: {networks: []}
  notices: [&left-out "services.traefik is not deployed"]

the redirect of a proxy stays, and its dashboard goes:
  marked: true
  proxy:
    labels:
      routers.all.rule: hostregexp(`{host:.+}`)
      routers.all.middlewares: up
      routers.www.rule: Host(`www.acme.com`)
      routers.www.middlewares: bare
      routers.www.service: noop@internal
      routers.api.rule: Host(`api.acme.com`)
      routers.api.service: api@internal
      routers.api.middlewares: admin,office@file
      routers.port.rule: Host(`port.acme.com`)
      services.dummy.loadbalancer.server.port: 8080
      middlewares.up.redirectscheme.scheme: https
      middlewares.bare.redirectregex.regex: ^https://www\.(.*)
      middlewares.bare.redirectregex.replacement: https://$$1
      middlewares.admin.basicauth.usersfile: /users
  http:
    routers.all.service: noop@internal
    routers.all.entryPoints: [web]
    routers.api: null
    routers.port: null
    middlewares.admin: null
  routes: {services: [shop_web]}
  sites: {"https://shop.acme.com": shop_web, "https://www.acme.com": sites_proxy}
  notices: [*left-out, api.rule has no effect, port.rule has no effect]

entry points come from flags, variables and published ports:
  marked: true
  labels:
    routers.shop.entrypoints: Front
    routers.plain.rule: Host(`plain.acme.com`)
    routers.plain.entrypoints: open
  proxy:
    image: registry.acme.com/edge
    ports: ["80:80", "443:8443"]
    command: sh -c "traefik --entryPoints.front.address :8443"
    environment: {TRAEFIK_ENTRYPOINTS_OPEN_ADDRESS: ":80"}
  sites: {"http://plain.acme.com": shop_web, "https://shop.acme.com": shop_web}
  notices: [*left-out]

the middlewares and the redirect of entry points apply:
  marked: true
  labels: {routers.shop.entrypoints: "web,websecure"}
  proxy:
    command:
      - --entrypoints.web.http.redirections.entryPoint.to=websecure
      - --entrypoints.websecure.http.middlewares=office@docker
    labels: {middlewares.office.ipallowlist.sourcerange: 10.0.0.0/8}
  http:
    routers.shop.middlewares: [office, azure-swarm-retry]
    routers.azure-swarm-plain-shop.middlewares: [azure-swarm-redirect, azure-swarm-retry]
  notices: [*left-out]

the redirect of an entry point hides a router on port 80:
  labels: {routers.shop.entrypoints: web}
  proxy: {command: [--entrypoints.web.http.redirections.entrypoint.to=websecure]}
  sites: {}
  notices: [*left-out, "rule has no effect: port 80 redirects to HTTPS"]

a proxy that exposes nothing by default keeps a service private:
  proxy: {command: [--providers.swarm.exposedByDefault=false]}
  sites: {}
  notices: [*left-out, is not served as a site without the label traefik.enable=true]

a marked proxy is left out without a notice:
  services:
    edge: {image: haproxy, ports: ["80:80"], deploy: {labels: {azure-swarm.proxy: "true"}}}
    quic: {image: quic, ports: ["443:443/udp"]}
  sites: {"https://shop.acme.com": shop_web}

a marked Traefik still says what is private:
  services:
    edge:
      image: traefik
      command: [--providers.swarm.exposedByDefault=false]
      deploy: {labels: {azure-swarm.proxy: "true"}}
  sites: {}
  notices: [services.edge is not deployed, is not served as a site without the label]

a static file takes the place of the flags:
  labels:
    traefik.enable: true
    routers.shop.entrypoints: open,front
    middlewares.office.ipallowlist.sourcerange: 10.0.0.0/8
  services: {db: {image: db, labels: {traefik.http.routers.db.rule: Host(`db.acme.com`)}}}
  proxy:
    command: [--entrypoints.front.http.middlewares=missing]
    volumes: [./traefik.yml:/etc/traefik/traefik.yml]
  files:
    traefik.yml: |
      entryPoints:
        open: {address: ":80", http: {redirections: {entryPoint: {to: front}}}}
        front: {address: ":443", http: {middlewares: [office@swarm]}}
      providers:
        swarm: {exposedByDefault: false, defaultRule: "Host(`{{ .Name }}`)"}
  http:
    routers.shop.middlewares: [office, azure-swarm-retry]
    routers.azure-swarm-plain-shop.middlewares: [azure-swarm-redirect, azure-swarm-retry]
  sites: {"https://shop.acme.com": shop_web}
  notices: [&all-read "services.traefik is not deployed, because the setting sites runs a built-in proxy instead.", db is not served as a site, "sets 'providers.swarm.defaultrule', which sites ignore."]

files may be TOML, and in a mounted folder:
  proxy: {volumes: ["./edge:/etc/traefik:ro"]}
  files:
    edge/traefik.toml: |
      providers.file.directory = "/etc/traefik/rules"
      [entryPoints.websecure.http]
      middlewares = ["safe@file"]
    edge/rules/more/safe.toml: |
      [http.middlewares.safe.headers]
      frameDeny = true
    edge/rules/empty.yml: ""
    edge/rules/README.md: "{{"
  http:
    routers.shop.middlewares: [azure-swarm-safe-file, azure-swarm-retry]
    middlewares.azure-swarm-safe-file: {headers: {frameDeny: true}}
  notices: [*all-read]

files may be configs:
  labels: {routers.shop.middlewares: zip@file}
  proxy:
    command: [--configFile, /static.yaml]
    configs: [static.yaml, {source: zip, target: /rules/zip.yml}]
  file:
    configs:
      static.yaml: {content: "providers: {file: {directory: /rules/}}"}
      zip: {file: ./zip}
  files: {zip: "http: {middlewares: {zip: {compress: {}}}}"}
  http: {middlewares.azure-swarm-zip-file: {compress: {}}}
  notices: [*all-read]

a file has names of its own, and only its used middlewares count:
  labels: {routers.shop.middlewares: "All@file,strip", middlewares.strip.compress: true}
  dynamic:
    http:
      middlewares:
        All: {chain: {middlewares: [strip, strip@docker]}}
        strip: {stripPrefixRegex: {regex: ["/a{1,2}", /b]}}
        unused: {plugin: {gate: {}}}
  http:
    middlewares.azure-swarm-all-file.chain.middlewares: [azure-swarm-strip-file, strip]
    middlewares.azure-swarm-strip-file.stripPrefixRegex.regex: ["/a{1,2}", /b]
    middlewares.strip: {compress: {}}
  notices: [*all-read]

the routers of files share one notice:
  dynamic: {http: {routers: {a: {rule: Host(`a.com`)}, b: {rule: Host(`b.com`)}}}}
  sites: {"https://shop.acme.com": shop_web}
  notices: [*all-read, "dynamic.yml:4: http.routers.a.rule has no effect: routers that are defined in a file"]

a static file on the hosts is not read:
  marked: true
  proxy: {command: [--providers.swarm], volumes: [/srv/traefik:/etc/traefik]}
  notices: [&no-static "Any access control in its static configuration file no longer applies"]

a static file in an image is not read:
  marked: true
  proxy: {image: acme/traefik, command: [--providers.swarm]}
  notices: [*no-static]

a static file that a script writes is not read:
  marked: true
  proxy: {entrypoint: [/start.sh]}
  notices: [*no-static]

a missing static file is not read:
  marked: true
  proxy: {command: [--providers.swarm], volumes: [./missing.yml:/etc/traefik/traefik.yml]}
  notices: [*no-static]

an external static file is not read:
  marked: true
  proxy: {command: [--configfile=/static.yml, --providers.swarm], configs: [static.yml]}
  file: {configs: {static.yml: {external: true}}}
  notices: [*no-static]

a static file that the swarm fills in is not read:
  marked: true
  proxy: {configs: [traefik.yml]}
  file: {configs: {traefik.yml: {content: "a: b", template_driver: golang}}}
  notices: [*no-static]

a folder of the provider on the hosts is not read:
  marked: true
  proxy: {command: [--providers.file.directory=/rules], volumes: [/srv/rules:/rules]}
  notices: [Any access control in /rules no longer applies]

a file with a template is not read, unlike those beside it:
  marked: true
  labels: {routers.shop.middlewares: zip@file}
  proxy:
    command: [--providers.file.directory=/rules]
    volumes: [./rules:/rules, "more:/rules/more"]
  files:
    rules/a.yml: 'http: {{ env "ALL" }}'
    rules/b.yml: "http: {middlewares: {zip: {compress: null}}}"
  notices: ["Any access control in /rules/a.yml, /rules/more no longer applies"]

options of TLS that only choose ciphers are ignored:
  labels: {routers.shop.tls.options: modern@file}
  dynamic:
    tls:
      options:
        modern: {minVersion: VersionTLS12, cipherSuites: [TLS_AES_128_GCM_SHA256], sniStrict: true}
        unused: {clientAuth: {caFiles: [/ca.pem]}}
  http: {routers.shop.tls: {}}
  notices: [*all-read, "modern.cipherSuites[0] has no effect: sites accept TLS 1.2 and 1.3"]

constraints keep other services private:
  labels: {traefik.zone: public}
  proxy:
    command:
      - --providers.swarm.constraints=Label(`traefik.zone`, `public`) && !Label("tier","db") || Label(`com.docker.stack.namespace`,`blog`)
      - --api
  services:
    admin:
      image: admin
      labels: {traefik.zone: inner, traefik.http.routers.admin.rule: Host(`admin.acme.com`)}
    db:
      image: db
      labels: {traefik.zone: public, tier: db, traefik.http.routers.db.rule: Host(`db.acme.com`)}
  blog: {services: {web: {image: a, ports: ["81:80"], labels: {traefik.http.routers.b.rule: Host(`b.com`)}}}}
  sites: {"https://shop.acme.com": shop_web, "https://b.com": blog_web}
  notices: [*all-read, "admin is not served as a site, because the constraints", "db is not served as a site, because the constraints"]

a dashboard and its redirect go, whatever they have:
  marked: true
  proxy:
    labels:
      routers.api.rule: Host(``)
      routers.api.service: api@internal
      routers.api.tls: perhaps
      routers.plain.rule: Host(``)
      routers.plain.entrypoints: admin
      routers.plain.middlewares: up
      routers.unruled.middlewares: auth
      middlewares.up.redirectscheme.scheme: https
  http: {routers.api: null, routers.plain: null}
  notices: [*left-out, api.rule has no effect, plain.rule has no effect, unruled.middlewares has no effect]

a redirect to HTTPS needs no service:
  labels:
    routers.plain.rule: Host(`shop.acme.com`)
    routers.plain.entrypoints: web
    routers.plain.middlewares: up
    middlewares.up.redirectscheme.scheme: https
    services.metrics.loadbalancer.server.port: 9100
  http: {routers.plain.service: noop@internal}

our redirect takes the place of a missing middleware on port 80:
  labels:
    routers.shop.entrypoints: https
    routers.plain.rule: Host(`shop.acme.com`)
    routers.plain.entrypoints: http
    routers.plain.middlewares: https-redirect
  http:
    routers.plain.middlewares: [azure-swarm-redirect, azure-swarm-retry]
    routers.plain.service: noop@internal
  notices: ["plain.middlewares has no effect: 'https-redirect' is not defined"]

services with the same labels share the requests:
  services:
    web2:
      image: shop
      labels:
        traefik.http.routers.shop.rule: Host(`shop.acme.com`)
        traefik.http.services.shop.loadbalancer.server.port: 8080
  http:
    services.shop.loadBalancer.servers: [{url: "http://shop_web:8080"}, {url: "http://shop_web2:8080"}]
  routes: {services: [shop_web, shop_web2]}

a service with a router gives up the ports of sites:
  labels: {services.shop.loadbalancer.server.port: null}
  web: {ports: ["80:3000", "443:443/udp"]}
  http: {services.azure-swarm-to-shop_web.loadBalancer.servers: [{url: "http://shop_web:3000"}]}
  notices: [web.ports no longer publishes port 80]

a Traefik under another name is known by its dashboard:
  services:
    gateway:
      image: gateway
      deploy: {labels: {azure-swarm.proxy: "true"}}
      ports: ["80:80"]
      labels:
        traefik.http.routers.board.rule: Host(`board.acme.com`)
        traefik.http.routers.board.service: api@internal
  sites: {"https://shop.acme.com": shop_web}
  notices: [Any access control in its static configuration file no longer applies, sites do not serve Traefik's dashboard]

a router without a rule may have redirects, which protect nothing:
  labels: {routers.shpo.middlewares: up, middlewares.up.redirectscheme.scheme: https}
  http: {routers.shpo: null}
  notices: ["has no effect: there is no label traefik.http.routers.shpo.rule"]

the guard of port 80 goes along if the router has it too:
  labels: {routers.shop.middlewares: auth, middlewares.auth.basicauth.users: "me:hash"}
  proxy:
    command: [--providers.swarm, "--entrypoints.web.address=:80", --entrypoints.web.http.middlewares=auth@swarm]
  http: {routers.shop.middlewares: [auth, azure-swarm-retry]}
  notices: [*all-read]

a guarded path on the ports of its name loses nothing:
  labels:
    routers.shop.entrypoints: web,websecure
    routers.admin.rule: Host(`shop.acme.com`) && PathPrefix(`/admin`)
    routers.admin.entrypoints: web,websecure
    routers.admin.middlewares: auth
    middlewares.auth.basicauth.users: "me:hash"
  routes: {exposed: []}

a guarded router of a file for another name loses nothing:
  dynamic:
    http:
      routers: {nas: {rule: Host(`nas.shop.acme.com`), middlewares: [auth]}}
      middlewares: {auth: {basicAuth: {users: ["me:hash"]}}}
  notices: [*all-read, routers that are defined in a file are not served]

options that sites do not follow are named with their settings:
  proxy:
    command:
      - --providers.swarm
      - --log.level=debug
      - --entrypoints.web.transport.respondingTimeouts.readTimeout=10m
      - --entrypoints.websecure.transport.respondingTimeouts.readTimeout=60s
      - --entrypoints.web.forwardedHeaders.trustedIPs=198.51.100.0/24,192.0.2.1
      - --entrypoints.web.proxyProtocol.insecure
  notices:
    - *all-read
    - readtimeout', which sites ignore; set sitesTimeoutSeconds to 600.
    - trustedips', which sites ignore; add 198.51.100.0/24, 192.0.2.1/32 to trustedProxies.
    - command sets 'entrypoints.web.proxyprotocol.insecure', which sites ignore.
