# warned: services.a.sysctls.a.b keeps its tasks from starting: this sysctl cannot be set per container. Set it on the hosts.
# with: empty-values.with.yaml
# An empty label overrides a set one; an empty variable does not.
services:
  a: {image: nginx, labels: {a: x, b: x}, environment: {A: x, B: x}, sysctls: {a.b: x}, deploy: {labels: {a: x, b: x}}}
