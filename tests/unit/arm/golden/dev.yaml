generations:
  manager-0: 2db2c7
  net-jump: 6a8c6d
  worker-0: 2db2c7
  worker-1: 2db2c7
resources:
- type: azure-native:compute:Disk
  name: volumes
  apiVersion: '2024-03-02'
  parent: volumes
  ignoreChanges:
  - sku
  - zones
  - creationData
  retainOnDelete: true
  dependsOn:
  - net-group
  inputs:
    creationData:
      createOption: Empty
    diskName: volumes
    diskSizeGB: 64
    location: westeurope
    networkAccessPolicy: DenyAll
    publicNetworkAccess: Disabled
    resourceGroupName: azure-swarm-dev-net
    sku:
      name: StandardSSD_LRS
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:compute:VirtualMachine
  name: manager-0-<generation>
  apiVersion: '2024-11-01'
  parent: manager-0
  ignoreChanges:
  - '*'
  dependsOn:
  - manager-0-<generation>-identity
  - manager-0-<generation>-nic
  - net-authority
  - net-group
  inputs:
    diagnosticsProfile:
      bootDiagnostics:
        enabled: true
    hardwareProfile:
      vmSize: Standard_B2als_v2
    location: westeurope
    networkProfile:
      networkInterfaces:
      - id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/networkInterfaces/manager-0-<generation>-nic
        primary: true
    osProfile:
      adminUsername: azureuser
      computerName: manager-0-<generation>
      customData: '[secret]'
      linuxConfiguration:
        disablePasswordAuthentication: true
        provisionVMAgent: true
        ssh:
          publicKeys:
          - keyData: ssh-ed25519 OPERATOR
            path: /home/azureuser/.ssh/authorized_keys
    resourceGroupName: azure-swarm-dev-net
    securityProfile:
      securityType: TrustedLaunch
      uefiSettings:
        secureBootEnabled: true
        vTpmEnabled: true
    storageProfile:
      imageReference:
        offer: debian-13
        publisher: Debian
        sku: 13-gen2
        version: latest
      osDisk:
        caching: ReadWrite
        createOption: FromImage
        deleteOption: Delete
        diskSizeGB: 64
        managedDisk:
          storageAccountType: StandardSSD_LRS
    tags:
      environment: dev
      project: azure-swarm
    vmName: manager-0-<generation>
- type: azure-native:compute:VirtualMachine
  name: net-jump-<generation>
  apiVersion: '2024-11-01'
  parent: net-jump
  ignoreChanges:
  - '*'
  dependsOn:
  - net-authority
  - net-group
  - net-jump-<generation>-identity
  - net-jump-<generation>-nic
  inputs:
    diagnosticsProfile:
      bootDiagnostics:
        enabled: true
    hardwareProfile:
      vmSize: Standard_B2ats_v2
    location: westeurope
    networkProfile:
      networkInterfaces:
      - id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/networkInterfaces/net-jump-<generation>-nic
        primary: true
    osProfile:
      adminUsername: azureuser
      computerName: net-jump-<generation>
      customData: '[secret]'
      linuxConfiguration:
        disablePasswordAuthentication: true
        provisionVMAgent: true
        ssh:
          publicKeys:
          - keyData: ssh-ed25519 OPERATOR
            path: /home/azureuser/.ssh/authorized_keys
    resourceGroupName: azure-swarm-dev-net
    securityProfile:
      securityType: TrustedLaunch
      uefiSettings:
        secureBootEnabled: true
        vTpmEnabled: true
    storageProfile:
      imageReference:
        offer: debian-13
        publisher: Debian
        sku: 13-gen2
        version: latest
      osDisk:
        caching: ReadWrite
        createOption: FromImage
        deleteOption: Delete
        diskSizeGB: 30
        managedDisk:
          storageAccountType: StandardSSD_LRS
    tags:
      environment: dev
      project: azure-swarm
    vmName: net-jump-<generation>
- type: azure-native:compute:VirtualMachine
  name: worker-0-<generation>
  apiVersion: '2024-11-01'
  parent: worker-0
  ignoreChanges:
  - '*'
  dependsOn:
  - net-authority
  - net-group
  - worker-0-<generation>-identity
  - worker-0-<generation>-nic
  inputs:
    diagnosticsProfile:
      bootDiagnostics:
        enabled: true
    hardwareProfile:
      vmSize: Standard_B2als_v2
    location: westeurope
    networkProfile:
      networkInterfaces:
      - id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/networkInterfaces/worker-0-<generation>-nic
        primary: true
    osProfile:
      adminUsername: azureuser
      computerName: worker-0-<generation>
      customData: '[secret]'
      linuxConfiguration:
        disablePasswordAuthentication: true
        provisionVMAgent: true
        ssh:
          publicKeys:
          - keyData: ssh-ed25519 OPERATOR
            path: /home/azureuser/.ssh/authorized_keys
    resourceGroupName: azure-swarm-dev-net
    securityProfile:
      securityType: TrustedLaunch
      uefiSettings:
        secureBootEnabled: true
        vTpmEnabled: true
    storageProfile:
      imageReference:
        offer: debian-13
        publisher: Debian
        sku: 13-gen2
        version: latest
      osDisk:
        caching: ReadWrite
        createOption: FromImage
        deleteOption: Delete
        diskSizeGB: 64
        managedDisk:
          storageAccountType: StandardSSD_LRS
    tags:
      environment: dev
      project: azure-swarm
    vmName: worker-0-<generation>
- type: azure-native:compute:VirtualMachine
  name: worker-1-<generation>
  apiVersion: '2024-11-01'
  parent: worker-1
  ignoreChanges:
  - '*'
  dependsOn:
  - net-authority
  - net-group
  - worker-1-<generation>-identity
  - worker-1-<generation>-nic
  inputs:
    diagnosticsProfile:
      bootDiagnostics:
        enabled: true
    hardwareProfile:
      vmSize: Standard_B2als_v2
    location: westeurope
    networkProfile:
      networkInterfaces:
      - id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/networkInterfaces/worker-1-<generation>-nic
        primary: true
    osProfile:
      adminUsername: azureuser
      computerName: worker-1-<generation>
      customData: '[secret]'
      linuxConfiguration:
        disablePasswordAuthentication: true
        provisionVMAgent: true
        ssh:
          publicKeys:
          - keyData: ssh-ed25519 OPERATOR
            path: /home/azureuser/.ssh/authorized_keys
    resourceGroupName: azure-swarm-dev-net
    securityProfile:
      securityType: TrustedLaunch
      uefiSettings:
        secureBootEnabled: true
        vTpmEnabled: true
    storageProfile:
      imageReference:
        offer: debian-13
        publisher: Debian
        sku: 13-gen2
        version: latest
      osDisk:
        caching: ReadWrite
        createOption: FromImage
        deleteOption: Delete
        diskSizeGB: 64
        managedDisk:
          storageAccountType: StandardSSD_LRS
    tags:
      environment: dev
      project: azure-swarm
    vmName: worker-1-<generation>
- type: azure-native:containerregistry:Registry
  name: registry
  apiVersion: 2023-01-01-preview
  parent: registry
  ignoreChanges:
  - zoneRedundancy
  - registryName
  dependsOn:
  - net-group
  inputs:
    adminUserEnabled: false
    anonymousPullEnabled: false
    location: westeurope
    networkRuleBypassOptions: AzureServices
    publicNetworkAccess: Enabled
    registryName: crazureswarmdevregistry12a7fa2ae55f
    resourceGroupName: azure-swarm-dev-net
    sku:
      name: Basic
    tags:
      environment: dev
      project: azure-swarm
    zoneRedundancy: Disabled
- type: azure-native:containerregistry:ScopeMap
  name: registry-pull-scope
  apiVersion: 2024-11-01-preview
  parent: registry
  dependsOn:
  - net-group
  - registry
  inputs:
    actions:
    - repositories/*/content/read
    - repositories/*/metadata/read
    registryName: crazureswarmdevregistry12a7fa2ae55f
    resourceGroupName: azure-swarm-dev-net
    scopeMapName: images-pull-scope
- type: azure-native:containerregistry:ScopeMap
  name: registry-push-scope
  apiVersion: 2024-11-01-preview
  parent: registry
  dependsOn:
  - net-group
  - registry
  inputs:
    actions:
    - repositories/*/content/read
    - repositories/*/metadata/read
    - repositories/*/content/write
    - repositories/*/content/delete
    registryName: crazureswarmdevregistry12a7fa2ae55f
    resourceGroupName: azure-swarm-dev-net
    scopeMapName: images-push-scope
- type: azure-native:containerregistry:Token
  name: registry-pull
  apiVersion: 2024-11-01-preview
  parent: registry
  ignoreChanges:
  - credentials
  dependsOn:
  - net-group
  - registry
  - registry-pull-scope
  inputs:
    registryName: crazureswarmdevregistry12a7fa2ae55f
    resourceGroupName: azure-swarm-dev-net
    scopeMapId: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.ContainerRegistry/registries/crazureswarmdevregistry12a7fa2ae55f/scopeMaps/images-pull-scope
    status: enabled
    tokenName: images-pull
- type: azure-native:containerregistry:Token
  name: registry-push
  apiVersion: 2024-11-01-preview
  parent: registry
  ignoreChanges:
  - credentials
  dependsOn:
  - net-group
  - registry
  - registry-push-scope
  inputs:
    registryName: crazureswarmdevregistry12a7fa2ae55f
    resourceGroupName: azure-swarm-dev-net
    scopeMapId: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.ContainerRegistry/registries/crazureswarmdevregistry12a7fa2ae55f/scopeMaps/images-push-scope
    status: enabled
    tokenName: images-push
- type: azure-native:network:LoadBalancer
  name: edge-lb
  apiVersion: '2024-05-01'
  parent: edge
  dependsOn:
  - edge-ip
  - net-group
  inputs:
    backendAddressPools:
    - name: hosts
    frontendIPConfigurations:
    - name: public
      publicIPAddress:
        id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/publicIPAddresses/edge-ip
    loadBalancerName: edge-lb
    loadBalancingRules:
    - backendAddressPool:
        id: $self/backendAddressPools/hosts
      backendPort: 80
      disableOutboundSnat: true
      enableTcpReset: true
      frontendIPConfiguration:
        id: $self/frontendIPConfigurations/public
      frontendPort: 80
      idleTimeoutInMinutes: 4
      name: tcp-80
      probe:
        id: $self/probes/ready-80
      protocol: Tcp
    location: westeurope
    probes:
    - intervalInSeconds: 5
      name: ready-80
      numberOfProbes: 2
      port: 9180
      probeThreshold: 2
      protocol: Http
      requestPath: /ready/80
    resourceGroupName: azure-swarm-dev-net
    sku:
      name: Standard
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:NatGateway
  name: net-nat
  apiVersion: '2024-05-01'
  parent: net
  dependsOn:
  - net-group
  - net-nat-ip
  inputs:
    idleTimeoutInMinutes: 4
    location: westeurope
    natGatewayName: net-nat
    publicIpAddresses:
    - id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/publicIPAddresses/net-nat-ip
    resourceGroupName: azure-swarm-dev-net
    sku:
      name: Standard
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:NetworkInterface
  name: manager-0-<generation>-nic
  apiVersion: '2024-05-01'
  parent: manager-0
  ignoreChanges:
  - enableAcceleratedNetworking
  - ipConfigurations[0].loadBalancerBackendAddressPools
  dependsOn:
  - net-group
  - net-hosts
  inputs:
    enableAcceleratedNetworking: true
    enableIPForwarding: false
    ipConfigurations:
    - name: primary
      privateIPAllocationMethod: Dynamic
      subnet:
        id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/virtualNetworks/net-vnet/subnets/net-hosts
    location: westeurope
    networkInterfaceName: manager-0-<generation>-nic
    resourceGroupName: azure-swarm-dev-net
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:NetworkInterface
  name: net-jump-<generation>-nic
  apiVersion: '2024-05-01'
  parent: net-jump
  ignoreChanges:
  - enableAcceleratedNetworking
  dependsOn:
  - net-group
  - net-hosts
  - net-jump-<generation>-ip
  inputs:
    enableAcceleratedNetworking: true
    enableIPForwarding: false
    ipConfigurations:
    - name: primary
      privateIPAllocationMethod: Dynamic
      publicIPAddress:
        id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/publicIPAddresses/net-jump-<generation>-ip
      subnet:
        id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/virtualNetworks/net-vnet/subnets/net-hosts
    location: westeurope
    networkInterfaceName: net-jump-<generation>-nic
    resourceGroupName: azure-swarm-dev-net
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:NetworkInterface
  name: worker-0-<generation>-nic
  apiVersion: '2024-05-01'
  parent: worker-0
  ignoreChanges:
  - enableAcceleratedNetworking
  dependsOn:
  - edge-lb
  - net-group
  - net-hosts
  inputs:
    enableAcceleratedNetworking: true
    enableIPForwarding: false
    ipConfigurations:
    - loadBalancerBackendAddressPools:
      - id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/loadBalancers/edge-lb/backendAddressPools/hosts
      name: primary
      privateIPAllocationMethod: Dynamic
      subnet:
        id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/virtualNetworks/net-vnet/subnets/net-hosts
    location: westeurope
    networkInterfaceName: worker-0-<generation>-nic
    resourceGroupName: azure-swarm-dev-net
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:NetworkInterface
  name: worker-1-<generation>-nic
  apiVersion: '2024-05-01'
  parent: worker-1
  ignoreChanges:
  - enableAcceleratedNetworking
  dependsOn:
  - edge-lb
  - net-group
  - net-hosts
  inputs:
    enableAcceleratedNetworking: true
    enableIPForwarding: false
    ipConfigurations:
    - loadBalancerBackendAddressPools:
      - id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/loadBalancers/edge-lb/backendAddressPools/hosts
      name: primary
      privateIPAllocationMethod: Dynamic
      subnet:
        id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/virtualNetworks/net-vnet/subnets/net-hosts
    location: westeurope
    networkInterfaceName: worker-1-<generation>-nic
    resourceGroupName: azure-swarm-dev-net
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:NetworkSecurityGroup
  name: net-nsg
  apiVersion: '2024-05-01'
  parent: net
  dependsOn:
  - net-group
  inputs:
    location: westeurope
    networkSecurityGroupName: net-nsg
    resourceGroupName: azure-swarm-dev-net
    securityRules:
    - access: Allow
      destinationAddressPrefix: '*'
      destinationPortRange: '22'
      direction: Inbound
      name: operator-ssh
      priority: 100
      protocol: Tcp
      sourceAddressPrefix: 203.0.113.0/24
      sourcePortRange: '*'
    - access: Allow
      destinationAddressPrefix: '*'
      destinationPortRange: '22'
      direction: Inbound
      name: inside-ssh
      priority: 110
      protocol: Tcp
      sourceAddressPrefixes:
      - 10.80.0.0/17
      - 10.80.255.192/26
      sourcePortRange: '*'
    - access: Allow
      destinationAddressPrefix: '*'
      destinationPortRanges:
      - '2377'
      - '7946'
      direction: Inbound
      name: swarm-management
      priority: 120
      protocol: Tcp
      sourceAddressPrefix: 10.80.0.0/17
      sourcePortRange: '*'
    - access: Allow
      destinationAddressPrefix: '*'
      destinationPortRanges:
      - '7946'
      - '4789'
      direction: Inbound
      name: swarm-gossip-and-overlay
      priority: 130
      protocol: Udp
      sourceAddressPrefix: 10.80.0.0/17
      sourcePortRange: '*'
    - access: Allow
      destinationAddressPrefix: '*'
      destinationPortRange: '*'
      direction: Inbound
      name: swarm-encrypted-overlay
      priority: 140
      protocol: Esp
      sourceAddressPrefix: 10.80.0.0/17
      sourcePortRange: '*'
    - access: Allow
      destinationAddressPrefix: '*'
      destinationPortRange: '9180'
      direction: Inbound
      name: probe
      priority: 150
      protocol: Tcp
      sourceAddressPrefix: AzureLoadBalancer
      sourcePortRange: '*'
    - access: Allow
      destinationAddressPrefix: '*'
      destinationPortRange: '80'
      direction: Inbound
      name: published
      priority: 160
      protocol: Tcp
      sourceAddressPrefix: Internet
      sourcePortRange: '*'
    - access: Deny
      destinationAddressPrefix: '*'
      destinationPortRange: '*'
      direction: Inbound
      name: closed
      priority: 4000
      protocol: '*'
      sourceAddressPrefix: '*'
      sourcePortRange: '*'
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:PublicIPAddress
  name: edge-ip
  apiVersion: '2024-05-01'
  parent: edge
  ignoreChanges:
  - zones
  dependsOn:
  - net-group
  inputs:
    location: westeurope
    publicIPAllocationMethod: Static
    publicIpAddressName: edge-ip
    resourceGroupName: azure-swarm-dev-net
    sku:
      name: Standard
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:PublicIPAddress
  name: net-jump-<generation>-ip
  apiVersion: '2024-05-01'
  parent: net-jump
  ignoreChanges:
  - zones
  dependsOn:
  - net-group
  inputs:
    location: westeurope
    publicIPAllocationMethod: Static
    publicIpAddressName: net-jump-<generation>-ip
    resourceGroupName: azure-swarm-dev-net
    sku:
      name: Standard
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:PublicIPAddress
  name: net-nat-ip
  apiVersion: '2024-05-01'
  parent: net
  ignoreChanges:
  - zones
  dependsOn:
  - net-group
  inputs:
    location: westeurope
    publicIPAllocationMethod: Static
    publicIpAddressName: net-nat-ip
    resourceGroupName: azure-swarm-dev-net
    sku:
      name: Standard
    tags:
      environment: dev
      project: azure-swarm
- type: azure-native:network:Subnet
  name: net-hosts
  apiVersion: '2024-05-01'
  parent: net
  dependsOn:
  - net-group
  - net-nat
  - net-nsg
  - net-vnet
  inputs:
    addressPrefix: 10.80.0.0/17
    defaultOutboundAccess: false
    natGateway:
      id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/natGateways/net-nat
    networkSecurityGroup:
      id: /subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/azure-swarm-dev-net/providers/Microsoft.Network/networkSecurityGroups/net-nsg
    privateEndpointNetworkPolicies: Disabled
    privateLinkServiceNetworkPolicies: Enabled
    resourceGroupName: azure-swarm-dev-net
    subnetName: net-hosts
    virtualNetworkName: net-vnet
- type: azure-native:network:VirtualNetwork
  name: net-vnet
  apiVersion: '2024-05-01'
  parent: net
  dependsOn:
  - net-group
  inputs:
    addressSpace:
      addressPrefixes:
      - 10.80.0.0/16
    enableDdosProtection: false
    enableVmProtection: false
    location: westeurope
    resourceGroupName: azure-swarm-dev-net
    tags:
      environment: dev
      project: azure-swarm
    virtualNetworkName: net-vnet
- type: azure-native:resources:ResourceGroup
  name: net-group
  apiVersion: '2024-03-01'
  parent: net
  ignoreChanges:
  - resourceGroupName
  - location
  inputs:
    location: westeurope
    resourceGroupName: azure-swarm-dev-net
    tags:
      environment: dev
      project: azure-swarm
