# `up --build` ends the promotion, so the code and its port come from the checkout.
history:
  - promote: {web: {code: v1, port: 80}}
command: up --build
checkout: {web: {code: v2, port: 8080}, admin: admin1}
expect:
  web: requested
  admin: requested
