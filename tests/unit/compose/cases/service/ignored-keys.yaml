# Keys that a swarm service does not have are a warning.
# warned: services.a.build has no effect: docker stack deploy does not build images.
# warned: services.a.cgroup_parent has no effect: a swarm service has no such setting.
# warned: services.a.cgroupns_mode has no effect: a swarm service has no such setting.
# warned: services.a.devices has no effect: a swarm service has no such setting.
# warned: services.a.domainname has no effect: a swarm service has no such setting.
# warned: services.a.external_links has no effect: a swarm service has no such setting.
# warned: services.a.ipc has no effect: a swarm service has no such setting.
# warned: services.a.links has no effect: only the name of a service resolves; for another name, give that service aliases under its networks.
# warned: services.a.mac_address has no effect: a swarm service has no such setting.
# warned: services.a.network_mode has no effect: a service joins only the networks that it lists. For host networking, list an external network called host, and publish ports with mode: host for the load balancer. Reach the published ports of other services at 127.0.0.1, because they can hang on the IPv6 address of localhost.
# warned: services.a.pid has no effect: a swarm service has no such setting.
# warned: services.a.privileged has no effect: a swarm service has no such setting; add what it needs with cap_add.
# warned: services.a.shm_size has no effect: use a tmpfs volume at /dev/shm with a size.
# warned: services.a.userns_mode has no effect: a swarm service has no such setting.
services:
  a:
    image: nginx
    build: {context: ., args: [A, B=1], target: x, unknown: 1}
    cgroup_parent: x
    cgroupns_mode: host
    devices: ["/dev/null:/dev/null"]
    domainname: example.com
    external_links: [x]
    ipc: host
    links: [b]
    mac_address: "02:42:ac:11:00:02"
    network_mode: host
    pid: host
    privileged: true
    shm_size: 64m
    userns_mode: host
