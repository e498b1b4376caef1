# warned: services.g.restart has no effect: deploy.restart_policy takes precedence.
# restart is honoured if there is no restart policy, though Docker says that it ignores it.
services:
  a: {image: nginx, restart: always}
  b: {image: nginx, restart: unless-stopped}
  c: {image: nginx, restart: on-failure}
  d: {image: nginx, restart: "on-failure:5"}
  f: {image: nginx, restart: ""}
  g: {image: nginx, restart: always, deploy: {restart_policy: {condition: none}}}
  h: {image: nginx, restart: "on-failure:0"}
