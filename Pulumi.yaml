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
      Whether a compose file may refer to paths outside its own directory.
    default: false
  registryServer:
    type: string
    description: >-
      An existing registry to push built images to, such as registry.example.org. If it is set, no registry is created.
      Its credentials in `registryAccounts` need push permission.
    default: ""
  registryAccounts:
    type: object
    description: >-
      The credentials that hosts use to pull from other registries, as user:password by server. In a stack's config
      file, they must be encrypted with `pulumi config set --secret`.
    default: {}
  tags:
    type: object
    description: >-
      Azure tags for all resources, in addition to the project and environment tags.
    default: {}
  applications:
    type: array
    items: {type: string}
    description: >-
      The applications to deploy, each as name=path of its compose file. Paths are relative to the project. To merge
      several files, as `docker compose -f` does, repeat the name.
    default: ["shop=examples/shop/compose.yaml"]
  imagesFrom:
    type: string
    description: >-
      Another stack to copy images from, such as test; empty to build the images. Images are copied by digest, and only
      after an `up` has deployed them in that stack.
    default: ""
  alertmanagerConfig:
    type: string
    description: >-
      Alertmanager's configuration in YAML, which defines who receives alerts. If empty, alerts go to the chats and
      webhooks in `notify`. The value must be encrypted with `pulumi config set --secret`.
    default: ""
  lock:
    type: boolean
    description: >-
      Whether Azure locks prevent any tool from deleting the registry, key vault and data disk. Without a data disk, the
      VM of `storageHost` is locked instead. You need permission to create management locks.
    default: false
  location:
    type: string
    description: >-
      The Azure region of all resources. It cannot change later. By default, a deployed stack keeps its region, and a
      new stack uses azure-native:location. Without that, it is westeurope, which does not accept new customers.
    default: ""
  addressSpace:
    type: string
    description: >-
      The IPv4 address space of the virtual network, in CIDR notation. The hosts' subnet uses the first half. With
      `subnetId`, set this to the range of that subnet.
    default: "10.80.0.0/16"
  subnetId:
    type: string
    description: >-
      The id of an existing subnet for the hosts. If it is set, no virtual network is created, and the subnet's owner
      must provide outbound internet access. It cannot change later.
    default: ""
  resourceGroup:
    type: string
    description: >-
      The name of the resource group that the stack creates; empty for a derived name. The group must not exist yet.
      `down` deletes it with all its contents. It cannot change later.
    default: ""
  existingResourceGroup:
    type: string
    description: >-
      The name of a resource group to deploy into, which the stack does not own. `down` deletes the stack's resources
      and its data disk, but keeps the group, the backups and everything else. It cannot change later.
    default: ""
  privateLoadBalancer:
    type: boolean
    description: >-
      Whether the load balancer has a private IP address in the hosts' subnet. Applications then have no public IP
      address, and `clientNetworks` is required. It cannot change later.
    default: false
  clientNetworks:
    type: array
    items: {type: string}
    description: >-
      The only networks from which clients may reach the load balancer, in CIDR notation. If empty, a public load
      balancer admits the whole internet. Otherwise commands probe the ports through the hosts. To open a stack that has
      such networks, name only 0.0.0.0/0.
    default: []
  swarmAddressPool:
    type: string
    description: >-
      The IPv4 range from which the swarm allocates subnets for ingress and overlay networks. It cannot change later.
    default: "10.0.0.0/8"
  swarmSubnetSize:
    type: integer
    description: >-
      The prefix length of each subnet in `swarmAddressPool`, from 16 to 29. It cannot change later. With 24, a network
      has 253 IP addresses for tasks, services and nodes.
    default: 24
  dataPathPort:
    type: integer
    description: >-
      The UDP port for overlay network traffic between hosts. It cannot change later.
    default: 4789
  operatorNetworks:
    type: array
    items: {type: string}
    description: >-
      The networks from which SSH is allowed, in CIDR notation. In the sandbox, you connect from 203.0.113.10. On Azure,
      set your own public IP address. `preview` prints the command to do so.
    default: ["203.0.113.0/24"]
  access:
    type: string
    description: >-
      How operators reach the hosts: jump, bastion or private. jump uses a jump host, a small VM with a public IP
      address. bastion uses Azure Bastion. private connects from inside the network, over peering or a VPN.
    default: "jump"
  proxyCommand:
    type: string
    description: >-
      An SSH ProxyCommand that connects to a host, used instead of a jump host. As in OpenSSH, %h and %p stand for the
      host's name and port. Setting it implies private access.
    default: ""
  jumpSize:
    type: string
    description: >-
      The jump host's VM size.
    default: "Standard_B2ats_v2"
  operators:
    type: object
    description: >-
      The people who may log in with their own SSH keys: one or more public keys per name. Changes are applied to
      running hosts in place. The hosts' logs record who logged in (docs/people.md).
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
      VM size overrides by host name, such as worker-2. A change replaces that host.
    default: {}
  hostLabels:
    type: object
    description: >-
      Node labels by host name, such as {worker-1: {db: "true"}}. Use them in placement constraints such as
      node.labels.db == true. A change does not replace any host.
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
      Whether to spread hosts over fault domains with availability sets if `zones` is empty. A change replaces every
      host.
    default: false
  faultDomains:
    type: integer
    description: >-
      The number of fault domains in each availability set. Some regions support 3. A change replaces every host.
    default: 2
  drainedHosts:
    type: array
    items: {type: string}
    description: >-
      The hosts to drain, such as worker-1. A drained host does not run tasks. Its tasks move to other hosts first, so
      no request is lost.
    default: []
  storageHost:
    type: string
    description: >-
      The host that the data disk is attached to. It has the node label storage=true. A change moves the disk, with
      downtime for the services that use it. If there are several managers, choose a worker.
    default: "manager-0"
  defaultsVersion:
    type: integer
    description: >-
      The consent to the restarts of one upgrade. If an earlier release deployed the stack with 1, 2 or without this
      value, updates wait until it is 3 (CHANGELOG.md). It has no other effect, and 1 and 2 are refused.
    default: 0
  maxUnavailable:
    type: integer
    description: >-
      The number of workers that may leave the swarm at the same time. A worker leaves only when its replacement is
      ready, and at least as many workers stay as leave.
    default: 4
  resolveImage:
    type: string
    description: >-
      When image tags are resolved to digests, as in `docker stack deploy`. `always` resolves tags at every `up`.
      `changed` resolves a tag when the image in the compose file changes, and with `up --pull`. With `never`, each node
      pulls the image that the tag points to at that moment, and tasks are placed regardless of the image's platforms.
      `auto` means `changed`. Checking an unchanged tag does not count as a pull if your machine can reach the registry.
    default: "auto"
  allowDataLoss:
    type: array
    items: {type: string}
    description: >-
      The volumes and bind mounts whose data a service may lose in an update. List volume names such as shop_data, and
      host paths such as /srv/pg. An update that would lose any other data, for example by replacing its host, is
      refused (docs/data.md). If the list has all volumes of the data disk, a deletion keeps no last snapshot of it.
    default: []
  autolock:
    type: boolean
    description: >-
      Whether managers need an unlock key after a restart. This keeps a copy of a manager's disk from revealing the
      swarm's secrets. `up` and `unlock` unlock the managers. The key is stored in Pulumi's state.
    default: false
  tokenRotation:
    type: string
    description: >-
      Any text, such as a date. Changing it rotates the join tokens and the `autolock` key.
    default: ""
  mirroredImages:
    type: array
    items: {type: string}
    description: >-
      Patterns of external images to mirror into the private registry. Nodes then pull the mirrored copies. Patterns
      match full image names, such as `*` or `docker.io/library/redis`. An image with only a tag is copied for the
      hosts' architecture, and an image with a digest for all its platforms. The preview shows the digest of each tag,
      which tags have moved, and the size of the copies.
    default: []
  imageDigests:
    type: object
    description: >-
      Image digests (sha256:…) to deploy instead of building the images. The keys are service names such as `shop_web`.
      A later `promote` or `rollback` overrides these digests.
    default: {}
  tcpKeepalive:
    type: boolean
    description: >-
      Whether tasks send TCP keepalives on connections idle for 10 minutes. This applies only to programs that enable
      keepalive. Docker drops an idle connection to a service's virtual IP address after 15 minutes.
    default: true
  registryAuthorities:
    type: object
    description: >-
      The CA certificates that hosts trust for other registries, by server. Give a certificate in PEM format for each
      registry that does not use a public CA.
    default: {}
  variables:
    type: object
    description: >-
      The values of variables in the compose files, such as DOMAIN. They override the values in a `.env` file and in an
      `env_file`. Previews never show a secret value, such as a value set with `pulumi config set --secret --path
      variables.DB_PASSWORD`. A program may also pass Pulumi outputs as values.
    default: {}
  envFiles:
    type: object
    description: >-
      The contents of `.env` and of each `env_file`, used instead of local files. Each key is a path relative to the
      project. `azure-swarm env` writes and encrypts the contents (docs/secrets.md).
    default: {}
  secrets:
    type: object
    description: >-
      The values of compose secrets, used instead of the secrets' files. The key `token` applies to all applications,
      and `shop_token` only to the application shop. In a stack's config file, encrypt each value with `pulumi config
      set --secret --path secrets.token`.
    default: {}
  replicas:
    type: object
    description: >-
      The number of tasks of each service, used instead of its `deploy.replicas`. The key `web` applies to all
      applications, and `shop_web` only to the application shop. For example, run `pulumi config set --path replicas.web
      4`.
    default: {}
  publicPorts:
    description: >-
      The published ports to open to the internet or to `clientNetworks`. Examples are 80, 53/udp and 40000-40099. All
      other ports stay closed. Without a list, or with auto, only TCP ports 80 and 443 open, and any other port is
      refused unless it is bound to a loopback address such as 127.0.0.1.
    default: ["auto"]
  requireDigests:
    type: boolean
    description: >-
      Whether images that the stack does not build must be pinned by digest. A tag can move to another image, but a
      reference such as redis:8@sha256:… cannot.
    default: false
  storageDiskGib:
    type: integer
    description: >-
      The size in GiB of the data disk, which stores the volumes. With 0, the data disk is as large as a host's OS disk.
      The size can only be increased.
    default: 0
  storageSource:
    type: string
    description: >-
      The id of a snapshot or disk to copy when the data disk is created. It has no effect once the environment has a
      data disk.
    default: ""
  protect:
    type: boolean
    description: >-
      Whether Pulumi refuses to destroy the cluster. Pulumi then also refuses to delete the resource group, the registry
      and the public IP address. Without a data disk, hosts with the label `storage` are protected too, because their OS
      disks hold the volumes.
    default: false
  hostImage:
    type: string
    description: >-
      The hosts' VM image. Use debian-13, debian-12, ubuntu-24.04 or flatcar, each with an optional ':version'. You can
      also give publisher:offer:sku:version, or the id of your own image, prefixed with 'flatcar=' for a Flatcar image.
      A change replaces every host.
    default: "debian-13"
  hostDiskGib:
    type: integer
    description: >-
      The size of each host's OS disk in GiB, at least 30. A change replaces every host.
    default: 64
  hostDiskType:
    type: string
    description: >-
      The type of new disks, StandardSSD_LRS or Premium_LRS. A change replaces every host. An existing data disk keeps
      its type, and `up` prints the commands that convert it.
    default: "StandardSSD_LRS"
  encryptionAtHost:
    type: boolean
    description: >-
      Whether to enable Azure's encryption at host, for disk caches and temporary disks. The subscription needs the
      feature EncryptionAtHost. A change replaces every host.
    default: false
  dockerVersion:
    type: string
    description: >-
      The Docker Engine version to install from Docker's repository, such as 28.5.2. If empty, hosts use the Linux
      distribution's version. A change replaces every host. docs/azure-reference.md lists the tested versions.
    default: ""
  unattendedUpgrades:
    description: >-
      Whether hosts install security upgrades automatically; by default, except in the sandbox. If false, the VM image's
      own automatic upgrades are turned off too. A change replaces only the jump host. The upgrades include the
      distribution's Docker package on Debian, but not on Ubuntu. Flatcar upgrades the whole OS, including Docker. Only
      the jump host reboots automatically. For the other hosts, run `reboot`.
    default: "auto"
  hostIdentity:
    type: string
    description: >-
      The id of an existing user-assigned managed identity for the swarm's hosts; empty for none. Its owner assigns its
      roles. Containers get its tokens only with `metadataForContainers`, and then all of them do, including preview
      environments. A change restarts nothing.
    default: ""
  metadataForContainers:
    type: boolean
    description: >-
      Whether containers can reach Azure's instance metadata service at 169.254.169.254. If the hosts have a managed
      identity, containers can then obtain its tokens.
    default: false
  monitoring:
    type: boolean
    description: >-
      Whether Prometheus and Alertmanager monitor the cluster (docs/monitoring.md). If your program declares its own
      `Cluster`, hosts only write Docker Engine and swarm metrics to `/var/lib/azure-swarm/metrics`, for an exporter to
      read.
    default: false
  hostConfig:
    type: string
    description: >-
      The path of your own cloud-config file, relative to the project; empty for none. It applies to all hosts except
      the jump host. Changes to write_files and packages are applied in place. Changing any other key, or Docker's
      daemon.json, replaces every host (docs/host-config.md).
    default: ""
  replaceHosts:
    type: array
    items: {type: string}
    description: >-
      The VMs to replace with new ones, by full name, such as worker-1-3fa9c1. The name of a VM that no longer exists
      has no effect (docs/operations.md).
    default: []
  registryKind:
    type: string
    description: >-
      The type of the private registry: acr or blob. acr is Azure Container Registry. blob is a self-hosted registry on
      a dedicated host, which stores its images in a storage account (docs/registry.md).
    default: "acr"
  registrySize:
    type: string
    description: >-
      The VM size of the registry's host, if `registryKind` is blob.
    default: "Standard_B2als_v2"
  registrySku:
    type: string
    description: >-
      The tier of the Azure Container Registry: Basic, Standard or Premium.
    default: "Basic"
  registryName:
    type: string
    description: >-
      The name of the Azure Container Registry, which must be globally unique. If empty, the name is derived from
      subscription, organization, project and stack when the registry is created, and an existing registry keeps its
      name.
    default: ""
  registryRotation:
    type: string
    description: >-
      Any text. Changing it rotates the registry passwords without restarting any server.
    default: ""
  sites:
    type: boolean
    description: >-
      Whether a built-in reverse proxy serves the services that have Traefik labels. They are served under their host
      names on ports 80 and 443, with TLS certificates that are renewed automatically (docs/sites.md).
    default: false
  sitesEmail:
    type: string
    description: >-
      The e-mail address of the account with the certificate authority; empty for none.
    default: ""
  acmeDirectory:
    type: string
    description: >-
      The ACME directory URL of the CA that issues the sites' TLS certificates. By using it, you agree to the CA's
      terms. The sandbox always uses its own test CA.
    default: "https://acme-v02.api.letsencrypt.org/directory"
  acmeAuthority:
    type: string
    description: >-
      The CA certificate, in PEM format, that verifies the `acmeDirectory` server itself. Leave it empty if that server
      has a publicly trusted certificate.
    default: ""
  dnsZone:
    type: string
    description: >-
      The resource ID of an existing Azure DNS zone in which to create the sites' records. Each site's host name then
      points to the load balancer's IP address. If empty, the preview lists the records for you to create.
    default: ""
  sitesTimeoutSeconds:
    type: integer
    description: >-
      The time that a client may take to send a whole request to a site, such as an upload. 0 means no limit.
    default: 60
  trustedProxies:
    type: array
    items: {type: string}
    description: >-
      The IP ranges of a CDN or another proxy in front of the sites, such as 198.51.100.0/24. X-Forwarded-For and
      similar headers are trusted only from these ranges.
    default: []
  traefikVersion:
    type: string
    description: >-
      The version of Traefik's official image: 3.7.0 or a later 3.x version.
    default: "3.7.20"
  accessLogs:
    description: >-
      Whether the proxies log each request, and count the requests for `monitoring`. By default, they do. The log
      contains the clients' IP addresses (docs/logs.md). A change restarts the proxies.
    default: "auto"
  backups:
    type: object
    description: >-
      The schedule and retention of the data disk's backups; empty for no scheduled backups. An example is `{schedule:
      "0 3 * * *", keepDays: 14}`. The schedule is in UTC, and must run daily or every 1, 2, 4, 6, 8 or 12 hours
      (docs/backups.md).
    default: {}
  notify:
    type: string
    description: >-
      The e-mail addresses and webhook URLs that receive alerts, with spaces between them. A URL may have the prefix
      `slack:`, `teams:` or `discord:`. A chat receives the alerts of `monitoring`. An e-mail address receives Azure's
      alerts about backups and outages. A plain webhook receives both (docs/monitoring.md). Encrypt the value with
      `pulumi config set --secret`.
    default: ""
  secretExpiry:
    type: string
    description: >-
      The renewal date of the operator's SSH key and the registry password, such as 2027-11-30. If it is set, a key
      vault stores both secrets for your team. If empty, no key vault is created.
    default: ""
  keyVaultName:
    type: string
    description: >-
      The key vault's name, which must be globally unique in Azure. If empty, the name is derived from the subscription,
      the stack and its SSH CA when the vault is created. An existing vault keeps its name. Azure reserves a deleted
      vault's name for 90 days, so a recreated environment derives a different name.
    default: ""
  monthlyBudget:
    type: integer
    description: >-
      The monthly budget in the subscription's currency; 0 for none. It does not cap spending.
    default: 0
  budgetContacts:
    type: array
    items: {type: string}
    description: >-
      The e-mail addresses that receive budget alerts. Azure sends an alert when 80% of the budget is spent, and when
      the forecast exceeds the budget.
    default: []
  logRetentionDays:
    type: integer
    description: >-
      The number of days to keep Azure resource logs, from 30 to 730; 0 for no workspace. A Log Analytics workspace
      stores the logs of the registry, network and load balancer.
    default: 0
  availabilityUrls:
    type: array
    items: {type: string}
    description: >-
      Public URLs that Azure requests every five minutes from three regions. `notify` receives an alert if a URL does
      not respond with status 200, or if its certificate expires within 7 days. Each URL costs about 17 USD a month
      (docs/monitoring.md).
    default: []
