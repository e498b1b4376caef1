"""The settings of a stack, and the error message for each invalid one."""

import pulumi
import pytest

from azure_swarm import testing
from azure_swarm.stacks import settings
from tests import settings_page
from tests.unit.stacks import environments

_SIZE = "an Azure size such as 'Standard_B2als_v2'"
_NETWORK = "an IPv4 network such as '10.80.0.0/16'"
_FILE = (
    "name=compose file, such as 'shop=../compose.yaml', with a name of lowercase letters, "
    "digits and '-'"
)
_X64 = "a size with the x64 architecture (no letter p), like the image"
_SUBNET_ID = (
    "/subscriptions/aaaaaaaa-0000-0000-0000-000000000000/resourceGroups/shared/providers/Microsoft.Network/"
    "virtualNetworks/corp/subnets/swarm"
)


def test_the_generated_files_are_current():
    project = (environments.ROOT / "Pulumi.yaml").read_text()
    defaults = (environments.ROOT / "stacks/defaults.json").read_text()
    page = (environments.ROOT / "docs/settings.md").read_text()

    assert project == settings_page.write_project(project), "Run make goldens."
    assert defaults == settings_page.write_defaults(), "Run make goldens."
    assert page == settings_page.write_page(), "Run make goldens."


def test_the_schema_declares_every_setting():
    assert sorted(environments.read_schema()) == settings.list_keys()


@pytest.mark.parametrize("key", settings.list_keys())
def test_every_setting_has_a_type_a_description_and_a_default(key):
    entry = environments.read_schema()[key]

    # Pulumi has no type for a list of numbers and strings, or for a boolean that may be `auto`.
    types = ("string", "integer", "boolean", "array", "object")
    untyped = ("accessLogs", "publicPorts", "unattendedUpgrades")
    assert entry.get("type") in ([None] if key in untyped else types)
    assert entry["description"].endswith(".")
    assert "default" in entry


@pytest.mark.parametrize(
    ("key", "value", "refusal"),
    [
        (
            "location",
            "West Europe",
            "location must be an Azure region such as 'westeurope'; got 'West Europe'.",
        ),
        ("addressSpace", "10.80", f"addressSpace must be {_NETWORK}; got '10.80'."),
        (
            "addressSpace",
            "10.80.0.0/31",
            "addressSpace must be a network from /8 to /29; got '10.80.0.0/31'.",
        ),
        (
            "addressSpace",
            "10.0.0.0/16",
            "addressSpace must be outside 10.0.0.0/16, "
            "where the swarm's overlay networks are; got '10.0.0.0/16'.",
        ),
        (
            "addressSpace",
            "10.80.0.0/29",
            "addressSpace must be large enough for 4 hosts and their replacements in "
            "10.80.0.0/30; got '10.80.0.0/29'.",
        ),
        (
            "swarmAddressPool",
            "10.80.0.0/12",
            "addressSpace must be outside 10.80.0.0/16, "
            "where the swarm's overlay networks are; got '10.80.0.0/16'.",
        ),
        (
            "swarmAddressPool",
            "10.0.0.0/26",
            "swarmSubnetSize must be the size of a subnet in 10.0.0.0/26; got 24.",
        ),
        (
            "swarmSubnetSize",
            30,
            "swarmSubnetSize must be a whole number from 16 to 29; got 30.",
        ),
        (
            "dataPathPort",
            80,
            "dataPathPort must be a port from 1024 to 49151 other than 7946; got 80.",
        ),
        ("operatorNetworks", "x", "operatorNetworks must be a list; got 'x'."),
        (
            "operatorNetworks",
            [],
            "operatorNetworks must be a list with at least one entry; got ().",
        ),
        (
            "operatorNetworks",
            ["net"],
            f"operatorNetworks[0] must be {_NETWORK}; got 'net'.",
        ),
        (
            "operatorNetworks",
            ["0.0.0.0/0"],
            "operatorNetworks[0] must be a network of /8 or smaller, "
            "not the whole internet; got '0.0.0.0/0'.",
        ),
        ("managers", "two", "managers must be a whole number; got 'two'."),
        ("managers", 2.5, "managers must be a whole number; got '2.5'."),
        ("managers", 2, "managers must be 1, 3, 5 or 7; got 2."),
        ("managers", 9, "managers must be 1, 3, 5 or 7; got 9."),
        ("workers", "many", "workers must be a whole number; got 'many'."),
        (
            "workers",
            100_000_000,
            "workers must be a whole number from 0 to 1000; got 100000000.",
        ),
        (
            "maxUnavailable",
            0,
            "maxUnavailable must be a whole number, 1 or more; got 0.",
        ),
        ("maxUnavailable", "all", "maxUnavailable must be a whole number; got 'all'."),
        ("managerSize", "huge", f"managerSize must be {_SIZE}; got 'huge'."),
        ("workerSize", "huge", f"workerSize must be {_SIZE}; got 'huge'."),
        ("jumpSize", "", f"jumpSize must be {_SIZE}; got ''."),
        (
            "hostSizes",
            {"worker-0": "huge"},
            f"hostSizes['worker-0'] must be {_SIZE}; got 'huge'.",
        ),
        (
            "hostSizes",
            {"worker-2": "Standard_D2as_v5"},
            "hostSizes must be a map from hosts to sizes, each host one of manager-0, "
            "worker-0, worker-1; "
            "got 'worker-2'.",
        ),
        ("availabilitySets", "on", "availabilitySets must be true or false; got 'on'."),
        ("faultDomains", 4, "faultDomains must be a whole number from 1 to 3; got 4."),
        (
            "hostDiskGib",
            8,
            "hostDiskGib must be a whole number from 30 to 4095; got 8.",
        ),
        (
            "hostDiskType",
            "Premium",
            "hostDiskType must be one of StandardSSD_LRS, Premium_LRS; got 'Premium'.",
        ),
        ("zones", "1", "zones must be a list; got 1."),
        ("zones", ["4"], "zones[0] must be one of 1, 2, 3; got '4'."),
        ("zones", ["1", 2], "zones[1] must be a string; got 2."),
        (
            "zones",
            ["1", "1"],
            "zones must be a list without duplicates; got ('1', '1').",
        ),
        ("drainedHosts", "worker-1", "drainedHosts must be a list; got 'worker-1'."),
        (
            "drainedHosts",
            ["worker-2"],
            "drainedHosts[0] must be one of manager-0, worker-0, worker-1; got 'worker-2'.",
        ),
        (
            "drainedHosts",
            ["worker-0", "worker-1"],
            "drainedHosts must be a list that omits at least one of worker-0, worker-1, "
            "since they receive traffic; "
            "got ['worker-0', 'worker-1'].",
        ),
        (
            "storageHost",
            "worker-2",
            "storageHost must be one of manager-0, worker-0, worker-1; got 'worker-2'.",
        ),
        (
            "hostImage",
            "debian",
            "hostImage must be debian-13, debian-12, ubuntu-24.04, flatcar, "
            "each with or without ':version', "
            "publisher:offer:sku:version, or the id of an image, "
            "with 'flatcar=' in front if it is a Flatcar image; "
            "got 'debian'.",
        ),
        (
            "registrySku",
            "basic",
            "registrySku must be one of Basic, Standard, Premium; got 'basic'.",
        ),
        (
            "registryName",
            "a-b",
            "registryName must be 5 to 50 letters and digits; got 'a-b'.",
        ),
        (
            "registryAccounts",
            {"registry": "team:pass-word"},
            "registryAccounts must be the server of a registry as in the names of its "
            "images, such as "
            "'registry.example.org:5000' or 'docker.io'; got 'registry'.",
        ),
        (
            "registryAccounts",
            {"registry.example.org": "pass-word"},
            "registryAccounts['registry.example.org'] must be credentials such as "
            "'user:password'; got a hidden value.",
        ),
        (
            "registryAccounts",
            "team:pass-word",
            "registryAccounts must be a map; got a hidden value.",
        ),
        (
            "registryAccounts",
            ["team:pass-word"],
            "registryAccounts must be a map; got a hidden value.",
        ),
        (
            "registryAuthorities",
            {"registry.example.org": "ca.pem"},
            "registryAuthorities['registry.example.org'] must be a certificate that begins with "
            "'-----BEGIN CERTIFICATE-----'; got 'ca.pem'.",
        ),
        ("protect", "maybe", "protect must be true or false; got 'maybe'."),
        ("encryptionAtHost", "on", "encryptionAtHost must be true or false; got 'on'."),
        (
            "dockerVersion",
            "latest",
            "dockerVersion must be a version of Docker's engine such as '28.5.1', "
            "or '' for the distribution's; "
            "got 'latest'.",
        ),
        (
            "unattendedUpgrades",
            "on",
            "unattendedUpgrades must be true or false; got 'on'.",
        ),
        ("tags", "team=a", "tags must be a map; got 'team=a'."),
        (
            "tags",
            "x" * 65_537,
            f"tags must be at most 65536 characters; got '{'x' * 119}....",
        ),
        ("tags", {"team": 5}, "tags['team'] must be a string; got 5."),
        (
            "tags",
            {"a/b": "c"},
            "tags must be tags with names of at most 512 and values of at most 256 "
            "characters, no name with any of "
            "<>%&\\?/; got {'a/b': 'c'}.",
        ),
        (
            "tags",
            {"Team": "a", "team": "b"},
            "tags must be at most 48 tags whose names differ in more than case; "
            "got {'Team': 'a', 'team': 'b'}.",
        ),
        (
            "tags",
            {"Microsoft-owner": "a"},
            "tags must be tags whose names do not begin with azure, "
            "microsoft or windows, which Azure "
            "reserves; got {'Microsoft-owner': 'a'}.",
        ),
        ("lock", "on", "lock must be true or false; got 'on'."),
        (
            "monthlyBudget",
            -1,
            "monthlyBudget must be a whole number from 0 to 10000000; got -1.",
        ),
        (
            "monthlyBudget",
            100,
            "budgetContacts must be at least one e-mail address if monthlyBudget is not 0; got [].",
        ),
        (
            "budgetContacts",
            ["team"],
            "budgetContacts[0] must be an e-mail address such as 'team@example.org'; got 'team'.",
        ),
        (
            "logRetentionDays",
            7,
            "logRetentionDays must be 0 for no logs, or 30 to 730 days; got 7.",
        ),
        (
            "keyVaultName",
            "a--b",
            "keyVaultName must be 3 to 24 letters, digits and single '-', "
            "starting with a letter and not ending with '-'; got 'a--b'.",
        ),
        (
            "secretExpiry",
            "2027-02-30",
            "secretExpiry must be a date such as '2027-11-30'; got '2027-02-30'.",
        ),
        ("access", "vpn", "access must be one of jump, bastion, private; got 'vpn'."),
        (
            "subnetId",
            "hosts",
            "subnetId must be the id of a subnet, "
            "/subscriptions/…/resourceGroups/…/providers/Microsoft.Network/virtualNetworks/…/subnets/…; got 'hosts'.",
        ),
        (
            "composeAllowOutside",
            "on",
            "composeAllowOutside must be true or false; got 'on'.",
        ),
        ("applications", "shop", "applications must be a list; got 'shop'."),
        (
            "applications",
            {"shop": "x"},
            "applications must be a list; got {'shop': 'x'}.",
        ),
        ("applications", ["shop"], f"applications[0] must be {_FILE}; got 'shop'."),
        (
            "applications",
            ["Shop=README.md"],
            f"applications[0] must be {_FILE}; got 'Shop=README.md'.",
        ),
        (
            "applications",
            ["shop=none.yaml"],
            "applications[0] must be the path of a compose file that exists; got 'shop=none.yaml'.",
        ),
        (
            "applications",
            ["shop=Pulumi.yaml", "shop=Pulumi.yaml"],
            "applications must be a list without repeated entries; got ['shop=Pulumi.yaml', 'shop=Pulumi.yaml'].",
        ),
    ],
)
def test_an_invalid_setting_is_refused_with_file_and_key(key, value, refusal):
    sentence = environments.refusal_of_settings(
        "dev", environments.make_config("dev", **{key: value})
    )

    assert sentence == f"Pulumi.dev.yaml: azure-swarm:{refusal}"


def test_the_defaults_are_those_of_pulumi_yaml():
    config = {"applications": '["shop=examples/shop/compose.yaml"]'}
    loaded = []

    testing.deploy(lambda: loaded.append(settings.load()), settings=config)

    assert loaded == [environments.load_settings("dev")]


def test_the_applications_have_no_default():
    assert environments.refusal_of_settings("prod", {}) == (
        "Pulumi.prod.yaml: azure-swarm:applications must be a list; got nothing."
    )


@pytest.mark.parametrize(
    ("changes", "refusal"),
    [
        (
            {"operatorNetworks": ["203.0.113.0/24", "203.0.0.0/16"]},
            "operatorNetworks must be a list of networks that do not overlap, "
            "unlike 203.0.0.0/16 and 203.0.113.0/24; "
            "got ('203.0.113.0/24', '203.0.0.0/16').",
        ),
        (
            {"secretExpiry": "2099-11-30", "operatorNetworks": ["10.9.0.0/16"]},
            "operatorNetworks must be a list with a public network, "
            "since the key vault's firewall accepts no private "
            "ones; got ['10.9.0.0/16'].",
        ),
        (
            {"managerSize": "Standard_D2ps_v5"},
            f"managerSize must be {_X64}; got 'Standard_D2ps_v5'.",
        ),
        (
            {"jumpSize": "Standard_B2pts_v2"},
            f"jumpSize must be {_X64}; got 'Standard_B2pts_v2'.",
        ),
        (
            {"hostSizes": {"worker-1": "Standard_D2ps_v5"}},
            f"hostSizes.worker-1 must be {_X64}; got 'Standard_D2ps_v5'.",
        ),
        (
            {"hostDiskType": "Premium_LRS", "managerSize": "Standard_D2a_v4"},
            "managerSize must be a size that supports Premium disks (letter s), "
            "since the disk is Premium_LRS; "
            "got 'Standard_D2a_v4'.",
        ),
        (
            {"hostImage": "flatcar", "dockerVersion": "28.5.1"},
            "dockerVersion must be '' for a Flatcar image, "
            "which has its own Docker engine; got '28.5.1'.",
        ),
        (
            {"subnetId": _SUBNET_ID, "access": "bastion"},
            "access must be jump or private with an existing subnet, "
            "since Azure Bastion needs its own subnet; "
            "got 'bastion'.",
        ),
        (
            {
                "monitoring": True,
                "applications": ["monitoring=examples/shop/compose.yaml"],
            },
            "applications must be without the name monitoring, "
            "which a built-in application uses; got ['monitoring'].",
        ),
        (
            {"monitoring": True, "drainedHosts": ["manager-0"]},
            "drainedHosts must be without at least one manager, "
            "since only managers report on the swarm; "
            "got ['manager-0'].",
        ),
        (
            {"alertmanagerConfig": "https://hooks.example.org/secret"},
            "alertmanagerConfig must be YAML with the keys 'route' and 'receivers'; "
            "got a hidden value.",
        ),
    ],
)
def test_conflicting_settings_are_refused_with_file_and_key(changes, refusal):
    sentence = environments.refusal_of_settings(
        "dev", environments.make_config("dev", **changes)
    )

    assert sentence == f"Pulumi.dev.yaml: azure-swarm:{refusal}"


@pytest.mark.parametrize(
    ("changes", "warning"),
    [
        ({}, ""),
        (
            {"availabilitySets": True, "zones": ["1"]},
            "availabilitySets has no effect with zones, "
            "which already put hosts in separate fault domains.",
        ),
        (
            {
                "registryRotation": "a",
                "registryServer": "r.example",
                "registryAccounts": {"r.example": "a:b"},
            },
            "registryRotation has no effect on registryServer. "
            "Change its credentials in registryAccounts.",
        ),
        (
            {"access": "bastion", "proxyCommand": "ssh -W %h gate"},
            "access has no effect with proxyCommand, so no Azure Bastion is created.",
        ),
        (
            {"keyVaultName": "keys"},
            "keyVaultName has no effect without secretExpiry: there is no key vault.",
        ),
    ],
)
def test_a_setting_without_an_effect_is_a_warning(changes, warning):
    assert (
        "".join(environments.load_settings("dev", **changes).list_warnings()) == warning
    )


def test_hosts_can_use_the_whole_existing_subnet():
    stack_settings = environments.load_settings(
        "dev", subnetId=_SUBNET_ID, addressSpace="192.168.7.0/24"
    )

    assert stack_settings.network.host_subnet == "192.168.7.0/24"


def test_a_misspelt_setting_is_refused():
    sentence = environments.refusal_of_settings(
        "dev", environments.make_config("dev", manager="3")
    )

    assert sentence == (
        "Pulumi.dev.yaml: azure-swarm:manager must be a setting, such as managers, "
        "or a key that Pulumi.yaml declares; got 'manager'."
    )


def test_settings_of_other_programs_are_ignored():
    config = environments.make_config("dev") | {"azure-native:managers": "3"}
    loaded: list[settings.Settings] = []

    testing.deploy(lambda: loaded.append(settings.load()), stack="dev", settings=config)

    assert loaded == [environments.load_settings("dev")]


def test_a_refused_setting_is_printed_without_a_traceback():
    assert issubclass(settings.SettingError, pulumi.RunError)
