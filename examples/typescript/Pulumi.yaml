name: shop
runtime: nodejs
packages: {azure-swarm: ../../plugin}
