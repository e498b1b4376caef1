services:
  a: {image: nginx, restart: on-failure, deploy: {mode: global, endpoint_mode: dnsrr}}
