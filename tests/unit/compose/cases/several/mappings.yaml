# warned: services.a.sysctls.b keeps its tasks from starting: this sysctl cannot be set per container. Set it on the hosts.
# warned: services.a.sysctls.a keeps its tasks from starting: this sysctl cannot be set per container. Set it on the hosts.
# with: mappings.with.yaml
# Mappings are merged, entry by entry.
services:
  a:
    image: nginx
    environment: {A: "1", B: "1"}
    labels: {a: "1", b: "1"}
    sysctls: {a: 1}
    deploy:
      labels: {a: "1", b: "1"}
      resources: {limits: {cpus: "1", memory: 10M}}
    logging: {driver: json-file, options: {a: "1", b: "1"}}
    healthcheck: {test: [CMD, "true"], interval: 5s, retries: 3}
    ulimits: {nofile: {soft: 1, hard: 2}, nproc: 5}
  only-here: {image: nginx}
