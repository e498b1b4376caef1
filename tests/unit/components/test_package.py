"""The components for every language: their schema, their inputs, and what they declare."""

import json
import re

import pulumi
import pytest

from azure_swarm import testing, values
from azure_swarm.components import inputs
from azure_swarm.components.package import component, environment, plugin
from tests import checkout
from tests.unit.stacks import environments

_ACCESS = {"operatorNetworks": ("203.0.113.0/24",)}
_PAGE = (checkout.ROOT / "docs/api/languages.md").read_text()


@pytest.fixture(scope="module")
def schema():
    return plugin.make_package().schema


@pytest.fixture(autouse=True)
def compose_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = tmp_path / "compose.yaml"
    file.write_text("services: {page: {image: 'nginx:1.27', ports: ['80:80']}}")
    return file


def declare(kind, name, **given):
    token = f"azure-swarm:index:{kind}"
    made, _ = plugin.construct(token, name, given, pulumi.ResourceOptions())
    return made


def declare_parts(host=(), application=()):
    network = declare("Network", "net", ports=(80,), tags={"team": "a"}, **_ACCESS)
    only = declare("Host", "only", network=network, **dict(host))
    swarm = declare("Swarm", "swarm", managers=(only,))
    files = ("compose.yaml",)
    declare("Application", "web", swarm=swarm, composeFiles=files, **dict(application))


def refusal(program):
    with pytest.raises(inputs.ComponentError) as raised:
        testing.deploy(program)
    return str(raised.value)


def test_the_inputs_of_an_environment_are_the_settings_but_those_that_the_page_names(
    schema,
):
    taken = schema["resources"]["azure-swarm:index:Environment"]["inputProperties"]
    settings = environments.read_schema()
    (paragraph,) = re.findall(
        r"It does not support the settings .*?\n\n", _PAGE, re.DOTALL
    )

    assert taken.keys() <= settings.keys()
    assert settings.keys() - taken.keys() == set(re.findall(r"`(\w+)`", paragraph))
    others = [key for key in taken if taken[key]["type"] != settings[key].get("type")]
    assert sorted(others) == [
        "accessLogs",
        "applications",
        "publicPorts",
        "unattendedUpgrades",
    ]


def test_an_environment_has_the_defaults_of_the_settings():
    settings = environments.read_schema()
    fields = component.list_inputs(environment.Environment)
    del fields["applications"], fields["operatorNetworks"]
    # Pulumi.yaml must not name a region, which would override azure-native:location.
    del fields["location"]

    defaults = {key: field.default for key, field in fields.items()}
    given = {key: value for key, value in defaults.items() if value is not None}

    assert json.loads(json.dumps(given)) == {
        key: settings[key]["default"] for key in given
    }


def test_every_input_and_output_is_described(schema):
    silent = []
    for token, described in (schema["resources"] | schema["types"]).items():
        fields = described["properties"] | described.get("inputProperties", {})
        silent += [(token, key) for key in fields if not fields[key]["description"]]

    assert silent == []


def test_a_description_names_inputs_as_programs_do_and_keeps_examples(schema):
    taken = schema["resources"]["azure-swarm:index:Environment"]["inputProperties"]

    assert "`subnetId`" in taken["addressSpace"]["description"]
    assert "`shop_web`" in taken["imageDigests"]["description"]


@pytest.mark.parametrize(
    ("given", "sentence"),
    [
        ({"managers": 2}, "managers must be 1, 3, 5 or 7; got 2."),
        ({"hostDiskGib": "64"}, "hostDiskGib must be a whole number; got '64'."),
        (
            {"storageHost": "worker-7"},
            "storageHost must be one of manager-0, worker-0, worker-1; got 'worker-7'.",
        ),
        (
            {"variables": {"my_name": 1.5}},
            "variables['my_name'] must be a string, a whole number, true or false "
            "(put '1.10' or a date in quotes); got 1.5.",
        ),
        (
            {"addressSpace": values.UNKNOWN},
            "addressSpace must be a string; got an output, whose value is unknown during a preview.",
        ),
        (
            {"tags": {"KEY": values.Secret("hush")}},
            "tags must be a value that is not a secret, "
            "since previews and the state show it; got {'KEY': a secret}.",
        ),
        (
            {"registryAccounts": "me:hush"},
            "registryAccounts must be a map; got a hidden value.",
        ),
    ],
)
def test_a_wrong_input_is_refused_by_its_name(given, sentence):
    text = refusal(lambda: declare("Environment", "shop", **_ACCESS, **given))

    assert text == f"Environment 'shop': {sentence}"


@pytest.mark.parametrize("kind", ["Environment", "Application"])
def test_variables_and_secrets_may_be_secret_or_unknown(kind, compose_file):
    compose_file.write_text(
        "services: {a: {image: 'x:$TAG', environment: [KEY, LATER], secrets: [one, two]}}\n"
        "secrets: {one: {file: absent}, two: {file: absent}}"
    )
    given = {
        "variables": {"KEY": values.Secret("hush"), "LATER": values.UNKNOWN, "TAG": 1},
        "secrets": {"one": values.Secret("hush"), "two": values.UNKNOWN},
    }

    def program():
        if kind == "Application":
            declare_parts(application=given)
        else:
            files = {"web": "compose.yaml"}
            declare(kind, "shop", **_ACCESS, applications=files, **given)

    deployed = testing.deploy(program, preview=True)

    service = deployed.one("swarm:index:Service")
    container = service.inputs["spec"]["TaskTemplate"]["ContainerSpec"]
    data = [secret.inputs.get("data") for secret in deployed.all("swarm:index:Secret")]
    assert (container["Image"], container["Env"][0]) == ("x:1", "KEY=hush")
    assert "spec.TaskTemplate.ContainerSpec.Env[0]" in service.secrets
    assert "LATER" not in str(container)
    assert data[0] == "aHVzaA=="


def test_whole_numbers_and_booleans_are_text_where_text_is_expected():
    given = {"zones": (1, 2), "tags": {"costs": 4711, "paid": True}, **_ACCESS}

    deployed = testing.deploy(lambda: declare("Environment", "shop", **given))

    machines = deployed.all("azure-native:compute:VirtualMachine")
    (worker,) = [machine for machine in machines if "worker-1" in machine.name]
    assert worker.inputs["zones"] == ["2"]
    assert worker.inputs["tags"].items() >= {"costs": "4711", "paid": "true"}.items()


def test_all_mistakes_are_named_at_once():
    text = refusal(lambda: declare("Environment", "shop", worker=3, location=7.5))

    assert re.findall(r"'shop': (.*?) must", text) == [
        "every input",
        "operatorNetworks",
        "location",
    ]


@pytest.mark.parametrize("name", ["Web", "my web", ""])
def test_a_wrong_name_of_an_application_is_refused(name):
    given = {"applications": {name: "compose.yaml"}, **_ACCESS}

    assert repr(name) in refusal(lambda: declare("Environment", "shop", **given))


def test_a_host_in_what_is_no_network_is_refused():
    assert refusal(lambda: declare("Host", "one", network="urn:pulumi:other")) == (
        "Host 'one': network must be a Network; got 'urn:pulumi:other'."
    )


def test_a_swarm_that_no_request_would_reach_is_refused():
    assert refusal(lambda: declare_parts(host={"standby": True})) == (
        "Swarm 'swarm': at least one host must receive the load balancer's traffic; "
        "got only hosts that are drained or on standby."
    )


def test_a_service_that_no_host_can_run_is_refused(compose_file):
    deploy = "{placement: {constraints: [node.labels.db == true]}}"
    compose_file.write_text(f"services: {{db: {{image: redis, deploy: {deploy}}}}}")

    assert "label db is not 'true'" in refusal(declare_parts)
    deployed = testing.deploy(lambda: declare_parts(host={"labels": {"db": "true"}}))
    assert deployed.one("swarm:index:SwarmNode").inputs["labels"] == {"db": "true"}


def test_a_host_has_the_tags_of_its_network_and_leaves_after_its_traffic():
    deployed = testing.deploy(declare_parts)

    machines = deployed.all("azure-native:compute:VirtualMachine")
    assert [machine.inputs["tags"]["team"] for machine in machines] == ["a", "a"]
    assert deployed.one("swarm:index:SwarmNode").inputs["drainSeconds"] > 0


def test_a_secret_of_an_application_may_be_unknown_in_a_preview(compose_file):
    compose_file.with_name("key.example").write_text("example")
    compose_file.write_text(
        "{services: {page: {image: nginx, secrets: [key]}}, secrets: {key: {file: key.example}}}"
    )
    given = {"secrets": {"key": values.UNKNOWN}}

    deployed = testing.deploy(lambda: declare_parts(application=given), preview=True)

    assert deployed.names("swarm:index:Secret") == ["web_key"]
    assert deployed.names("swarm:index:RandomToken") == []
