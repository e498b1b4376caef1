# The shape of dev on sizes with steady processors, for load tests. Its network is its own: environments may be peered.
config:
  azure-swarm:addressSpace: 10.81.0.0/16
  azure-swarm:managers: "1"
  azure-swarm:workers: "2"
  azure-swarm:managerSize: Standard_D2as_v5
  azure-swarm:workerSize: Standard_D2as_v5
  azure-swarm:hostDiskType: Premium_LRS
  azure-swarm:requireDigests: "true"
  azure-swarm:encryptionAtHost: "true"
  azure-swarm:unattendedUpgrades: "true"
  azure-swarm:registrySku: Standard
