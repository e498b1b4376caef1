# One manager, two workers: the defaults of Pulumi.yaml.
config:
  azure-swarm:defaultsVersion: "3"
  azure-swarm:managers: "1"
  azure-swarm:workers: "2"
