# warned: services.a.volumes[10] keeps its tasks from starting: 'd' is not an absolute path in the container.
# The short syntax: a path is a bind, a name a volume, one part an anonymous volume.
services:
  a:
    image: nginx
    volumes:
      - /anonymous
      - data:/data
      - data:/read-only:ro
      - data:/fresh:nocopy,ro
      - ./relative:/relative
      - ../up/./and/../down:/up
      - /absolute:/absolute:rw
      - ~/home:/home
      - /shared:/shared:ro,rshared
      - C:\windows:/windows
      - d
volumes: {data: }
