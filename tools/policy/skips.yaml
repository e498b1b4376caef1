# The important rules (tests/unit/policy/thirty-rules.yaml) that no rule here covers, each with the reason. An entry without
# `types` is skipped, or covered by something else that the reason names. An entry with `types` is out of scope: a test
# fails if a component ever uses such a type.
#
# `reported` says which resources checkov reports for it, in which templates of tests/azure/test_checkov.py. That test fails
# on a finding that is not listed here, and on an entry that checkov no longer reports.
- ids: [CKV_AZURE_160]
  reason: >-
    Port 80 is open because an application publishes it; whether it redirects to HTTPS is up to the application.
- ids: [CKV2_AZURE_39]
  reason: >-
    The jump host has a public address, and boot diagnostics, which a serial console needs. A console asks for a password,
    and no account has one. With access bastion or private, no machine has a public address.
- ids: [CKV_AZURE_251]
  reason: >-
    A machine creates its disk, and cannot set the disk's network access. Whoever may export a disk may also run commands
    on the machine.
- ids: [CKV_AZURE_2, CKV_AZURE_93]
  reported: {Microsoft.Compute/disks: [test, prod, everything]}
  reason: >-
    Azure encrypts every managed disk with a key of its own. The first check wants encryption by an extension, which the
    rule no-extensions refuses. The second wants a key of the operator's, which would have to outlive the data.
- ids: [CKV_AZURE_50]
  reported: {Microsoft.Compute/virtualMachines: [test, prod, everything]}
  reason: >-
    No extension is declared, and the rule no-extensions refuses any. The check wants allowExtensionOperations off. That would
    also disable Azure's Run Command, the only way into the jump host, and into a host without SSH.
- ids: [guest attestation]
  reason: >-
    It is an extension that reports to a service of Azure. The rule no-extensions refuses it, since an extension runs as
    root on a running host. The rule trusted-launch covers secure boot and the virtual TPM.
- ids: [CKV_AZURE_95]
  types: ["azure-native:compute:VirtualMachineScaleSet"]
  reason: There is no scale set, since hosts are replaced one by one.
- ids: [CKV_AZURE_177]
  reason: No host runs Windows.
- ids: [MCSB PV-6]
  reason: >-
    A newer hostImage replaces the hosts, and unattendedUpgrades updates them in between. Azure's periodic assessment is a
    service of the subscription, and its patches would change a host without changing its generation.
- ids: [CKV2_AZURE_12]
  reason: >-
    A host is replaced, not restored. `azure-swarm backup` takes snapshots of the disk with the volumes (docs/adr/volumes.md).
- ids: [CKV_AZURE_35, CKV_AZURE_36, CKV_AZURE_59, CKV2_AZURE_33]
  reason: >-
    The storage account of a registry answers on the internet, but only to the identity of the registry's host. A rule for the
    subnet needs a service endpoint there, which the owner of an existing subnet may not want.
- ids: [CKV2_AZURE_41, CKV_AZURE_244]
  reason: The storage account accepts no keys, so nobody can sign links with them, and it has no local users.
- ids: [CKV2_AZURE_38]
  reason: The registry deletes only blobs that no image uses, and keeping these would cost money.
- ids: [CKV2_AZURE_32]
  reason: >-
    People read the vault from operatorNetworks, and the rule vaults-are-closed keeps others out. A private endpoint is only
    reachable from inside the network, and needs a DNS zone that the whole subscription shares.
- ids: [CKV_AZURE_40]
  types: ["azure-native:keyvault:Key"]
  reason: The key vault holds secrets and no keys.
- ids: [CKV_AZURE_139]
  reported: {Microsoft.ContainerRegistry/registries: [test, prod, everything]}
  reason: >-
    It wants no public access at all, but images are pushed from the operator's machine. The rule closed-registries lets only
    named networks into a Premium registry, as in prod (docs/adr/registry.md). Other tiers have no network rules.
- ids: [CKV_AZURE_233]
  reported: {Microsoft.ContainerRegistry/registries: [test]}
  reason: >-
    A registry is zone redundant where it can be, which is Premium with zones, as in prod; dev and test use cheaper ones.
- ids: [CKV_AZURE_166]
  reported: {Microsoft.ContainerRegistry/registries: [test, prod, everything]}
  reason: A registry in quarantine holds back every image until a scanner releases it, and there is no scanner.
- ids: [CKV_AZURE_237]
  reason: >-
    Dedicated data endpoints are for firewalls that restrict hosts to them; hosts here may pull images from anywhere.
- ids: [CKV_AZURE_167]
  reason: >-
    Retention deletes untagged manifests. Services run by digest, and could not start again once their tag has moved.
- ids: [CKV_AZURE_164]
  reason: Docker and Azure have retired content trust.
- ids: [CKV_AZURE_73, CKV2_AZURE_24, CKV2_AZURE_36]
  types: ["azure-native:automation:"]
  reason: There is no Automation account.
- ids: [CKV_AZURE_4, CKV_AZURE_5, CKV_AZURE_6, CKV_AZURE_7, CKV_AZURE_141, CKV_AZURE_171, CKV_AZURE_115, CKV_AZURE_143,
        CKV_AZURE_170, CKV_AZURE_232, CKV2_AZURE_29]
  types: ["azure-native:containerservice:"]
  reason: There is no Kubernetes cluster.
- ids: [CIS Azure 6.1.1, MCSB LT-3]
  reason: >-
    With logRetentionDays, as in prod, these send their logs to a workspace: registry, key vault, security group, load
    balancer, its address, and Azure Bastion (see tests/unit/stacks/test_extras.py). The subscription owns the activity
    log.
- ids: [CIS Azure 7.8]
  reason: >-
    Flow logs belong to a Network Watcher, which Azure creates once per region for the whole subscription, and need
    a storage account. The owner of the subscription turns them on.
- ids: [CIS Azure 6.2]
  reason: >-
    With lock, as in prod, the registry, the key vault and the host with the data are locked. A lock on everything would
    block the replacement of hosts (docs/adr/defaults.md).
