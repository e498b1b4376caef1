# One manager, two workers: the defaults of Pulumi.yaml.
config:
  azure-swarm:managers: "1"
  azure-swarm:workers: "2"
