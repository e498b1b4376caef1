# warned: services.web.expose has no effect: services on one network reach each other on every port.
# Deprecated keys are dropped, with a warning unless the container has the name of its service.
services:
  web: {image: nginx, container_name: web, expose: [80, "81-82"]}
