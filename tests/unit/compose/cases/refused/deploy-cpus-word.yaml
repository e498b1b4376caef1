# A number of processors must be a number in a string.
# refused: 6: services.a.deploy.resources.limits.cpus must be a number of CPUs such as '0.5'; got 'x'.
services:
  a:
    image: nginx
    deploy: {resources: {limits: {cpus: x}}}
