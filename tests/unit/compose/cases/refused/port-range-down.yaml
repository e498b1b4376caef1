# A range cannot go down.
# refused: 6: services.a.ports[0] must be a port whose range is in ascending order; got '82-80'.
services:
  a:
    image: nginx
    ports: ['82-80']
