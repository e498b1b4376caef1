name: shop
runtime: yaml
packages: {azure-swarm: ../../plugin}
resources:
  shop:
    type: azure-swarm:Environment
    properties:
      operatorNetworks: [203.0.113.0/24]  # SSH is allowed from these networks only.
      applications: {web: compose.yaml}
outputs: {urls: "${shop.urls}"}
