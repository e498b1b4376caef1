# warned: services.api.build has no effect: docker stack deploy does not build images.
# warned: services.api.privileged has no effect: a swarm service has no such setting; add what it needs with cap_add.
# warned: services.api.network_mode has no effect: a service joins only the networks that it lists. For host networking, list an external network called host, and publish ports with mode: host for the load balancer. Reach the published ports of other services at 127.0.0.1, because they can hang on the IPv6 address of localhost.
# warned: services.api.devices has no effect: a swarm service has no such setting.
# warned: services.api.shm_size has no effect: use a tmpfs volume at /dev/shm with a size.
# warned: services.api.ipc has no effect: a swarm service has no such setting.
# warned: services.api.pid has no effect: a swarm service has no such setting.
# warned: services.api.userns_mode has no effect: a swarm service has no such setting.
# warned: services.api.cgroup_parent has no effect: a swarm service has no such setting.
# warned: services.api.cgroupns_mode has no effect: a swarm service has no such setting.
# warned: services.api.domainname has no effect: a swarm service has no such setting.
# warned: services.api.mac_address has no effect: a swarm service has no such setting.
# warned: services.api.external_links has no effect: a swarm service has no such setting.
# warned: services.api.tmpfs has no effect: use a volume of type tmpfs.
# A development file with builds, devices and privileges, deployed unchanged.
version: "3.9"
services:
  api:
    build: {context: ., dockerfile: docker/api.Dockerfile, target: prod, args: {A: 1, B: }, cache_from: ["x:1"], labels: [a=b], network: host, shm_size: 1gb}
    image: example/api:1
    privileged: true
    network_mode: host
    devices: ["/dev/fuse:/dev/fuse"]
    shm_size: 256m
    ipc: host
    pid: host
    userns_mode: host
    cgroup_parent: x
    cgroupns_mode: host
    domainname: example.com
    mac_address: 02:42:ac:11:65:43
    external_links: [a]
    tmpfs: [/run, "/tmp:size=64m"]
    deploy: {replicas: 2}
    x-note: {anything: [1, 2, {a: b}]}
