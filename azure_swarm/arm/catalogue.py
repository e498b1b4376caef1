"""The azure-native types that components use.

One entry holds everything that the tools know about a type.

azure-native flattens Azure's API: most of its inputs are in `properties` there, and so
are most fields of the parts of a network resource. Tests compare the API versions with
the SDK's, and the bodies with Microsoft's own models.
"""

import dataclasses
import re
from collections.abc import Callable, Mapping
from typing import Any

MACHINE = "azure-native:compute:VirtualMachine"
ACTION_GROUP = "azure-native:monitor:ActionGroup"
OUTAGE_ALERTS = "azure-swarm:components:OutageAlerts"
RECORD = "azure-native:dns:RecordSet"
RECORD_MARK = "swarm"
"""The key in a record's metadata that says which environment has created it."""
ROLE_NAME = "azure-swarm operator"
"""The start of the operator role's name."""
SUBSCRIPTION = "00000000-0000-0000-0000-000000000000"
_Inputs = Mapping[str, Any]
# The content of docs/prices.yaml.
_Prices = Mapping[str, Any]
# Each billed item with its monthly price, which is None if docs/prices.yaml has none.
_Charges = list[tuple[str, float | None]]
_HOURS_A_DAY = 24
_SECONDS_AN_HOUR = 3600
_DISKS = {"Premium": "Premium SSD", "StandardSSD": "Standard SSD"}
# How much more a disk costs in three zones than in one.
_ZONE_REDUNDANCY = 1.5
_ID = re.compile(
    r"/subscriptions/[^/]+/resourceGroups/[^/]+"
    r"(?:/providers/(?P<provider>[^/]+)/(?P<path>.+))?"
)


class UncoveredTypeError(Exception):
    """The catalogue has no entry for a type."""

    def __init__(self, token: str) -> None:
        covered = ", ".join(sorted(TYPES))
        super().__init__(f"The type must be one of {covered}; got '{token}'.")


@dataclasses.dataclass(frozen=True, kw_only=True)
class ResourceType:
    """A type of azure-native, as Azure's API, templates, roles and bills know it."""

    path: str
    """The end of a resource id, with an input in place of each name.

    Empty for a resource group.
    """
    api_version: str
    """The version that we have azure-native send. `retirements` says when one ends."""
    scope: str = ""
    """For an extension: the input with the id of the resource that it extends.

    An extension has no resource group.
    """
    beside: frozenset[str] = frozenset({"location", "tags"})
    """The inputs that are beside `properties` in the body.

    A type without `tags` here gets no tags.
    """
    parts: frozenset[str] = frozenset()
    """The paths of the lists whose items have their own `properties`."""
    renamed: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """Azure's names, by path, where azure-native uses others."""
    back_references: frozenset[str] = frozenset()
    """The paths of the inputs that Azure itself fills.

    They hold the resources that refer to this one, or versions.
    """
    public: frozenset[str] = frozenset()
    """The paths that snapshots show although the whole input around them is secret."""
    verbs: tuple[str, ...] = ("read", "write", "delete")
    """What the operator's role may do with the resource."""
    actions: tuple[str, ...] = ()
    """Further actions in the operator's role, without the name of the provider."""
    price: Callable[[_Inputs, _Prices], _Charges] = lambda inputs, prices: []
    """Return the monthly charges, from the inputs and docs/prices.yaml."""
    global_prefix: str = ""
    """The prefix of the names that templates generate.

    Only a type whose names must be unique in all of Azure has one.
    """
    template_output: tuple[str, str] | None = None
    """What a template returns: the suffix of the output's name, and the property's path."""
    mock_outputs: Callable[[str, _Inputs], dict[str, Any]] = lambda name, inputs: {}
    """Return mocks of the outputs that Azure computes, from logical name and inputs."""

    @property
    def name_inputs(self) -> list[str]:
        """The inputs that hold the names, the resource's own last."""
        return re.findall(r"{(\w+)}", self.path) or ["resourceGroupName"]

    @property
    def arm_type(self) -> str:
        """The type as templates write it: Microsoft.Network/virtualNetworks/subnets."""
        return re.sub(r"/{\w+}", "", self.path) or "Microsoft.Resources/resourceGroups"

    @property
    def takes_tags(self) -> bool:
        """True if the resource gets the environment's tags."""
        return "tags" in self.beside


def _price_hourly(item: str) -> Callable[[_Inputs, _Prices], _Charges]:
    def price(inputs: _Inputs, prices: _Prices) -> _Charges:
        hour = prices["perHour"].get(item)
        month = None if hour is None else hour * prices["hoursPerMonth"]
        return [(item, month)]

    return price


def _price_disk(disk_type: str, gib: int, prices: _Prices) -> _Charges:
    media, _, redundancy = disk_type.partition("_")
    kind = _DISKS[media]
    by_size = prices["perMonth"][kind]

    # Azure bills a disk as the next larger size.
    large_enough = [size for size in by_size if size >= gib]
    billed_gib = min(large_enough, default=gib)
    item = f"{kind} of {billed_gib} GiB"
    month = by_size.get(billed_gib)
    if redundancy == "ZRS":
        item += " in three zones"
        if month:
            month *= _ZONE_REDUNDANCY
    return [(item, month)]


def _price_machine(inputs: _Inputs, prices: _Prices) -> _Charges:
    disk = inputs["storageProfile"]["osDisk"]
    price_size = _price_hourly(inputs["hardwareProfile"]["vmSize"])
    charges = price_size(inputs, prices)
    disk_type = disk["managedDisk"]["storageAccountType"]
    return charges + _price_disk(disk_type, disk["diskSizeGB"], prices)


def _price_workspace(inputs: _Inputs, prices: _Prices) -> _Charges:
    """Return the most that a workspace can cost: it drops what exceeds the daily cap."""
    cap = inputs["workspaceCapping"]["dailyQuotaGb"]
    days = prices["hoursPerMonth"] / _HOURS_A_DAY
    month = cap * days * prices["perGigabyte"]["Log Analytics"]
    return [(f"Log Analytics of {cap} GB a day, its cap", month)]


def _price_metric_alert(inputs: _Inputs, prices: _Prices) -> _Charges:
    """Return a charge for each time series: one, or one for each value of a dimension."""
    count = 1
    for criterion in inputs["criteria"].get("allOf", ()):
        for dimension in criterion.get("dimensions", ()):
            count *= len(dimension["values"])
    return [("metric alert", prices["perMonth"].get("metric alert"))] * count


def _price_web_test(inputs: _Inputs, prices: _Prices) -> _Charges:
    runs_an_hour = len(inputs["locations"]) * _SECONDS_AN_HOUR / inputs["frequency"]
    run = prices["perRun"].get("availability test")
    month = None if run is None else run * runs_an_hour * prices["hoursPerMonth"]
    return [("availability test", month)]


def _mock_machine(name: str, inputs: _Inputs) -> dict[str, Any]:
    """Return a machine's identity in the form of Azure's answer.

    The program lists ids; the answer has a value for each.
    """
    if "identity" not in inputs:
        return {}
    identity = dict(inputs["identity"])
    ids = identity["userAssignedIdentities"]
    identity["userAssignedIdentities"] = {id_: {} for id_ in ids}
    return {"identity": identity}


def _mock_frontends(name: str, inputs: _Inputs) -> dict[str, Any]:
    frontends = [
        {"privateIPAddress": f"address-of-{name}", **one} if "subnet" in one else one
        for one in inputs.get("frontendIPConfigurations", ())
    ]
    return {"frontendIPConfigurations": frontends}


_NETWORK = "2024-05-01"
_COMPUTE = "2024-11-01"
_GROUPS = "2024-03-01"
_VAULTS = "2026-02-01"
_DISK_VERSION = "2024-03-02"
_REGISTRY_TOKENS = "2024-11-01-preview"
TYPES: Mapping[str, ResourceType] = {
    "azure-native:resources:ResourceGroup": ResourceType(
        path="",
        api_version=_GROUPS,
        verbs=(),
        actions=(
            "subscriptions/read",
            # `doctor` checks the region and the registration of providers.
            "subscriptions/locations/read",
            "subscriptions/providers/read",
            "subscriptions/operationresults/read",
            "subscriptions/resourceGroups/read",
            "subscriptions/resourceGroups/write",
            "subscriptions/resourceGroups/delete",
            "subscriptions/resourceGroups/resources/read",
            # Deploying a template.
            "deployments/read",
            "deployments/write",
            "deployments/cancel/action",
            "deployments/validate/action",
            "deployments/whatIf/action",
            "deployments/operations/read",
            "deployments/operationStatuses/read",
        ),
    ),
    # Only `ArmTemplate` uses this type, and the program does not use that component.
    # docs/azure-reference.md lists the additional rights.
    "azure-native:resources:DeploymentStackAtResourceGroup": ResourceType(
        path="Microsoft.Resources/deploymentStacks/{deploymentStackName}",
        api_version=_GROUPS,
        verbs=(),
    ),
    "azure-native:network:VirtualNetwork": ResourceType(
        path="Microsoft.Network/virtualNetworks/{virtualNetworkName}",
        api_version=_NETWORK,
        actions=(
            "locations/operations/read",
            "locations/operationResults/read",
            "locations/usages/read",
        ),
    ),
    "azure-native:network:Subnet": ResourceType(
        path="Microsoft.Network/virtualNetworks/{virtualNetworkName}/subnets/{subnetName}",
        api_version=_NETWORK,
        beside=frozenset(),
        actions=("virtualNetworks/subnets/join/action",),
    ),
    "azure-native:network:NetworkSecurityGroup": ResourceType(
        path="Microsoft.Network/networkSecurityGroups/{networkSecurityGroupName}",
        api_version=_NETWORK,
        parts=frozenset({"securityRules"}),
        back_references=frozenset(
            {"securityRules.etag", "securityRules.provisioningState"}
        ),
        actions=(
            "networkSecurityGroups/join/action",
            "networkSecurityGroups/securityRules/delete",
            "networkSecurityGroups/securityRules/write",
        ),
    ),
    "azure-native:network:PublicIPAddress": ResourceType(
        path="Microsoft.Network/publicIPAddresses/{publicIpAddressName}",
        api_version=_NETWORK,
        beside=frozenset({"location", "tags", "sku", "zones"}),
        back_references=frozenset({"natGateway"}),
        actions=("publicIPAddresses/join/action",),
        price=_price_hourly("public address"),
        template_output=("Address", "ipAddress"),
        mock_outputs=lambda name, inputs: {"ipAddress": f"address-of-{name}"},
    ),
    "azure-native:network:NatGateway": ResourceType(
        path="Microsoft.Network/natGateways/{natGatewayName}",
        api_version=_NETWORK,
        beside=frozenset({"location", "tags", "sku", "zones"}),
        actions=("natGateways/join/action",),
        price=_price_hourly("NAT gateway"),
    ),
    "azure-native:network:LoadBalancer": ResourceType(
        path="Microsoft.Network/loadBalancers/{loadBalancerName}",
        api_version=_NETWORK,
        beside=frozenset({"location", "tags", "sku"}),
        parts=frozenset(
            {
                "frontendIPConfigurations",
                "backendAddressPools",
                "probes",
                "loadBalancingRules",
            }
        ),
        back_references=frozenset({"backendAddressPools.loadBalancerBackendAddresses"}),
        actions=("loadBalancers/backendAddressPools/join/action",),
        price=_price_hourly("load balancer"),
        mock_outputs=_mock_frontends,
    ),
    "azure-native:network:BastionHost": ResourceType(
        path="Microsoft.Network/bastionHosts/{bastionHostName}",
        api_version=_NETWORK,
        beside=frozenset({"location", "tags", "sku", "zones"}),
        parts=frozenset({"ipConfigurations"}),
        price=_price_hourly("Azure Bastion, Standard"),
    ),
    "azure-native:network:NetworkInterface": ResourceType(
        path="Microsoft.Network/networkInterfaces/{networkInterfaceName}",
        api_version=_NETWORK,
        parts=frozenset({"ipConfigurations"}),
        actions=("networkInterfaces/join/action",),
        template_output=("Address", "ipConfigurations[0].properties.privateIPAddress"),
        mock_outputs=lambda name, inputs: {
            "ipConfigurations": [
                {
                    **inputs["ipConfigurations"][0],
                    "privateIPAddress": f"address-of-{name}",
                }
            ]
        },
    ),
    RECORD: ResourceType(
        path="Microsoft.Network/dnsZones/{zoneName}/{recordType}/{relativeRecordSetName}",
        api_version="2023-07-01-preview",
        beside=frozenset(),
        renamed={"ttl": "TTL", "aRecords": "ARecords"},
        # Each type of record has its own rights. The role has none on the zone itself.
        verbs=(),
        actions=("dnsZones/A/read", "dnsZones/A/write", "dnsZones/A/delete"),
    ),
    "azure-native:compute:AvailabilitySet": ResourceType(
        path="Microsoft.Compute/availabilitySets/{availabilitySetName}",
        api_version=_COMPUTE,
        beside=frozenset({"location", "tags", "sku"}),
        back_references=frozenset({"virtualMachines"}),
    ),
    "azure-native:compute:Disk": ResourceType(
        path="Microsoft.Compute/disks/{diskName}",
        api_version=_DISK_VERSION,
        beside=frozenset({"location", "tags", "sku", "zones"}),
        actions=(
            "locations/diskOperations/read",
            "snapshots/read",
            "snapshots/write",
            "snapshots/delete",
            # Azure asks for this right on the disk or snapshot that is copied.
            "disks/beginGetAccess/action",
        ),
        price=lambda inputs, prices: _price_disk(
            inputs["sku"]["name"],
            inputs["diskSizeGB"],
            prices,
        ),
    ),
    MACHINE: ResourceType(
        path="Microsoft.Compute/virtualMachines/{vmName}",
        api_version=_COMPUTE,
        beside=frozenset({"location", "tags", "zones", "identity", "plan"}),
        parts=frozenset({"networkProfile.networkInterfaces"}),
        back_references=frozenset({"storageProfile.dataDisks"}),
        public=frozenset(
            {
                "osProfile.computerName",
                "osProfile.adminUsername",
                "osProfile.linuxConfiguration",
            }
        ),
        actions=(
            "virtualMachines/instanceView/read",
            "virtualMachines/retrieveBootDiagnosticsData/action",
            # `wake` and `sleep`.
            "virtualMachines/start/action",
            "virtualMachines/deallocate/action",
            # `recover` restarts an unreachable host.
            "virtualMachines/restart/action",
            "disks/read",
            "disks/write",
            "disks/delete",
            "images/read",
            "galleries/images/read",
            "galleries/images/versions/read",
            "locations/operations/read",
            "locations/usages/read",
            "skus/read",
        ),
        price=_price_machine,
        mock_outputs=_mock_machine,
    ),
    "azure-native:containerregistry:Registry": ResourceType(
        path="Microsoft.ContainerRegistry/registries/{registryName}",
        api_version="2023-01-01-preview",
        beside=frozenset({"location", "tags", "sku", "identity"}),
        renamed={"networkRuleSet.ipRules.iPAddressOrRange": "value"},
        actions=(
            "locations/operationResults/read",
            "registries/generateCredentials/action",
            "registries/operationStatuses/read",
        ),
        price=lambda inputs, prices: [
            (
                f"{inputs['sku']['name']} container registry",
                prices["perMonth"][inputs["sku"]["name"]],
            )
        ],
        global_prefix="cr",
        template_output=("Server", "loginServer"),
        mock_outputs=lambda name, inputs: {
            "loginServer": f"{inputs['registryName']}.azurecr.io"
        },
    ),
    "azure-native:containerregistry:ScopeMap": ResourceType(
        path="Microsoft.ContainerRegistry/registries/{registryName}/scopeMaps/{scopeMapName}",
        api_version=_REGISTRY_TOKENS,
        beside=frozenset(),
        actions=("registries/scopeMaps/operationStatuses/read",),
    ),
    "azure-native:containerregistry:Token": ResourceType(
        path="Microsoft.ContainerRegistry/registries/{registryName}/tokens/{tokenName}",
        api_version=_REGISTRY_TOKENS,
        beside=frozenset(),
        actions=("registries/tokens/operationStatuses/read",),
    ),
    "azure-native:storage:StorageAccount": ResourceType(
        path="Microsoft.Storage/storageAccounts/{accountName}",
        api_version="2024-01-01",
        beside=frozenset({"location", "tags", "sku", "kind", "identity"}),
        renamed={"enableHttpsTrafficOnly": "supportsHttpsTrafficOnly"},
        global_prefix="st",
        mock_outputs=lambda name, inputs: {
            "primaryEndpoints": {"blob": f"https://{name}.blob.core.windows.net/"}
        },
    ),
    "azure-native:storage:BlobContainer": ResourceType(
        path=(
            "Microsoft.Storage/storageAccounts/{accountName}"
            "/blobServices/default/containers/{containerName}"
        ),
        api_version="2024-01-01",
        beside=frozenset(),
        # Roles leave out `default`, the name of the only blob service.
        verbs=(),
        actions=(
            "storageAccounts/blobServices/containers/read",
            "storageAccounts/blobServices/containers/write",
            "storageAccounts/blobServices/containers/delete",
        ),
    ),
    "azure-native:managedidentity:UserAssignedIdentity": ResourceType(
        path="Microsoft.ManagedIdentity/userAssignedIdentities/{resourceName}",
        api_version="2023-01-31",
        actions=("userAssignedIdentities/assign/action",),
        mock_outputs=lambda name, inputs: {
            "principalId": f"principal-of-{name}",
            "clientId": f"client-of-{name}",
        },
    ),
    # The operator's role may not assign roles. An operator who uses a registry of blobs
    # needs this right in addition.
    "azure-native:authorization:RoleAssignment": ResourceType(
        path="Microsoft.Authorization/roleAssignments/{roleAssignmentName}",
        api_version="2022-04-01",
        scope="scope",
        beside=frozenset(),
        verbs=(),
    ),
    "azure-native:authorization:ManagementLockByScope": ResourceType(
        path="Microsoft.Authorization/locks/{lockName}",
        api_version="2020-05-01",
        scope="scope",
        beside=frozenset(),
        # `doctor` lists the login's own permissions.
        actions=("permissions/read",),
    ),
    "azure-native:keyvault:Vault": ResourceType(
        path="Microsoft.KeyVault/vaults/{vaultName}",
        api_version=_VAULTS,
        beside=frozenset({"location", "tags", "properties"}),
        actions=("checkNameAvailability/read", "locations/deletedVaults/read"),
        global_prefix="kv",
    ),
    "azure-native:keyvault:Secret": ResourceType(
        path="Microsoft.KeyVault/vaults/{vaultName}/secrets/{secretName}",
        api_version=_VAULTS,
        # It takes 15 tags, fewer than an environment may have, so it gets none.
        beside=frozenset({"properties"}),
        renamed={"properties.attributes.expires": "exp"},
        public=frozenset({"properties.contentType", "properties.attributes"}),
        # Azure's resource manager cannot delete a secret; it goes with its vault.
        verbs=("read", "write"),
    ),
    "azure-native:consumption:Budget": ResourceType(
        path="Microsoft.Consumption/budgets/{budgetName}",
        api_version="2024-08-01",
        scope="scope",
        beside=frozenset(),
        back_references=frozenset({"eTag"}),
    ),
    "azure-native:operationalinsights:Workspace": ResourceType(
        path="Microsoft.OperationalInsights/workspaces/{workspaceName}",
        api_version="2023-09-01",
        actions=(
            "locations/operationStatuses/read",
            "workspaces/sharedKeys/action",
            # An alert runs its query with the rights of whoever has deployed it.
            "workspaces/query/read",
            "workspaces/query/AddonAzureBackupJobs/read",
        ),
        price=_price_workspace,
        mock_outputs=lambda name, inputs: {"createdDate": "2026-01-01T00:00:00Z"},
    ),
    "azure-native:monitor:DiagnosticSetting": ResourceType(
        path="Microsoft.Insights/diagnosticSettings/{name}",
        api_version="2021-05-01-preview",
        scope="resourceUri",
        beside=frozenset(),
    ),
    ACTION_GROUP: ResourceType(
        path="Microsoft.Insights/actionGroups/{actionGroupName}",
        api_version="2024-10-01-preview",
        beside=frozenset({"location", "tags", "identity"}),
        # `check-alerts` sends a test notification, and reads its result.
        actions=("createNotifications/write", "notificationStatus/read"),
    ),
    "azure-native:monitor:MetricAlert": ResourceType(
        path="Microsoft.Insights/metricAlerts/{ruleName}",
        api_version="2018-03-01",
        renamed={"criteria.odataType": "odata.type"},
        price=_price_metric_alert,
    ),
    "azure-native:monitor:ActivityLogAlert": ResourceType(
        path="Microsoft.Insights/activityLogAlerts/{activityLogAlertName}",
        api_version="2020-10-01",
    ),
    "azure-native:applicationinsights:Component": ResourceType(
        path="Microsoft.Insights/components/{resourceName}",
        api_version="2020-02-02",
        beside=frozenset({"location", "tags", "kind"}),
        renamed={
            "applicationType": "Application_Type",
            "flowType": "Flow_Type",
            "ingestionMode": "IngestionMode",
            "requestSource": "Request_Source",
            "workspaceResourceId": "WorkspaceResourceId",
        },
    ),
    "azure-native:applicationinsights:WebTest": ResourceType(
        path="Microsoft.Insights/webtests/{webTestName}",
        api_version="2022-06-15",
        beside=frozenset({"location", "tags", "kind"}),
        renamed={
            "enabled": "Enabled",
            "frequency": "Frequency",
            "locations": "Locations",
            "locations.location": "Id",
            "request": "Request",
            "request.followRedirects": "FollowRedirects",
            "request.httpVerb": "HttpVerb",
            "request.requestUrl": "RequestUrl",
            "retryEnabled": "RetryEnabled",
            "syntheticMonitorId": "SyntheticMonitorId",
            "timeout": "Timeout",
            "validationRules": "ValidationRules",
            "validationRules.expectedHttpStatusCode": "ExpectedHttpStatusCode",
            "validationRules.sSLCertRemainingLifetimeCheck": "SSLCertRemainingLifetimeCheck",
            "validationRules.sSLCheck": "SSLCheck",
            "webTestKind": "Kind",
            "webTestName": "Name",
        },
        price=_price_web_test,
    ),
    "azure-native:monitor:ScheduledQueryRule": ResourceType(
        path="Microsoft.Insights/scheduledQueryRules/{ruleName}",
        api_version="2025-01-01-preview",
        beside=frozenset({"location", "tags", "identity", "kind"}),
        price=lambda inputs, prices: [
            ("log search alert", prices["perMonth"].get("log search alert"))
        ],
    ),
    # Our provider creates the vault and its parts, and deletes none of them.
    "azure-native:dataprotection:BackupVault": ResourceType(
        path="Microsoft.DataProtection/backupVaults/{vaultName}",
        api_version="2025-01-01",
        beside=frozenset({"location", "tags", "identity", "properties"}),
        verbs=("read", "write"),
        actions=(
            "backupVaults/backupPolicies/read",
            "backupVaults/backupPolicies/write",
            "backupVaults/backupInstances/read",
            "backupVaults/backupInstances/write",
            "backupVaults/backupInstances/stopProtection/action",
            "backupVaults/backupInstances/resumeProtection/action",
            "backupVaults/backupInstances/resumeBackups/action",
            "backupVaults/backupInstances/sync/action",
            "backupVaults/backupInstances/operationResults/read",
            "backupVaults/validateForBackup/action",
            "backupVaults/operationResults/read",
            "backupVaults/operationStatus/read",
            "locations/operationResults/read",
            "locations/operationStatus/read",
        ),
    ),
}


def strip_version(token: str) -> str:
    """Return a type without the API version that it may name, in one of two ways.

    azure-native:network/v20240501:Subnet, azure-native_keyvault_v20260201:keyvault:Vault
    """
    return re.sub(r"(/|_[a-z]+_)v\d{8}(preview)?:", ":", token)


def find_type(token: str) -> ResourceType:
    """Return the entry of a type. Raises `UncoveredTypeError`."""
    if token not in TYPES:
        raise UncoveredTypeError(token)
    return TYPES[token]


def make_id(
    token: str,
    inputs: _Inputs,
    subscription: str = SUBSCRIPTION,
) -> str | None:
    """Return a resource's id on Azure, or None if its type or its names are unknown."""
    type_ = TYPES.get(token)
    if type_ is None:
        return None
    parent_input = type_.scope or "resourceGroupName"
    for name in (parent_input, *type_.name_inputs):
        if not isinstance(inputs.get(name), str):
            return None

    parent: str = inputs[parent_input]
    if not type_.scope:
        parent = make_group_id(parent, subscription)
    if not type_.path:
        return parent
    path = type_.path.format_map(dict(inputs))
    return f"{parent}/providers/{path}"


def make_group_id(name: str, subscription: str = SUBSCRIPTION) -> str:
    """Return the id of a resource group."""
    return f"/subscriptions/{subscription}/resourceGroups/{name}"


def parse_id(text: str) -> tuple[str, list[str]] | None:
    """Return the type and the names in an id.

    Return None if the text is not the id of a resource in a group.
    """
    match = _ID.fullmatch(text)
    if match is None:
        return None
    provider, path = match.groups()
    if provider is None or "/providers/" in path:
        return None

    # Types and names alternate in the path.
    words = path.split("/")
    types = words[::2]
    names = words[1::2]
    return "/".join([provider, *types]), names


def make_role_name(subscription: str) -> str:
    """Return the name of a new operator role, which must be unique in the whole tenant."""
    return f"{ROLE_NAME} {subscription.lower()}"


def make_role(subscription: str = SUBSCRIPTION) -> dict[str, Any]:
    """Return the custom role that an operator needs in the subscription."""
    # Azure reportedly checks actionGroups/createNotifications/action for a test alert. That
    # action is not in its list of permissions, so only a wildcard is sure to be accepted.
    actions = {"Microsoft.Insights/actionGroups/*"}
    for type_ in TYPES.values():
        provider, _, _ = type_.arm_type.partition("/")
        for verb in type_.verbs:
            actions.add(f"{type_.arm_type}/{verb}")
        for action in type_.actions:
            actions.add(f"{provider}/{action}")

    return {
        "Name": make_role_name(subscription),
        "IsCustom": True,
        "Description": (
            "What `pulumi up` of azure-swarm, and a deployment of its templates, "
            "do in a subscription, and no more: it assigns no roles."
        ),
        "Actions": sorted(actions),
        "NotActions": [],
        "DataActions": [],
        "NotDataActions": [],
        "AssignableScopes": [f"/subscriptions/{subscription}"],
    }
