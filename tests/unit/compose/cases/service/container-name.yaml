# warned: services.a.container_name has no effect: only the name of a service resolves; for another name, give that service aliases under its networks.
# warned: services.a.expose has no effect: services on one network reach each other on every port.
# Deprecated keys are dropped with a warning.
services:
  a: {image: nginx, container_name: web, expose: [80, "81-82"]}
