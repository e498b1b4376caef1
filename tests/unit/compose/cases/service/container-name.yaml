# warned: services.a.container_name has no effect: that name does not resolve. If other services use it, add it to the aliases under the service's networks, or set defaultsVersion to 3.
# warned: services.a.expose has no effect: services on one network reach each other on every port.
# Deprecated keys are dropped with a warning.
services:
  a: {image: nginx, container_name: web, expose: [80, "81-82"]}
