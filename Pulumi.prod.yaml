# Three managers and three workers over three zones. What holds data is protected: the resource group, the registry
# and the disk with the volumes.
config:
  azure-swarm:addressSpace: 10.82.0.0/16
  azure-swarm:managers: "3"
  azure-swarm:workers: "3"
  azure-swarm:managerSize: Standard_D2as_v5
  azure-swarm:workerSize: Standard_D4as_v5
  azure-swarm:storageHost: worker-0
  azure-swarm:hostDiskType: Premium_LRS
  azure-swarm:zones:
    - "1"
    - "2"
    - "3"
  azure-swarm:registrySku: Premium
  azure-swarm:requireDigests: "true"
  azure-swarm:mirroredImages:
    - "*"
  azure-swarm:encryptionAtHost: "true"
  azure-swarm:unattendedUpgrades: "true"
  azure-swarm:protect: "true"
  azure-swarm:lock: "true"
  azure-swarm:logRetentionDays: "90"
