# Rules of docker-bench-security that are meant to fail, with the reason. `where` is sandbox, azure or anywhere.
# Remove a rule that no longer fails: tests/e2e/test_everyday.py checks that.
- rules: [1.1.1]
  where: azure
  why: >-
    Hosts are immutable and have one disk. Container logs are rotated and journald is limited, so they do not fill it.
    `hostDiskGib` makes it larger.
- rules: [1.1.3, 1.1.4, 1.1.5, 1.1.6, 1.1.7, 1.1.8, 1.1.9, 1.1.10, 1.1.11, 1.1.12, 1.1.14, 1.1.15, 1.1.16, 1.1.17, 1.1.18]
  where: sandbox
  cause: not-loaded
  why: >-
    The kernel's audit system has no namespaces, so a container cannot load rules. They are written as on a virtual
    machine, where the daemon loads them.
- rules: ["2.9"]
  where: anywhere
  why: >-
    userns-remap breaks volumes of the host, `--network host` and images that were pulled before. The example's services
    run as their own users, without capabilities.
- rules: ["2.12"]
  where: anywhere
  why: >-
    The engine listens only on its socket, for root and for the operator over SSH. Both may do everything anyway.
- rules: ["2.13"]
  where: anywhere
  why: >-
    Logs are rotated files, which `docker service logs` reads. An application chooses another place with `logging` in its
    compose file.
- rules: ["5.1"]
  where: anywhere
  why: This is a swarm.
- rules: ["5.2"]
  where: sandbox
  why: >-
    This machine's kernel offers no AppArmor to containers. Debian's does, and every host has the package that loads the
    engine's profile.
- rules: ["5.8"]
  where: anywhere
  why: HTTP is on port 80, and HTTPS on 443. The containers themselves listen on high ports without privileges.
- rules: ["5.14"]
  where: anywhere
  why: >-
    A host has one interface, and swarm does not put its address into a service. The network security group admits only
    the load balancer.
- rules: ["5.15"]
  where: anywhere
  why: >-
    A service that gives up after five attempts would stay down. Swarm waits between attempts, and `doctor` reports
    restart loops.
- rules: ["7.2"]
  where: anywhere
  why: A host has one interface. The network security group admits only the subnet.
- rules: ["7.3"]
  where: anywhere
  why: >-
    Encrypting overlay networks costs throughput, and their traffic stays in the virtual network. A network enables it
    with `driver_opts: {encrypted: "true"}`.
- rules: ["7.5"]
  where: anywhere
  why: >-
    A locked manager does not return from a restart by itself. The setting `autolock` locks managers.
