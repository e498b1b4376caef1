name: shop
runtime: go
packages: {azure-swarm: ../../plugin}
