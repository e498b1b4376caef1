# What an update of azure-swarm may delete, replace or restart in an environment that a release has deployed, and why.
# `*` stands for any text in `environment` and `resource`. `environment` may list several, separated by spaces. Name the
# releases, so that a reason does not excuse a loss in a later release. For example:
#
# - environment: 6c9ab74/*
#   resource: azure-native:compute:VirtualMachine registry-*
#   reason: The registry's host gets an engine that mends a hole.
#
# With `restarts_for`, an entry allows only a restart that changes exactly these paths of a service's task template.
- environment: 6c9ab74/*
  resource: swarm:index:Service shop_store
  reason: Its volume moves to a disk that outlives the host.
- environment: 6c9ab74/*
  resource: azure-native:authorization:ManagementLockByScope worker-0-*
  reason: The disk has the data now, and is locked in place of its host.
- environment: &old-monitoring 6c9ab74/private f74b921/private 3997c0c/private
  resource: swarm:index:Service monitoring_*
  reason: The monitoring has new alerts, which are in its images. The preview says so.
- environment: *old-monitoring
  resource: docker:index/* monitoring_*
  reason: The images of the monitoring are built again, with the new alerts.
- environment: *old-monitoring
  resource: output stacks.monitoring.*
  reason: These outputs are the digests of the rebuilt monitoring images.
- environment: &older-defaults >-
    6c9ab74/* f74b921/* 3997c0c/* b2562df/* edb76f0/*
    b4495a7/bastion b4495a7/private b4495a7/uat b4495a7/prod-from-6c9ab74
  resource: swarm:index:Service shop_store
  restarts_for: [ContainerSpec.Hostname]
  reason: A single task with a volume keeps its hostname.
- environment: *older-defaults
  resource: swarm:index:Service shop_api
  restarts_for: &probes [ContainerSpec.Healthcheck.StartInterval, ContainerSpec.Healthcheck.StartPeriod]
  reason: A starting web task is probed every second.
- environment: *older-defaults
  resource: swarm:index:Service shop_web
  restarts_for: *probes
  reason: A starting web task is probed every second.
- environment: *older-defaults
  resource: swarm:index:Service monitoring_prometheus
  restarts_for: [ContainerSpec.Configs]
  reason: The alert DataDiskFull advises `doctor`.
- environment: *older-defaults
  resource: docker:index/* shop_*
  reason: &hashes An image's hash has only the files that its Dockerfile reads. Its services keep the image that they run.
- environment: *older-defaults
  resource: docker:index/* *_page-*
  reason: *hashes
- environment: *older-defaults
  resource: swarm:index:HostText *-required-paths
  reason: A task that does not have its service's readiness path still receives traffic.
- environment: &without-upgrades >-
    6c9ab74/dev 6c9ab74/smallest 6c9ab74/uat
    f74b921/dev f74b921/smallest f74b921/uat
    3997c0c/dev 3997c0c/smallest 3997c0c/uat
    b2562df/dev b2562df/smallest b2562df/uat
    edb76f0/dev edb76f0/smallest edb76f0/uat
    b4495a7/dev b4495a7/smallest b4495a7/uat b4495a7/clients
  resource: "* *net-jump-*"
  reason: Hosts install security upgrades by default, and a jump host gets its files only when it boots.
- environment: *without-upgrades
  resource: output access.jump*
  reason: These outputs are the name and the IP address of the new jump host.
