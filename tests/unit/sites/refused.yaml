# `cases.py` describes the input. `error` is a part of the message. No message has `hush`.

another service on port 443:
  services: {nginx: {image: traefik/whoami, ports: ["443:80"]}}
  error: services.nginx.ports must not publish port 443, which the built-in proxy of the setting sites uses; replace ports
a misspelt option:
  labels: {services.shop.loadbalancer.server.prot: 80}
  error: prot is not an option of Traefik's services; did you mean loadBalancer.server.port?
a misspelt option that no router uses:
  labels: {middlewares.a.nonsense: hush}
  error: a.nonsense is not an option of Traefik's middlewares.
a misspelt section:
  labels: {traefik.https.routers.shop.middlewares: a}
  error: must have the form traefik.http.SECTION.NAME.OPTION
a missing protocol:
  labels: {traefik.routers.shop.middlewares: a}
  error: must have the form traefik.http.SECTION.NAME.OPTION
a name of ours:
  labels: {middlewares.Azure-Swarm-retry.compress: true}
  error: does not begin with azure-swarm-; got 'azure-swarm-retry'.
an empty name:
  labels: {"routers.${NAME}.rule": Host(`a.com`)}
  error: got '', since the variable NAME is not set.
a flag that is none:
  labels: {routers.shop.tls: "yes"}
  error: tls must be true or false; got 'yes'.
a switch that is none:
  labels: {traefik.enable: "${ON}"}
  error: enable must be true or false; got '', since the variable ON is not set.
a priority above ours:
  labels: {routers.shop.priority: 1000000000000000}
  error: priority must be a whole number of at most 15 digits
a port that is too high:
  labels: {services.shop.loadbalancer.server.port: 65536}
  error: port must be a port from 1 to 65535; got '65536'.
a duration in days:
  labels: {middlewares.a.ratelimit.period: 1d}
  error: period must be a duration such as 10s; got '1d'.
a range that is none:
  labels: {middlewares.a.ipallowlist.sourcerange: 10.0.0.0/33}
  error: sourcerange must be a range such as 10.0.0.0/8
a user without a hash:
  labels: {middlewares.a.basicauth.users: hush}
  error: users must list users as name:hash, with $$ for each $.
a character that Traefik cannot read:
  labels: {middlewares.a.basicauth.realm: "hush \U0001F512"}
  error: realm must have only printable characters below U+10000.
a file in the proxy:
  labels: {middlewares.a.basicauth.usersfile: /users}
  error: "usersfile is refused: the built-in proxies cannot read your files."
a plugin:
  labels: {middlewares.a.plugin.gate.key: hush}
  error: "is refused: the built-in proxies do not support plugins."
options of TLS:
  labels: {routers.shop.tls.options: mutual@file}
  error: tls.options must not name the TLS options 'mutual@file'
a transport:
  labels: {services.shop.loadbalancer.serverstransport: insecure@file}
  error: "serverstransport is refused: the proxies have only the default transport."
a TCP router:
  labels: {traefik.tcp.routers.db.rule: HostSNI(`*`)}
  error: "db.rule is refused: sites support only HTTP"
labels of Traefik 1 alone:
  services: {old: {image: old, labels: {traefik.admin.frontend.rule: "Host:a.com"}}}
  error: frontend.rule is a label of Traefik 1

an empty host name:
  labels: {routers.shop.rule: "Host(`${DOMAIN}`)"}
  error: rule must have host names such as example.org; got '', since the variable DOMAIN is not set.
a name without its domain:
  labels: {routers.shop.rule: "Host(`shop.${DOMAIN}`)"}
  error: got 'shop.', since the variable DOMAIN is not set.
a name that would be more in a Caddyfile:
  labels: {routers.shop.rule: "Host(`a.com {\nimport x`)"}
  error: must have host names such as example.org
a name with a port:
  labels: {routers.shop.rule: "Host(`a.com:443`)"}
  error: got 'a.com:443'.
an unknown matcher:
  labels: {routers.shop.rule: HostSNI(`a.com`)}
  error: must use the matchers Host, HostRegexp
single quotes:
  labels: {routers.shop.rule: "Host('a.com')"}
  error: it is missing a matcher with values in backticks at character 1.
a missing operator:
  labels: {routers.shop.rule: "Host(`a.com`) Header(`Key`, `hush`)"}
  error: it is missing && or || at character 15.
an open parenthesis:
  labels: {routers.shop.rule: (Host(`a.com`)}
  error: it is missing a closing parenthesis at its end.
an unknown escape:
  labels: {routers.shop.rule: 'HostRegexp("a\.com")'}
  error: it has an unknown escape.
a relative path:
  labels: {routers.shop.rule: PathPrefix(`api`)}
  error: must have paths that begin with /; got 'api'.
a header without a value:
  labels: {routers.shop.rule: Header(`hush`)}
  error: must give Header a name and a value
an empty value:
  labels: {routers.shop.rule: Method(``)}
  error: must give Method values that are not empty.
a pattern that looks ahead:
  labels: {routers.shop.rule: "PathRegexp(`^/(?!api)`)"}
  error: which cannot look ahead or back.
a broken pattern:
  labels: {routers.shop.rule: "HostRegexp(`*.a.com`)"}
  error: "must have a regular expression in Go's syntax: nothing to repeat."

another entry point:
  labels: {routers.shop.entrypoints: "websecure,admin"}
  error: (ports 80 and 443); got 'admin'.
a usual name for another port:
  labels: {routers.shop.entrypoints: web}
  proxy: {command: ["--entrypoints.web.address=:8000"]}
  error: (ports 80 and 443); got 'web'.
a middleware from a file:
  labels: {routers.shop.middlewares: auth@file, middlewares.auth.compress: true}
  error: middlewares must name middlewares that Traefik finds in a file of the project without templates; got 'auth@file'.
a middleware from an unset variable:
  labels: {routers.shop.middlewares: "${AUTH}"}
  error: since the variable AUTH is not set.
a missing middleware on an entry point:
  proxy: {command: [--entrypoints.websecure.http.middlewares=auth@file]}
  error: traefik.command must name middlewares that Traefik finds in a file
options of TLS on an entry point:
  proxy: {command: [--entrypoints.websecure.http.tls.options=mutual@file]}
  error: traefik.command must not name the TLS options 'mutual@file'
middlewares of a router without a rule:
  labels: {routers.shpo.middlewares: auth}
  error: middlewares must come with traefik.http.routers.shpo.rule.
a middleware of two types:
  labels: {routers.shop.middlewares: a, middlewares.a.compress: true, middlewares.a.retry.attempts: 2}
  error: must belong to a middleware of one type; got compress and retry.
a middleware without its main option:
  labels: {routers.shop.middlewares: a, middlewares.a.basicauth.realm: shop}
  error: must come with the option basicAuth.users.
headers that set nothing:
  labels: {routers.shop.middlewares: a, middlewares.a.headers.framedeny: false}
  error: must come with an option that sets a header.
a status that is none:
  labels: {middlewares.a.errors.status: "404,5xx"}
  error: status must be a status such as 404 or 500-599; got '5xx'.
a rate limit in Redis:
  labels: {middlewares.a.ratelimit.redis.password: hush}
  error: "is refused: each proxy counts requests by itself."
a chain that has itself:
  labels: {routers.shop.middlewares: a, middlewares.a.chain.middlewares: a}
  error: must not form a cycle
an address without a service:
  labels: {routers.shop.middlewares: a, middlewares.a.forwardauth.address: "http://me:hush@auth"}
  error: must name one service of an application, or a host with its domain; got 'auth'.
an address that is no URL:
  labels: {routers.shop.middlewares: a, middlewares.a.forwardauth.address: hush}
  error: address must be a URL
error pages of the proxy:
  labels: {routers.shop.middlewares: a, middlewares.a.errors.service: own}
  proxy: {labels: {services.own.loadbalancer.server.port: 8080}}
  error: must not route to traefik, which is not deployed.

a missing service:
  labels: {routers.shop.service: shpo}
  error: service must name services that labels define; got 'shpo'.
several services:
  labels: {routers.a.rule: Host(`a.com`), services.b.loadbalancer.server.port: 1}
  error: must come with traefik.http.routers.a.service, since the labels define several
a missing port:
  labels: {services.shop.loadbalancer.server.port: null}
  error: or exactly one port under expose and ports; got none.
several ports:
  labels: {services.shop.loadbalancer.server.port: null}
  web: {expose: [3000], ports: ["81:4000"]}
  error: got 3000, 4000.
a service on the network of the host:
  web: {networks: [outside]}
  file: {networks: {outside: {external: true, name: host}}}
  error: must not route to web, which is on the host's network.

two routers with one rule:
  services: {zoo: {image: a, expose: [1], labels: {traefik.http.routers.b.rule: Host(`SHOP.acme.com`)}}}
  error: traefik.http.routers.shop.rule of shop_web is the same.
a router with two meanings:
  blog: {services: {web: {image: a, expose: [1], labels: {traefik.http.routers.shop.rule: Host(`a.com`)}}}}
  error: must have a unique name, but blog_web defines 'shop' differently.
a service with two meanings:
  blog: {services: {web: {image: a, labels: {traefik.http.services.shop.loadbalancer.server.port: 8080}}}}
  error: must have a unique name, but blog_web defines 'shop' differently.
a middleware with two meanings:
  labels: {routers.shop.middlewares: a, middlewares.a.basicauth.users: "me:hush"}
  blog: {services: {web: {image: a, labels: {traefik.http.middlewares.a.basicauth.users: "you:hush"}}}}
  error: must have a unique name, but blog_web defines 'a' differently.
a service with two ports in one application:
  services: {zoo: {image: a, labels: {traefik.http.services.shop.loadbalancer.server.port: 1}}}
  error: must have a unique name, but shop_web defines 'shop' differently.

a port of sites with a router that is turned off:
  labels: {traefik.enable: false}
  web: {ports: ["80:80"]}
  error: web.ports must not publish port 80
a missing middleware on port 80 without a twin under TLS:
  labels: {routers.shop.entrypoints: web, routers.shop.middlewares: auth}
  error: middlewares must name middlewares that labels define; got 'auth'.
a missing middleware on both ports:
  labels: {routers.shop.entrypoints: "web,websecure", routers.shop.middlewares: auth}
  error: middlewares must name middlewares that labels define; got 'auth'.
a constraint with a pattern:
  proxy: {command: ["--providers.docker.constraints=Label(`a`,`b`) && LabelRegex(`c`,`hush`)"]}
  error: traefik.command must have constraints of Label(`key`, `value`) with !, && and || alone.

a mistake in the middleware of a file:
  labels: {routers.shop.middlewares: a@file}
  dynamic: {http: {middlewares: {a: {basicAuth: {users: ["me:hush", hush]}}}}}
  error: "dynamic.yml:7: http.middlewares.a.basicAuth.users[1] must list users as name:hash"
a mistake in the content of a config:
  proxy: {configs: [traefik.yml]}
  file: {configs: {traefik.yml: {content: "api: {}\nentryPoints: {https: {http: {middlewares: [a]}}}"}}}
  error: "shop.yaml (configs.traefik.yml):2: entryPoints.https.http.middlewares[0] must name"
a chain in a file with a middleware of labels:
  labels: {routers.shop.middlewares: a@file, middlewares.b.compress: true}
  dynamic: {http: {middlewares: {a: {chain: {middlewares: [b]}}}}}
  error: got 'b@file'.
a file that is not TOML:
  proxy: {volumes: [./a:/traefik.toml]}
  files: {a: "key = hush"}
  error: "/a: not TOML: Invalid value (at line 1, column 7)."
a file that is not YAML:
  proxy: {volumes: [./a:/traefik.yml]}
  files: {a: "key: [hush"}
  error: "not YAML"
a file outside the project:
  proxy: {volumes: ["../:/etc/traefik"]}
  error: traefik.volumes[0] must be a path inside
certificates of clients:
  labels: {routers.shop.tls.options: mutual@file}
  dynamic: {tls: {options: {mutual: {clientAuth: {caFiles: [/ca.pem]}}}}}
  error: "mutual.clientAuth.caFiles[0] is refused: sites accept TLS 1.2 and 1.3 from any client"
certificates of clients by default:
  dynamic: {tls: {options: {default: {clientAuth: {clientAuthType: RequireAnyClientCert}}}}}
  error: default.clientAuth.clientAuthType is refused
a newer version of TLS:
  labels: {routers.shop.tls.options: new@file}
  dynamic: {tls: {options: {new: {minVersion: VersionTLS13}}}}
  error: new.minVersion is refused
