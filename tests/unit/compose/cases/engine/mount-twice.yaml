# Two volumes must not have the same target.
# refused: 6: services.a.volumes[1] must have a unique target; another volume has '/x' too.
# differs: The client sends it, and the engine refuses it.
# engine: rpc error: code = InvalidArgument desc = ContainerSpec: duplicate mount point: /x
services:
  a: {image: nginx, volumes: ["/srv:/x", "/opt:/x"]}
