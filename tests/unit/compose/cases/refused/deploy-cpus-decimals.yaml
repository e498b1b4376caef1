# A number of processors has at most nine decimals.
# refused: 6: services.a.deploy.resources.limits.cpus must be a number of CPUs with at most nine decimals; got '0.0000000001'.
services:
  a:
    image: nginx
    deploy: {resources: {limits: {cpus: '0.0000000001'}}}
