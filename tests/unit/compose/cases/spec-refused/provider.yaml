# dialect: spec
# refused: 5: services.a.provider is refused: a swarm cannot run provider services. Give the service an image.
# A swarm cannot run a service of a provider.
services:
  a: {provider: {type: x}}
