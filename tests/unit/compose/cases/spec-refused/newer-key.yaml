# dialect: spec
# refused: 5: services.a.pre_start is refused: a swarm does not support such jobs. Use a service with deploy.mode replicated-job, and let other services depend on it.
# A key of newer versions of Docker Compose is known, and says what to do instead.
services:
  a: {image: nginx, pre_start: [{command: [migrate]}]}
