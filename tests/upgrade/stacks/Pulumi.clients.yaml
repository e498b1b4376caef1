# A public load balancer that admits only a partner's network. Releases before 0.5.0 do not have this setting.
config:
  azure-swarm:defaultsVersion: "3"
  azure-swarm:addressSpace: 10.86.0.0/16
  azure-swarm:clientNetworks:
    - 198.51.100.0/24
