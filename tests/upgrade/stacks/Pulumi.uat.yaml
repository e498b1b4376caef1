# An environment that runs the images of another one, as `promote` sets it up.
config:
  azure-swarm:addressSpace: 10.85.0.0/16
  azure-swarm:imagesFrom: test
  azure-swarm:imageDigests:
    shop_web: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
