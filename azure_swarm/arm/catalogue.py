"""The azure-native types that components use. One entry holds everything that the tools know about a type.

azure-native flattens Azure's API: most of its inputs are in `properties` there, and so are most fields of the parts of
a network resource. Tests compare the API versions with the SDK's, and the bodies with Microsoft's own models.
"""

import dataclasses
import re
from collections.abc import Callable, Mapping
from typing import Any

MACHINE = "azure-native:compute:VirtualMachine"
SUBSCRIPTION = "00000000-0000-0000-0000-000000000000"
_Inputs = Mapping[str, Any]
# Each billed item with its monthly price, which is None if docs/prices.yaml has none.
_Charges = list[tuple[str, float | None]]
_HOURS_A_DAY = 24
_DISKS = {"Premium": "Premium SSD", "StandardSSD": "Standard SSD"}
# Of a disk that is kept in three zones, compared with one.
_ZONE_REDUNDANCY = 1.5
_ID = re.compile(
    r"/subscriptions/[^/]+/resourceGroups/[^/]+(?:/providers/(?P<provider>[^/]+)/(?P<path>.+))?"
)


class UncoveredTypeError(Exception):
    """The catalogue has no entry for a type."""

    def __init__(self, token: str) -> None:
        super().__init__(
            f"The type must be one of {', '.join(sorted(TYPES))}; got '{token}'."
        )


@dataclasses.dataclass(frozen=True, kw_only=True)
class ResourceType:
    """A resource type of azure-native, and how Azure's API, templates, roles and bills represent it."""

    path: str
    """The end of a resource id, with an input in place of each name; empty for a resource group."""
    api_version: str
    """The version that azure-native sends."""
    scope: str = ""
    """For an extension: the input with the id of the resource that it extends. An extension has no resource group."""
    beside: frozenset[str] = frozenset({"location", "tags"})
    """The inputs that are beside `properties` in the body. A type without `tags` here gets no tags."""
    parts: frozenset[str] = frozenset()
    """The paths of the lists whose items have their own `properties`."""
    renamed: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """Azure's names, by path, where azure-native uses others."""
    back_references: frozenset[str] = frozenset()
    """The paths of the inputs that Azure itself fills: with the resources that refer to this one, or with versions."""
    public: frozenset[str] = frozenset()
    """The paths that snapshots show although the whole input around them is secret."""
    verbs: tuple[str, ...] = ("read", "write", "delete")
    """What the operator's role may do with the resource."""
    actions: tuple[str, ...] = ()
    """Further actions in the operator's role, without the name of the provider."""
    price: Callable[[_Inputs, Mapping[str, Any]], _Charges] = lambda inputs, prices: []
    """Return the monthly charges, from the inputs and docs/prices.yaml."""
    global_prefix: str = ""
    """Set if the name must be unique in all of Azure: the prefix of the names that templates generate."""
    template_output: tuple[str, str] | None = None
    """What a template returns: the suffix of the output's name, and the path of the property."""
    mock_outputs: Callable[[str, _Inputs], dict[str, Any]] = lambda name, inputs: {}
    """Return the mocked outputs that Azure computes, from the logical name and the inputs."""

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


def _price_hourly(item: str) -> Callable[[_Inputs, Mapping[str, Any]], _Charges]:
    def price(inputs: _Inputs, prices: Mapping[str, Any]) -> _Charges:
        hour = prices["perHour"].get(item)
        return [(item, None if hour is None else hour * prices["hoursPerMonth"])]

    return price


def _price_disk(disk_type: str, gib: int, prices: Mapping[str, Any]) -> _Charges:
    media, _, redundancy = disk_type.partition("_")
    kind = _DISKS[media]
    # Azure bills a disk as the next larger size.
    billed_gib = min(
        (size for size in prices["perMonth"][kind] if size >= gib), default=gib
    )
    month = prices["perMonth"][kind].get(billed_gib)
    if redundancy == "ZRS":
        return [
            (
                f"{kind} of {billed_gib} GiB in three zones",
                month and month * _ZONE_REDUNDANCY,
            )
        ]
    return [(f"{kind} of {billed_gib} GiB", month)]


def _price_machine(inputs: _Inputs, prices: Mapping[str, Any]) -> _Charges:
    disk = inputs["storageProfile"]["osDisk"]
    machine = _price_hourly(inputs["hardwareProfile"]["vmSize"])(inputs, prices)
    return [
        *machine,
        *_price_disk(
            disk["managedDisk"]["storageAccountType"], disk["diskSizeGB"], prices
        ),
    ]


def _price_workspace(inputs: _Inputs, prices: Mapping[str, Any]) -> _Charges:
    """Return the most that the workspace can cost: it drops what exceeds the daily cap."""
    cap = inputs["workspaceCapping"]["dailyQuotaGb"]
    days = prices["hoursPerMonth"] / _HOURS_A_DAY
    return [
        (
            f"Log Analytics of {cap} GB a day, its cap",
            cap * days * prices["perGigabyte"]["Log Analytics"],
        )
    ]


def _expand_identity(identity: _Inputs) -> dict[str, Any]:
    """Return a machine's identity as Azure answers it: the program lists ids, the answer has a value for each."""
    return {
        **identity,
        "userAssignedIdentities": {
            id_: {} for id_ in identity["userAssignedIdentities"]
        },
    }


_NETWORK = "2024-05-01"
_COMPUTE = "2024-11-01"
_GROUPS = "2024-03-01"
_VAULTS = "2024-11-01"
_DISK_VERSION = "2024-03-02"
_REGISTRY_TOKENS = "2024-11-01-preview"
TYPES: Mapping[str, ResourceType] = {
    "azure-native:resources:ResourceGroup": ResourceType(
        path="",
        api_version=_GROUPS,
        verbs=(),
        actions=(
            "subscriptions/read",
            "subscriptions/operationresults/read",
            *(
                f"subscriptions/resourceGroups/{verb}"
                for verb in ("read", "write", "delete", "resources/read")
            ),
            # Deploying a template.
            *(
                f"deployments/{verb}"
                for verb in (
                    "read",
                    "write",
                    "cancel/action",
                    "validate/action",
                    "whatIf/action",
                )
            ),
            "deployments/operations/read",
            "deployments/operationStatuses/read",
        ),
    ),
    # Only `ArmTemplate` uses it, and the program does not; docs/azure-reference.md lists the additional rights.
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
        actions=("networkSecurityGroups/join/action",),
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
            *(f"snapshots/{verb}" for verb in ("read", "write", "delete")),
            # Azure asks for this right on the source of a copy, be that a disk or a snapshot.
            "disks/beginGetAccess/action",
        ),
        price=lambda inputs, prices: _price_disk(
            inputs["sku"]["name"], inputs["diskSizeGB"], prices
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
            # `make wake` and `make sleep`.
            "virtualMachines/start/action",
            "virtualMachines/deallocate/action",
            *(f"disks/{verb}" for verb in ("read", "write", "delete")),
            *(
                f"{image}/read"
                for image in ("images", "galleries/images", "galleries/images/versions")
            ),
            "locations/operations/read",
            "locations/usages/read",
            "skus/read",
        ),
        price=_price_machine,
        mock_outputs=lambda name, inputs: (
            {"identity": _expand_identity(inputs["identity"])}
            if "identity" in inputs
            else {}
        ),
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
        path="Microsoft.Storage/storageAccounts/{accountName}/blobServices/default/containers/{containerName}",
        api_version="2024-01-01",
        beside=frozenset(),
        # Roles leave out `default`, the name of the only blob service.
        verbs=(),
        actions=tuple(
            f"storageAccounts/blobServices/containers/{verb}"
            for verb in ("read", "write", "delete")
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
    # Not in the operator's role, which assigns none: who uses a registry of blobs needs this right besides.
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
        actions=("locations/operationStatuses/read", "workspaces/sharedKeys/action"),
        price=_price_workspace,
    ),
    "azure-native:monitor:DiagnosticSetting": ResourceType(
        path="Microsoft.Insights/diagnosticSettings/{name}",
        api_version="2021-05-01-preview",
        scope="resourceUri",
        beside=frozenset(),
    ),
}


def find_type(token: str) -> ResourceType:
    """Return the entry of a type. Raises `UncoveredTypeError`."""
    if token not in TYPES:
        raise UncoveredTypeError(token)
    return TYPES[token]


def make_id(
    token: str, inputs: _Inputs, subscription: str = SUBSCRIPTION
) -> str | None:
    """Return the id that a resource has on Azure, or None if its type or its names are unknown."""
    type_ = TYPES.get(token)
    names = [type_.scope or "resourceGroupName", *type_.name_inputs] if type_ else []
    if type_ is None or not all(isinstance(inputs.get(name), str) for name in names):
        return None
    parent = (
        inputs[names[0]]
        if type_.scope
        else make_group_id(inputs["resourceGroupName"], subscription)
    )
    return (
        f"{parent}/providers/{type_.path.format_map(dict(inputs))}"
        if type_.path
        else parent
    )


def make_group_id(name: str, subscription: str = SUBSCRIPTION) -> str:
    """Return the id of a resource group."""
    return f"/subscriptions/{subscription}/resourceGroups/{name}"


def parse_id(text: str) -> tuple[str, list[str]] | None:
    """Return the type and the names in an id, or None if the text is not the id of a resource in a group."""
    match = _ID.fullmatch(text)
    if match is None or match["provider"] is None or "/providers/" in match["path"]:
        return None
    words = match["path"].split("/")
    return "/".join([match["provider"], *words[::2]]), words[1::2]


def make_role() -> dict[str, Any]:
    """Return the custom role that an operator needs in the subscription."""
    actions = {
        f"{type_.arm_type}/{verb}" for type_ in TYPES.values() for verb in type_.verbs
    }
    actions |= {
        f"{type_.arm_type.partition('/')[0]}/{action}"
        for type_ in TYPES.values()
        for action in type_.actions
    }
    return {
        "Name": "azure-swarm operator",
        "IsCustom": True,
        "Description": "What `pulumi up` of azure-swarm, and a deployment of its templates, do in a subscription, and "
        "no more: it assigns no roles.",
        "Actions": sorted(actions),
        "NotActions": [],
        "DataActions": [],
        "NotDataActions": [],
        "AssignableScopes": [f"/subscriptions/{SUBSCRIPTION}"],
    }
