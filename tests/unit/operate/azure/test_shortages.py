"""What `up` suggests for a host that Azure has no capacity for."""

import pytest

from azure_swarm.arm import sizes
from azure_swarm.hints import Hints
from azure_swarm.operate.azure import shortages
from azure_swarm.operate.stack import pulumi_cli
from tests.doubles import azure_cli, fake_pulumi
from tests.unit.arm import test_offers
from tests.unit.stacks import environments

HOST_URN = (
    "urn:pulumi:dev::azure-swarm::azure-swarm:components:ContainerHost$"
    "azure-native:compute:VirtualMachine::"
)
STACK = fake_pulumi.open_stack(fake_pulumi.FakePulumi(), fake_pulumi.AZURE)
AZURE = Hints("prod", "azure")
AGAIN = "then ./azure-swarm up -s prod --cloud azure"


@pytest.fixture(autouse=True)
def programs(tmp_path, monkeypatch):
    """The folder of an `az` that is not logged in."""
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    azure_cli.write_script(tmp_path, "exit 1")
    return tmp_path


@pytest.mark.parametrize(
    "code",
    [
        "SkuNotAvailable",
        "AllocationFailed",
        "ZonalAllocationFailed",
        "OverconstrainedAllocationRequest",
        "OverconstrainedZonalAllocationRequest",
        "QuotaExceeded",
    ],
)
def test_azures_codes_for_missing_capacity_are_known(code):
    errors = [
        pulumi_cli.Error(
            f"{HOST_URN}worker-2-0a1b2c", f'Status=409 Code="{code}" Message="no"'
        )
    ]

    assert shortages.find_shortages(errors) == {"worker-2": code}


def make_quota_error(quota):
    """Return the error of a quota that is used up, as
    https://github.com/Azure/karpenter-provider-azure/issues/192.
    """
    text = (
        "RESPONSE 409: 409 Conflict\nERROR CODE: OperationNotAllowed\n"
        "Operation could not be completed as it results in exceeding approved "
        f"{quota} quota. Additional details - "
        "Deployment Model: Resource Manager, Location: westeurope, Current Limit: 0, "
        "Current Usage: 0, Additional "
        "Required: 2, (Minimum) New Limit Required: 2. "
        "Submit a request for Quota increase at https://aka.ms/x"
    )
    return pulumi_cli.Error(f"{HOST_URN}worker-0-0a1b2c", text)


def test_a_family_without_quota_leads_to_another_family():
    (suggestion,) = shortages.suggest_sizes(
        STACK, [make_quota_error("standardBasv2Family Cores")]
    )

    assert suggestion == (
        "Azure has no quota for worker-0, Standard_B2als_v2 in westeurope "
        "(OperationNotAllowed). Standard_D2as_v5 is at least as large. To use it, run: "
        "./azure-swarm pulumi config set --path hostSizes.worker-0 Standard_D2as_v5 "
        "-s dev --cloud azure, then "
        "./azure-swarm up --cloud azure"
    )


def test_families_without_quota_are_skipped(programs, monkeypatch):
    monkeypatch.setenv("ARM_SUBSCRIPTION_ID", "new")
    test_offers.install_quotas(programs, Dasv7=2)
    error = make_quota_error("standardBasv2Family Cores")

    (suggestion,) = shortages.suggest_sizes(STACK, [error])

    assert "hostSizes.worker-0 Standard_D2as_v7 " in suggestion


def test_no_size_is_suggested_if_the_quota_of_the_region_is_used_up():
    errors = [make_quota_error("Total Regional Cores")] * 2

    (suggestion,) = shortages.suggest_sizes(STACK, errors)

    assert "'Total Regional vCPUs'" in suggestion


@pytest.mark.parametrize(
    ("urn", "message"),
    [
        (
            f"{HOST_URN}worker-2-0a1b2c",
            'Code="OperationNotAllowed" Message="The server is stopped"',
        ),
        (f"{HOST_URN}worker-2-0a1b2c", 'Code="NotSkuNotAvailableAtAll"'),
        (
            "urn:pulumi:prod::azure-swarm::azure-native:network:NetworkInterface::n",
            'Code="SkuNotAvailable"',
        ),
        ("", "SkuNotAvailable"),
    ],
)
def test_other_errors_are_no_missing_capacity(urn, message):
    assert shortages.find_shortages([pulumi_cli.Error(urn, message)]) == {}


@pytest.mark.parametrize(
    ("name", "changes", "suggestion"),
    [
        (
            "worker-2",
            {},
            "Azure has no capacity for worker-2, Standard_D4as_v5 in zone 3 of "
            "westeurope (AllocationFailed). Standard_D4s_v5 is at least as large. To "
            "use it, run: ./azure-swarm pulumi config set --path hostSizes.worker-2 Standard_D4s_v5 "
            f"-s prod --cloud azure, {AGAIN}",
        ),
        (
            "manager-0",
            {"hostSizes": {"manager-0": "Standard_E2as_v5"}},
            "Azure has no capacity for manager-0, "
            "Standard_E2as_v5 in zone 1 of westeurope (AllocationFailed). Set "
            f"hostSizes.manager-0 to another size, or choose another zone or region, {AGAIN}",
        ),
        (
            "net-jump",
            {},
            "Azure has no capacity for net-jump, Standard_B2ats_v2 in westeurope "
            "(AllocationFailed). Standard_D2as_v5 is at least as large. To use it, "
            f"run: ./azure-swarm pulumi config set --path jumpSize Standard_D2as_v5 -s prod --cloud azure, {AGAIN}",
        ),
        (
            "registry",
            {"registryKind": "blob"},
            "Azure has no capacity for registry, Standard_B2als_v2 in westeurope "
            "(AllocationFailed). Standard_D2as_v5 is at least as large. To use it, "
            "run: ./azure-swarm pulumi config set --path registrySize Standard_D2as_v5 -s prod --cloud azure, "
            f"{AGAIN}",
        ),
    ],
    ids=["own size", "last size", "jump host", "registry"],
)
def test_the_size_after_the_failed_one_is_suggested(
    name, changes, suggestion, monkeypatch
):
    settings = environments.load_settings("prod", **changes)
    monkeypatch.setattr(
        "azure_swarm.operate.environments.load_settings", lambda *_: settings
    )
    prod = fake_pulumi.open_stack(
        fake_pulumi.FakePulumi(stack="prod"), fake_pulumi.AZURE
    )
    error = pulumi_cli.Error(f"{HOST_URN}{name}-0a1b2c", 'Code="AllocationFailed"')

    assert list(shortages.suggest_sizes(prod, [error])) == [suggestion]


def test_the_advice_names_the_limit_of_an_availability_set(monkeypatch):
    settings = environments.load_settings("dev", availabilitySets=True)
    monkeypatch.setattr(
        "azure_swarm.operate.environments.load_settings", lambda *_: settings
    )
    error = pulumi_cli.Error(f"{HOST_URN}worker-0-0a1b2c", 'Code="AllocationFailed"')

    _suggestion, limit = shortages.suggest_sizes(STACK, [error])

    assert "az vm availability-set list-sizes" in limit


def test_no_size_is_suggested_twice():
    suggested = ["Standard_B2als_v2"]
    while size := sizes.find_alternative(suggested[-1]):
        suggested.append(size)

    assert suggested[1:] == [
        "Standard_D2as_v5",
        "Standard_D2s_v5",
        "Standard_D2ads_v5",
        "Standard_D2as_v6",
        "Standard_D2as_v7",
        "Standard_D2s_v6",
        "Standard_E2as_v5",
    ]


def test_no_setting_is_suggested_for_a_machine_of_the_users_own():
    urn = "urn:pulumi:dev::shop::azure-native:compute:VirtualMachine::database"
    errors = [pulumi_cli.Error(urn, 'Status=409 Code="SkuNotAvailable"')]

    assert list(shortages.suggest_sizes(STACK, errors)) == []


def test_a_login_without_mfa_is_not_blamed_on_the_region():
    message = (
        'Code="RequestDisallowedByAzure" You tried to create, update or delete Azure '
        "resources without authenticating through MFA."
    )
    errors = [pulumi_cli.Error("urn", message)]

    assert "'az logout && az login'" in shortages.suggest_login(AZURE, errors)
    assert shortages.suggest_region(AZURE, errors) == ""
    assert shortages.suggest_login(AZURE, [pulumi_cli.Error("urn", "Other.")]) == ""
