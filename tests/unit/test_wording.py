"""Advice names a setting in a project from `init`, and an input in any other program."""

import ast
import json
import re

import pytest

from azure_swarm import hints, wording
from tests import checkout, manual

_SETTINGS = json.loads(manual.read_page("stacks/defaults.json"))
_CAMEL_CASE = "|".join(key for key in _SETTINGS if not key.islower())
_NAMES_SETTING = re.compile(rf"\b({_CAMEL_CASE})\b|setting ({'|'.join(_SETTINGS)})\b")
# The messages in these places may name a setting without `wording`.
_EXEMPT = (
    # Only readers of settings, or of the inputs of `Environment`, get these messages.
    "azure_swarm/cli/commands/env.py",
    "azure_swarm/cli/commands/init.py",
    "azure_swarm/compose/stand_ins.py",
    "azure_swarm/operate/alerts/",
    "azure_swarm/operate/azure/dns_zone.py",
    "azure_swarm/operate/azure/subscription_checks.py",
    "azure_swarm/operate/branches/",
    "azure_swarm/operate/deployment/outcomes.py",
    "azure_swarm/operate/deployment/preflight.py",
    "azure_swarm/operate/settings_files.py",
    "azure_swarm/operate/fit/report.py",
    "azure_swarm/scaffold/",
    "components/cluster_settings.py",
    "components/host/plan_options.py",
    "components/swarm/branches/",
    "components/validators.py",
    # These describe the emulator, the built-in proxy, or the end of Azure's support.
    "azure_swarm/arm/retirements.py",
    "azure_swarm/sandbox/",
    "azure_swarm/sites/options.py",
    "azure_swarm/sites/own_proxies.py",
    # Help, schemas and the files of hosts are the same for every program.
    "azure_swarm/boot/",
    "azure_swarm/cli/declarations/",
    "azure_swarm/compose/__main__.py",
    "azure_swarm/providers/swarm/plugin.py",
    "azure_swarm/providers/swarm/types/service.py",
    # `resourceGroup()` is also a function of ARM templates.
    "azure_swarm/arm/template.py",
)


def write_project(folder, runtime, source="Cluster('shop', args)", **sections):
    project = {"name": "shop", "runtime": runtime, **sections}
    (folder / "Pulumi.yaml").write_text(json.dumps(project))
    (folder / "__main__.py").write_text(source)


def list_unadapted(node):
    """List the sentences that name a setting, outside statements that use `wording`."""
    match node:
        case ast.Expr(ast.Constant()) | ast.Call(ast.Attribute(ast.Name("wording"))):
            return []
        case ast.FunctionDef() if re.search(
            "find_own_runtime|find_edit", ast.dump(node)
        ):
            return []
        case ast.Constant(str(text)) if " " in text and _NAMES_SETTING.search(text):
            return [text]
    children = ast.iter_child_nodes(node)
    return [text for child in children for text in list_unadapted(child)]


def read_sources():
    files = [
        *checkout.ROOT.glob("components/**/*.py"),
        *checkout.ROOT.glob("azure_swarm/**/*.py"),
    ]
    return {str(file.relative_to(checkout.ROOT)): file.read_text() for file in files}


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.parametrize(
    ("runtime", "name", "value"),
    [
        ("python", "public_ports", "[80]"),
        ({"name": "python"}, "public_ports", "[80]"),
        ("nodejs", "publicPorts", '["80"]'),
        ("yaml", "publicPorts", '["80"]'),
        ("go", "PublicPorts", '["80"]'),
    ],
)
def test_an_input_has_the_spelling_of_its_language(folder, runtime, name, value):
    write_project(folder, runtime)

    edit = wording.find_edit("publicPorts", [80])

    assert edit == f"set the input {name} to {value} in your program"
    assert wording.spell("the setting publicPorts") == f"the input {name}"


@pytest.mark.parametrize(
    "source",
    [
        manual.read_page("azure_swarm/scaffold/templates/__main__.py.template"),
        manual.read_page("examples/managed-database/__main__.py"),
    ],
    ids=["init", "extended"],
)
def test_the_standard_program_has_settings(folder, source):
    write_project(folder, "python", source)

    assert wording.find_edit("publicPorts", [80]) is None
    assert wording.spell("the setting publicPorts") == "the setting publicPorts"


def test_a_program_that_lists_applications_for_promote_still_has_inputs(folder):
    write_project(folder, "python", config={"applications": ["web=compose.yaml"]})

    assert wording.find_own_runtime() == "python"


def test_a_program_in_a_subfolder_is_found(folder, monkeypatch):
    write_project(folder, "python", "stacks.main()", main="infra")
    (folder / "infra").mkdir()
    (folder / "infra/__main__.py").write_text("Cluster('shop', args)")
    monkeypatch.chdir("infra")

    assert wording.find_own_runtime() == "python"


@pytest.mark.parametrize("text", ["", "[", "[]", "name: shop", "runtime: python"])
def test_an_incomplete_project_does_not_break_a_message(folder, text):
    (folder / "Pulumi.yaml").write_text(text)

    assert wording.spell("publicPorts") == "publicPorts"


def test_an_own_program_is_not_told_to_change_its_config(folder):
    write_project(folder, "python")
    commands = hints.Hints(program=hints.SCRIPT)

    assert wording.make_update_command(commands, "storageDiskGib", 64) == (
        "azure-swarm up --keep-images  "
        "# First set the input storage_disk_gib to 64 in your program."
    )


def test_every_advised_input_exists_in_python(folder):
    write_project(folder, "python")
    calls = re.findall(r"wording\.\w+\(.*?\)", "".join(read_sources().values()))
    keys = set(re.findall(_CAMEL_CASE, " ".join(calls))) - {"storageHost"}
    names = {wording.spell(key).split()[0].removeprefix("HostPlan.") for key in keys}

    documented = re.findall(r"\| `(\w+)`", manual.read_page("docs/api/components.md"))

    assert "allow_data_loss" in names
    assert names - set(documented) == set()


def test_no_message_names_a_setting_that_its_reader_may_not_have():
    sources = read_sources()
    constants = re.findall(r"spell\((?:\w+\.)?([A-Z_]+)\)", "".join(sources.values()))

    unadapted = [
        f"{file}: {text}"
        for file, source in sources.items()
        if not file.startswith(_EXEMPT) and _NAMES_SETTING.search(source)
        for node in ast.parse(source).body
        if not (isinstance(node, ast.Assign) and ast.unparse(node.targets) in constants)
        for text in list_unadapted(node)
    ]

    assert unadapted == []


@pytest.mark.parametrize(
    ("source", "runtime"),
    [
        ("Cluster('shop', args)  # Not stacks.main().", "python"),
        ("from azure_swarm.stacks import prepare, main", None),
        ("from azure_swarm.stacks import (\n    main,\n)", None),
    ],
)
def test_imports_decide_the_kind_of_program_and_comments_do_not(
    tmp_path, monkeypatch, source, runtime
):
    write_project(tmp_path, "python", source)
    monkeypatch.chdir(tmp_path)

    assert wording.find_own_runtime() == runtime
