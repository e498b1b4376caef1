"""How the settings files are read, and which mistakes in them are refused before anything runs."""

import pytest

from azure_swarm import hints, operate
from azure_swarm.compose import pulumi_files
from azure_swarm.operate import settings_files
from tests import checkout, smoke
from tests.unit.stacks import environments, team

SECTIONS = "config, encryptedkey, encryptionsalt, environment or secretsprovider"
NAMESPACES = "azure-swarm, azure-native, docker, pulumi or swarm"


def write(folder, text):
    (folder / "Pulumi.yaml").write_text((checkout.ROOT / "Pulumi.yaml").read_text())
    (folder / "Pulumi.dev.yaml").write_bytes(text.encode("latin-1"))
    return folder


def refusal(folder, text):
    with pytest.raises(operate.ToolError) as caught:
        settings_files.read("dev", write(folder, text))
    return str(caught.value)


def find_operator_refusal(cloud, folder):
    try:
        smoke.require_operator("dev", cloud, folder)
    except operate.ToolError as error:
        return str(error)
    return ""


@pytest.mark.parametrize("stack", ["dev", "test", "prod"])
def test_the_repositorys_files_are_valid(stack):
    assert "managers" in settings_files.read(stack, checkout.ROOT)


@pytest.mark.parametrize(
    "text", ["", "# Nothing.\n", "config:\n", "config: {}\n", "encryptionsalt: v1:x\n"]
)
def test_a_file_without_settings_has_none(text, tmp_path):
    assert settings_files.read("dev", write(tmp_path, text)) == {}


def test_only_keys_of_other_namespaces_keep_theirs(tmp_path):
    text = (
        "config: {azure-swarm:workers: 2, managers: 1, azuread:tenantId: ours, "
        "azure-swarm:config:tags: {}}\n"
    )

    assert settings_files.read("dev", write(tmp_path, text)) == {
        "workers": 2,
        "managers": 1,
        "azuread:tenantId": "ours",
        "tags": {},
    }


@pytest.mark.parametrize(
    "accounts", ["team:pass-word", "{r.example.org: 'team:pass-word'}"]
)
def test_an_account_in_clear_text_is_refused(accounts, tmp_path):
    assert refusal(
        tmp_path, f"config:\n  azure-swarm:registryAccounts: {accounts}\n"
    ) == (
        "Pulumi.dev.yaml: azure-swarm:registryAccounts must be encrypted; set each account with "
        "./azure-swarm pulumi config set --secret "
        "--path 'registryAccounts[\"SERVER\"]' -s dev."
    )


@pytest.mark.parametrize(
    ("setting", "sentence"),
    [
        ("secrets: {token: hush}", "secrets must be encrypted; set each value with"),
        (
            "variables: {PASSWORD: {secure: v1:abc}, TAG: 3.0}",
            "variables['TAG'] must be a string, a whole number, true or",
        ),
    ],
)
def test_a_plain_secret_or_a_decimal_as_a_variable_is_refused(
    setting, sentence, tmp_path
):
    found = refusal(tmp_path, f"config:\n  azure-swarm:{setting}\n")

    assert found.startswith(f"Pulumi.dev.yaml: azure-swarm:{sentence}")


def test_a_dry_run_has_a_sample_in_place_of_an_encrypted_account(tmp_path):
    text = (
        "config:\n  azure-swarm:registryAccounts:\n    r.example.org: {secure: "
        "v1:abc}\n  azure-swarm:workers: 2\n"
    )

    assert pulumi_files.decrypt(settings_files.read("dev", write(tmp_path, text))) == {
        "registryAccounts": {"r.example.org": "user:password"},
        "workers": 2,
    }


def test_a_date_is_a_string_as_in_pulumi(tmp_path):
    text = "config:\n  azure-swarm:secretExpiry: 2027-11-30\n"

    assert settings_files.read("dev", write(tmp_path, text)) == {
        "secretExpiry": "2027-11-30"
    }


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("confg:\n  a:b: c\n", f"confg must be {SECTIONS}; did you mean config?"),
        ("stuff: 1\n", f"stuff must be {SECTIONS}."),
        (
            "config:\n  azure-swam:workers: 1\n",
            f"azure-swam:workers must be in the namespace {NAMESPACES}; "
            "did you mean azure-swarm:workers?",
        ),
        (
            "config:\n  azure-swarm:worker: 1\n",
            "azure-swarm:worker is not a known setting, and is not declared in "
            "Pulumi.yaml; did you mean workers?",
        ),
        (
            "config:\n  azure-swarm:qqq: 1\n",
            "azure-swarm:qqq is not a known setting, and is not declared in Pulumi.yaml.",
        ),
        (
            "config:\n  azure-swarm:workers: two\n",
            "azure-swarm:workers must be a whole number; got 'two'.",
        ),
        (
            "config:\n  azure-swarm:workers: true\n",
            "azure-swarm:workers must be a whole number; got 'true'.",
        ),
        (
            "config:\n  azure-swarm:workers: {default: 3}\n",
            "azure-swarm:workers must be a whole number; got a map.",
        ),
        (
            "config:\n  azure-swarm:lock: 'True'\n",
            "azure-swarm:lock must be true or false; got 'True'.",
        ),
        ("config: []\n", "config must be a map of settings; got a list."),
        ("- a\n", "the file must be a map with the section config; got a list."),
        ("config: x\n", "config must be a map of settings; got a string."),
    ],
)
def test_a_file_is_refused_in_one_sentence(text, sentence, tmp_path):
    assert refusal(tmp_path, text) == f"Pulumi.dev.yaml: {sentence}"


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        (
            "config:\n\tazure-swarm:workers: 1\n",
            "2: not YAML: the line is indented with a tab; use spaces.",
        ),
        ("config: [\n", "2: not YAML: did not find expected node content."),
        ("config: \xff\n", "1: the file must be UTF-8 text; save it in that encoding."),
        (
            "config:\n  azure-swarm:tags: &a [*a]\n",
            "2: the anchor 'a' contains itself.",
        ),
    ],
)
def test_what_is_not_valid_yaml_is_refused_with_its_line(text, sentence, tmp_path):
    assert refusal(tmp_path, text) == f"Pulumi.dev.yaml:{sentence}"


@pytest.mark.parametrize("value", ["2", "'2'", "2.0", "{secure: v1:abc}"])
def test_a_number_is_written_as_pulumi_accepts_it(value, tmp_path):
    assert "workers" in settings_files.read(
        "dev", write(tmp_path, f"config: {{azure-swarm:workers: {value}}}\n")
    )


@pytest.fixture
def pulumi(tmp_path, monkeypatch):
    """Return the first `pulumi` on the PATH, which a test writes."""
    (tmp_path / "bin").mkdir()
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")
    return tmp_path / "bin/pulumi"


def answer(pulumi, body):
    pulumi.write_text(f"#!/bin/sh\n{body}\n")
    pulumi.chmod(0o755)


# What `pulumi config --open --json` prints.
OPENED = """cat <<'JSON'
{
  "azure-swarm:operatorNetworks": {"value": "[\\"20.1.2.3/32\\"]", "objectValue": ["20.1.2.3/32"], "secret": false},
  "azure-swarm:registryAccounts": {"secret": true},
  "azure-swarm:workers": {"value": "2", "secret": false}
}
JSON"""


@pytest.mark.parametrize(
    "text", ["environment: [azure-swarm/prod]\n", None], ids=["ESC", "Pulumi Cloud"]
)
def test_settings_may_be_elsewhere(pulumi, text, tmp_path):
    write(tmp_path, text or "")
    if text is None:
        (tmp_path / "Pulumi.dev.yaml").unlink()
    answer(pulumi, OPENED)

    assert settings_files.read("dev", tmp_path) == {
        "operatorNetworks": ["20.1.2.3/32"],
        "registryAccounts": {"secure": ""},
        "workers": "2",
    }


def test_an_environment_that_cannot_be_opened_is_refused(pulumi, tmp_path):
    answer(pulumi, "echo 'error: environment azure-swarm/prod not found' >&2; exit 1")

    assert refusal(tmp_path, "environment: [azure-swarm/prod]\n") == (
        "Pulumi.dev.yaml: environment must be an ESC environment that Pulumi can open; "
        "environment azure-swarm/prod not found."
    )


def test_a_missing_file_is_named(pulumi, tmp_path):
    answer(pulumi, "echo \"error: no stack named 'qa' found\" >&2; exit 6")

    with pytest.raises(operate.ToolError) as caught:
        settings_files.read("qa", write(tmp_path, ""))

    assert str(caught.value) == (
        "Pulumi.qa.yaml: the file must exist, unless Pulumi Cloud has the settings; "
        "no stack named 'qa' found."
    )


OWN = "config:\n  azure-swarm:operatorNetworks: [198.51.100.7/32]\n"


def test_a_sandbox_must_admit_its_operator(tmp_path):
    assert find_operator_refusal("sandbox", write(tmp_path, OWN)) == (
        "Pulumi.dev.yaml: azure-swarm:operatorNetworks must contain 203.0.113.10, the "
        "operator's IP address in the sandbox; got ['198.51.100.7/32']. Add "
        "203.0.113.0/24, which is harmless on Azure."
    )


@pytest.mark.parametrize(
    "text",
    [
        "",
        "config: {azure-swarm:operatorNetworks: '[\"203.0.113.0/25\"]'}\n",
        "config: {azure-swarm:operatorNetworks: [192.168.1.7/32]}\n",
    ],
)
def test_on_azure_somebody_must_reach_the_hosts(text, tmp_path):
    refusal = find_operator_refusal("azure", write(tmp_path, text))

    assert (
        "operatorNetworks must be a list with the public network that you connect from"
        in refusal
    )
    assert refusal.endswith(
        "run: ./azure-swarm pulumi config set --path 'operatorNetworks[0]' \"$(curl -4s "
        'https://ifconfig.me)/32" -s dev --cloud azure'
    )


@pytest.mark.parametrize(
    "network", ["2001:db8::1/32", "20.1.2.3/24", "20.1.2.3", "nonsense"]
)
def test_a_network_that_azure_would_refuse_is_left_to_the_program(network, tmp_path):
    text = f"config: {{azure-swarm:operatorNetworks: ['{network}']}}\n"

    assert find_operator_refusal("azure", write(tmp_path, text)) == ""
    assert environments.refusal_of_settings(
        "dev", environments.make_config("dev", operatorNetworks=[network])
    ) == (
        "Pulumi.dev.yaml: azure-swarm:operatorNetworks[0] must be an IPv4 network "
        "such as '10.80.0.0/16'; "
        f"got '{network}'."
    )


@pytest.mark.parametrize(
    ("cloud", "text"),
    [
        ("sandbox", ""),
        (
            "sandbox",
            "config: {azure-swarm:operatorNetworks: [198.51.100.7/32, 203.0.113.0/24]}\n",
        ),
        ("sandbox", "config: {azure-swarm:operatorNetworks: 7}\n"),
        ("azure", OWN),
        ("azure", "config: {azure-swarm:access: private}\n"),
        ("azure", "config: {azure-swarm:proxyCommand: ssh -W %h gate}\n"),
    ],
)
def test_other_networks_are_accepted(cloud, text, tmp_path):
    assert find_operator_refusal(cloud, write(tmp_path, text)) == ""


@pytest.mark.parametrize(
    ("text", "files"),
    [
        ("", {"shop": "examples/shop/compose.yaml"}),
        ("config: {azure-swarm:applications: ['a=b=c.yaml']}\n", {"a": "b=c.yaml"}),
        ("config: {azure-swarm:applications: '[\"a=b\"]'}\n", {"a": "b"}),
        ("config: {azure-swarm:applications: 7}\n", {}),
        ("config: {azure-swarm:applications: [7]}\n", {}),
        ("config: [", {}),
    ],
)
def test_compose_files_are_listed_by_application(text, files, tmp_path):
    assert settings_files.list_applications("dev", write(tmp_path, text)) == files


def test_a_stack_overrides_its_project_and_that_our_defaults(tmp_path):
    folder = team.create_project(tmp_path, prod="{notes:workers: 5, notes:bucket: b}")

    settings = settings_files.read_all("prod", folder)

    assert settings["workers"] == 5
    assert settings["bucket"] == "b"
    assert settings["location"] == "northeurope"
    assert settings["addressSpace"] == "10.80.0.0/16"


@pytest.mark.parametrize(
    ("setting", "end"),
    [
        ("notes:worker: 1", "not declared in Pulumi.yaml; did you mean workers?"),
        ("notes:buckt: b", "not declared in Pulumi.yaml; did you mean bucket?"),
        ("note:workers: 1", "or swarm; did you mean notes:workers?"),
        ("azure-swarm:workers: 1", "or swarm; did you mean notes:workers?"),
        ("notes:workers: two", "notes:workers must be a whole number; got 'two'."),
    ],
)
def test_the_file_of_a_team_is_checked_without_a_schema(setting, end, tmp_path):
    folder = team.create_project(tmp_path, prod=f"{{{setting}}}")

    with pytest.raises(operate.ToolError) as raised:
        settings_files.read("prod", folder)

    assert str(raised.value).endswith(end)


@pytest.mark.parametrize("number", ["3", "'3'", "3.0", "'3.0'"])
def test_each_form_of_a_whole_number_is_accepted(number, tmp_path):
    folder = write(tmp_path, f"config: {{workers: {number}}}")

    assert float(settings_files.read_all("dev", folder)["workers"]) == 3


def test_a_number_may_be_encrypted(tmp_path):
    folder = team.create_project(tmp_path, prod="{notes:workers: {secure: v1:abc}}")

    assert settings_files.read("prod", folder) == {"workers": {"secure": "v1:abc"}}


def test_an_installed_command_allows_an_address_by_itself(tmp_path, monkeypatch):
    folder = team.create_project(tmp_path)
    monkeypatch.setenv(hints.VARIABLE, '{"program": "azure-swarm"}')

    with pytest.raises(operate.ToolError) as raised:
        smoke.require_operator("prod", "azure", folder)

    assert str(raised.value).endswith(
        "run: azure-swarm pulumi config set --path 'operatorNetworks[0]' "
        '"$(curl -4s https://ifconfig.me)/32" -s prod --cloud azure'
    )


@pytest.mark.parametrize("stack", ["dev", "without-a-file"])
def test_another_program_has_our_defaults_and_is_refused_nothing(stack, tmp_path):
    (tmp_path / "Pulumi.yaml").write_text(
        "name: shop\nruntime: nodejs\nconfig: {ports: {default: {80: web}}}"
    )
    (tmp_path / "Pulumi.dev.yaml").write_text(
        "config: {shop:workers: many, shop:secrets: open, shops:ports: {80: web}}"
    )

    settings_files.read(stack, tmp_path)
    settings_files.require_operator(stack, tmp_path)

    assert settings_files.read_all(stack, tmp_path)["workers"] == 2
    assert settings_files.list_applications(stack, tmp_path) == {}


@pytest.mark.parametrize("name", ["prices.yaml", "docs/prices.yaml"])
def test_the_prices_of_a_project_replace_ours_by_section(name, tmp_path):
    (tmp_path / "docs").mkdir()
    (tmp_path / name).write_text("perHour: {Standard_B1s: 0.25}")

    assert settings_files.read_prices(tmp_path) == {
        **settings_files.read_prices(),
        "perHour": {"Standard_B1s": 0.25},
    }
