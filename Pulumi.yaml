name: azure-swarm
description: Virtual machines, a Docker swarm, a private registry and the containers on it, in one preview and one apply.
runtime:
  name: python
  options:
    toolchain: pip
    virtualenv: .venv
requiredPulumiVersion: ">=3.255.0"
plugins:
  providers:
    - name: swarm
      path: azure_swarm/providers/swarm/bin
# `make goldens` writes this section from the fields of the settings, but for the default of applications.
config:
  composeAllowOutside:
    type: boolean
    description: >-
      Whether paths in a compose file may lead out of its folder.
    default: false
  registryServer:
    type: string
    description: >-
      An existing registry for the images that are built here, such as registry.example.org, in place of a new one. Its
      account in `registryAccounts` must be able to push.
    default: ""
  registryAccounts:
    type: object
    description: >-
      The accounts that hosts pull with from other registries, as user:password by server. In a stack's file they must
      be encrypted, with `pulumi config set --secret`.
    default: {}
  tags:
    type: object
    description: >-
      Tags of all resources, beside project and environment.
    default: {}
  applications:
    type: array
    items: {type: string}
    description: >-
      The applications, each as name=compose file, relative to the project.
    default: ["shop=examples/shop/compose.yaml"]
  imagesFrom:
    type: string
    description: >-
      Another stack, such as test; empty to build the images. Images are copied from there by their digests, once an
      `up` has run them there.
    default: ""
  alertmanagerConfig:
    type: string
    description: >-
      Alertmanager's configuration in YAML, which says who gets alerts; if empty, the webhook in `notify`. It must be
      encrypted, with `pulumi config set --secret`.
    default: ""
  lock:
    type: boolean
    description: >-
      Whether Azure refuses to delete the registry and the disk with the volumes (without one, the `storageHost`),
      whatever tool asks. You need the right to create locks.
    default: false
  location:
    type: string
    description: >-
      The Azure region of all resources. It cannot change later. westeurope accepts no new customers.
    default: "westeurope"
  addressSpace:
    type: string
    description: >-
      The virtual network's IPv4 network. Hosts get its first half. With `subnetId`, the range of that subnet.
    default: "10.80.0.0/16"
  subnetId:
    type: string
    description: >-
      The id of an existing subnet for the hosts. No network is created then, and the subnet's owner provides outbound
      access to the internet. It cannot change later.
    default: ""
  swarmAddressPool:
    type: string
    description: >-
      The IPv4 network that holds the subnets of the swarm's ingress and overlay networks. It cannot change later.
    default: "10.0.0.0/8"
  swarmSubnetSize:
    type: integer
    description: >-
      The prefix length of these subnets, from 16 to 29. It cannot change later. With 24, a network has 253 addresses
      for tasks, services and nodes.
    default: 24
  dataPathPort:
    type: integer
    description: >-
      The UDP port by which hosts exchange the traffic of overlay networks. It cannot change later.
    default: 4789
  operatorNetworks:
    type: array
    items: {type: string}
    description: >-
      SSH is allowed from these networks only. In the sandbox, you connect from 203.0.113.10. On Azure, set your own
      public address; `preview` prints the command.
    default: ["203.0.113.0/24"]
  access:
    type: string
    description: >-
      How operators reach the hosts: jump (through a small host with a public address), bastion (through Azure Bastion),
      or private (from inside the network, over peering or a VPN).
    default: "jump"
  proxyCommand:
    type: string
    description: >-
      A command that connects to a host's SSH, in place of a jump host. As in OpenSSH, %h and %p stand for the host's
      name and port. It makes the access private.
    default: ""
  jumpSize:
    type: string
    description: >-
      The jump host's VM size.
    default: "Standard_B2ats_v2"
  operators:
    type: object
    description: >-
      The people who may log in with their own SSH keys: by name, a public key or several. A change reaches running
      hosts in place, and their logs name who came (docs/people.md).
    default: {}
  managers:
    type: integer
    description: >-
      The number of managers; 1, 3, 5 or 7.
    default: 1
  workers:
    type: integer
    description: >-
      The number of workers, at most 1000. With 0, managers run the services.
    default: 2
  managerSize:
    type: string
    description: >-
      The VM size of managers.
    default: "Standard_B2als_v2"
  workerSize:
    type: string
    description: >-
      The VM size of workers.
    default: "Standard_B2als_v2"
  hostSizes:
    type: object
    description: >-
      VM sizes of single hosts, by name, such as worker-2. A change replaces that host.
    default: {}
  hostLabels:
    type: object
    description: >-
      Node labels of single hosts, by name, such as {worker-1: {db: "true"}}, for constraints such as node.labels.db ==
      true. A change replaces no host.
    default: {}
  zones:
    type: array
    items: {type: string}
    description: >-
      The availability zones that hosts are spread over.
    default: []
  availabilitySets:
    type: boolean
    description: >-
      Whether availability sets keep hosts apart where there are no zones. A change replaces every host.
    default: false
  faultDomains:
    type: integer
    description: >-
      The fault domains of an availability set; some regions have 3. A change replaces every host.
    default: 2
  drainedHosts:
    type: array
    items: {type: string}
    description: >-
      Hosts that take no tasks, such as worker-1. Their tasks move first, and no request is lost.
    default: []
  storageHost:
    type: string
    description: >-
      The host with the disk that volumes are on; it has the node label storage=true. After a change, the disk moves,
      and its services stop meanwhile. With several managers, choose a worker.
    default: "manager-0"
  defaultsVersion:
    type: integer
    description: >-
      The version of the default behaviour. New projects use 2. With 2, a failed update restores the previous version of
      the service, image tags keep their digests, `variables` override each `env_file`, the project records its state
      backend, and a deployment to Azure refuses values from untracked files. `variables` then also override the entries
      of an `env_file`.
    default: 1
  maxUnavailable:
    type: integer
    description: >-
      The number of workers that may leave at the same time. A worker leaves only when its replacement is ready, and at
      least as many workers stay as leave.
    default: 4
  resolveImage:
    type: string
    description: >-
      When services get the digest that the tag of their image means, as in `docker stack deploy`; default auto, which
      is always with `defaultsVersion` 1, and changed with later versions. always: at every `up`; changed: when the
      image in the file changes, and with `up --pull`; never: each node pulls what the tag means at that moment, and
      tasks are placed without regard to the image's platforms. A tag that has not moved costs no pull if your machine
      reaches the registry. With `defaultsVersion` 1, copies of `mirroredImages` always follow their tag.
    default: "auto"
  allowDataLoss:
    type: array
    items: {type: string}
    description: >-
      The data that a change may take from its service: names of volumes, such as shop_data, and paths of folders on
      hosts, such as /srv/pg. A change that takes other data is refused, for example if it replaces the host
      (docs/data.md).
    default: []
  autolock:
    type: boolean
    description: >-
      Whether managers need a key after a restart, so that a copy of their disks does not give away the swarm's secrets.
      `up` and `unlock` unlock them. The key is in Pulumi's state.
    default: false
  tokenRotation:
    type: string
    description: >-
      Any text, such as a date. A change rotates the join tokens and the key of `autolock`.
    default: ""
  mirroredImages:
    type: array
    items: {type: string}
    description: >-
      Which images of other registries nodes pull from copies in the private one: patterns of full names, such as `*` or
      `docker.io/library/redis`. An image with only a tag is copied for the hosts' processor, one with a digest whole.
      The preview says what tags mean, which have moved, and how large the copies are.
    default: []
  imageDigests:
    type: object
    description: >-
      The digests (sha256:…) of images that run in place of builds, by service such as `shop_web`. A later `promote` or
      `rollback` overrides them.
    default: {}
  tcpKeepalive:
    type: boolean
    description: >-
      Whether tasks send a keepalive over connections that are idle for 10 minutes, if their program uses keepalive.
      Docker forgets a connection to a service's virtual address after 15.
    default: true
  registryAuthorities:
    type: object
    description: >-
      By server, the authority in PEM form that hosts trust for another registry, if no public one has signed its
      certificate.
    default: {}
  variables:
    type: object
    description: >-
      The values of variables in the compose files, such as DOMAIN, which override those in a `.env` file, and from
      `defaultsVersion` 2 those in an `env_file`. No preview shows a secret, as from `pulumi config set --secret --path
      variables.DB_PASSWORD`. A program may also pass other outputs.
    default: {}
  envFiles:
    type: object
    description: >-
      The contents of `.env` and of each `env_file`, in place of the local files, by path relative to the project.
      `azure-swarm env` writes and encrypts them (docs/secrets.md).
    default: {}
  secrets:
    type: object
    description: >-
      The values of the compose files' secrets, in place of their files: `token` for all applications, or `shop_token`
      for one. In a stack's file they must be encrypted, with `pulumi config set --secret --path secrets.token`.
    default: {}
  publicPorts:
    description: >-
      The published ports that face the internet, such as 80, 53/udp or 40000-40099; default auto, for those without an
      address such as 127.0.0.1. All others stay closed.
    default: ["auto"]
  requireDigests:
    type: boolean
    description: >-
      Whether each image that is not built here must be given with its digest, such as redis:8@sha256:…, since a tag can
      move.
    default: false
  storageDiskGib:
    type: integer
    description: >-
      The size of the disk for volumes in GiB, which can only grow. With 0, it is as large as the disk of a host.
    default: 0
  storageSource:
    type: string
    description: >-
      The id of a snapshot or a disk whose data a new disk for volumes begins with. It has no effect once the
      environment has that disk.
    default: ""
  protect:
    type: boolean
    description: >-
      Whether Pulumi refuses to destroy the cluster, and to delete its resource group, registry and public address, and
      the hosts with the label `storage` while volumes are on their own disks.
    default: false
  hostImage:
    type: string
    description: >-
      The hosts' image: debian-13, debian-12, ubuntu-24.04 or flatcar, each with or without ':version';
      publisher:offer:sku:version; or the id of your own image, with 'flatcar=' in front if it is a Flatcar image. A
      change replaces every host.
    default: "debian-13"
  hostDiskGib:
    type: integer
    description: >-
      The size of the hosts' disks in GiB, at least 30. A change replaces every host.
    default: 64
  hostDiskType:
    type: string
    description: >-
      The type of all disks, StandardSSD_LRS or Premium_LRS. A change replaces every host.
    default: "StandardSSD_LRS"
  encryptionAtHost:
    type: boolean
    description: >-
      Whether hosts encrypt caches and temporary disks. The subscription needs the feature EncryptionAtHost. A change
      replaces every host.
    default: false
  dockerVersion:
    type: string
    description: >-
      The engine's version from Docker's repository, such as 28.5.2; empty for the distribution's engine. A change
      replaces every host. docs/azure-reference.md lists the versions that ran, and those that are refused.
    default: ""
  unattendedUpgrades:
    type: boolean
    description: >-
      Whether hosts install security upgrades by themselves; if false, the image's own upgrades are turned off, too. A
      change replaces the jump host only. They include the distribution's Docker on Debian, but not on Ubuntu. Flatcar
      upgrades as a whole, with its engine. Only the jump host restarts by itself; for the others, run `reboot`.
    default: false
  metadataForContainers:
    type: boolean
    description: >-
      Whether containers reach Azure's metadata service at 169.254.169.254, and with it tokens for the hosts' identity,
      if they have one.
    default: false
  monitoring:
    type: boolean
    description: >-
      Whether Prometheus and Alertmanager watch the cluster (docs/monitoring.md). With a `Cluster` of your own, hosts
      only write metrics of engine and swarm to `/var/lib/azure-swarm/metrics`, for an exporter.
    default: false
  hostConfig:
    type: string
    description: >-
      The path of your own cloud-config for all hosts but the jump host, relative to the project; empty for none. Its
      write_files and packages change in place. A change of another key, or of Docker's daemon.json, replaces every host
      (docs/host-config.md).
    default: ""
  registryKind:
    type: string
    description: >-
      acr for Azure Container Registry, or blob for a registry on a host of its own that keeps its images in a storage
      account (docs/registry.md).
    default: "acr"
  registrySize:
    type: string
    description: >-
      The VM size of the registry's host, if `registryKind` is blob.
    default: "Standard_B2als_v2"
  registrySku:
    type: string
    description: >-
      The tier of an acr: Basic, Standard or Premium.
    default: "Basic"
  registryName:
    type: string
    description: >-
      The name of an acr, unique in all of Azure. If empty, it is derived from subscription, organization, project and
      stack when the registry is created, and an existing registry keeps its name.
    default: ""
  registryRotation:
    type: string
    description: >-
      Any text. A change gives the registry's accounts new passwords, and restarts no server.
    default: ""
  sites:
    type: boolean
    description: >-
      Whether services with Traefik's labels are served under their host names on ports 80 and 443, with certificates
      that renew themselves (docs/sites.md).
    default: false
  sitesEmail:
    type: string
    description: >-
      The e-mail address of the account with the certificate authority; empty for none.
    default: ""
  acmeDirectory:
    type: string
    description: >-
      The ACME directory of the authority that issues the sites' certificates. You agree to its terms. The sandbox
      always uses its own test authority.
    default: "https://acme-v02.api.letsencrypt.org/directory"
  acmeAuthority:
    type: string
    description: >-
      In PEM form, who has signed the certificate of `acmeDirectory` itself; empty if it is public.
    default: ""
  dnsZone:
    type: string
    description: >-
      The id of an existing Azure DNS zone, where each name of a site gets a record with the load balancer's address. If
      empty, the preview lists the records for you to set.
    default: ""
  sitesTimeoutSeconds:
    type: integer
    description: >-
      How long a client of a site may take to send a request with its body, such as an upload; 0 for no limit.
    default: 60
  trustedProxies:
    type: array
    items: {type: string}
    description: >-
      The networks of a CDN or another proxy in front of the sites, such as 198.51.100.0/24. Only their X-Forwarded-For
      and similar headers count.
    default: []
  traefikVersion:
    type: string
    description: >-
      The version of Traefik's official image: 3.7.0, or a later one of Traefik 3.
    default: "3.7.20"
  backups:
    type: object
    description: >-
      When Azure backs up the disk with the volumes, and how long it keeps each backup, such as `{schedule: "0 3 * * *",
      keepDays: 14}`; empty for no schedule. The schedule is in UTC: daily, or every 1, 2, 4, 6, 8 or 12 hours
      (docs/backups.md).
    default: {}
  notify:
    type: string
    description: >-
      A webhook's URL or an e-mail address, which Azure tells of a failed or late backup. A webhook also gets the alerts
      of `monitoring`. Encrypt it, with `pulumi config set --secret`.
    default: ""
  secretExpiry:
    type: string
    description: >-
      The day by which the operator's SSH key and the registry's password are to be renewed, such as 2027-11-30. A key
      vault keeps both for your team; none if empty.
    default: ""
  keyVaultName:
    type: string
    description: >-
      The key vault's name, unique in all of Azure. If empty, it is derived from the subscription, the stack and its SSH
      authority when the vault is created, and an existing vault keeps its name. Azure reserves the name of a deleted
      vault for 90 days, so an environment that is created again derives another one.
    default: ""
  monthlyBudget:
    type: integer
    description: >-
      The monthly budget in the subscription's currency; 0 for none. It stops nothing.
    default: 0
  budgetContacts:
    type: array
    items: {type: string}
    description: >-
      The e-mail addresses that Azure writes to when 80% of the budget is spent, and when the forecast exceeds it.
    default: []
  logRetentionDays:
    type: integer
    description: >-
      How many days a Log Analytics workspace keeps the logs of registry, network and load balancer, from 30 to 730; 0
      for no workspace.
    default: 0
