# warned: services.a.volumes[0] is mounted without the option z, which a swarm does not support.
# warned: services.a.volumes[1] is mounted without the option cached, which a swarm does not support.
# Options that Docker does not know are dropped.
services:
  a:
    image: nginx
    volumes: ["data:/data:z", "/x:/y:ro,cached"]
volumes: {data: }
