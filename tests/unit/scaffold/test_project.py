"""`init` as a whole: what it writes, what it keeps, and what it says."""

import json
import runpy
import shutil
import subprocess

import pytest
import yaml

from azure_swarm import hints, operate, scaffold
from azure_swarm.engine_api import Service
from azure_swarm.scaffold import project
from tests import checkout, command_line, manual, variations

PIN = "git+https://example.org/azure-swarm.git@1234567"
WEB = "services: {web: {image: nginx}}"
RISKY = """\
name: My Blog
services:
  web:
    build: ..
    env_file: web.env
    environment: ["TOKEN=${TOKEN:?}", "MODE=${MODE}"]
    ports: ["80:80", "127.0.0.1:9000:9000", "${ADMIN_PORT:?}:81"]
    secrets: [key]
  files:
    image: nginx
    volumes: ["/srv/files:/files"]
  worker: {image: busybox, restart: on-failure}
secrets:
  key: {file: key.txt}
"""


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def read(folder):
    files = [file for file in folder.rglob("*") if file.is_file()]
    return {str(file.relative_to(folder)): file.read_bytes() for file in files}


def load_tests(folder):
    try:
        return runpy.run_path(str(folder / "deploy/test_stacks.py"))
    except pytest.skip.Exception:
        pytest.fail("The written tests import a module that does not exist.")


def git(folder, *arguments):
    return subprocess.check_output(["git", *arguments], cwd=folder, text=True)


@pytest.fixture(scope="module")
def first_run(tmp_path_factory):
    """The application of the first hour, without the file of its secret."""
    folder = tmp_path_factory.mktemp("first") / "notes"
    shutil.copytree(checkout.ROOT / "tests/installed/notes", folder)
    git(folder, "init", "--quiet")
    return folder, project.create(folder / "db", location="Sweden Central", pin=PIN)


@pytest.fixture
def notes(first_run, tmp_path):
    return shutil.copytree(first_run[0], tmp_path / "notes")


@pytest.fixture(scope="module")
def risky(tmp_path_factory):
    """A file in a subfolder, with much that is missing, beside a deploy/ of the team's."""
    folder = tmp_path_factory.mktemp("risky")
    files = {
        "Dockerfile": "FROM debian",
        "docker/compose.yaml": RISKY,
        "docker/compose.override.yaml": WEB,
        "docker/key.txt": "s3cret",
        "deploy/nginx.conf": "",
    }
    write(folder, files)
    git(folder, "init", "--quiet")
    git(folder, "add", ".")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(hints.VARIABLE, json.dumps({"program": hints.SCRIPT}))
        return folder, project.create(folder, "docker/compose.yaml", "", "westus", PIN)


def test_the_project_is_written_beside_the_compose_file(first_run):
    folder, report = first_run

    assert (report.name, report.location) == ("notes", "swedencentral")
    assert "../deploy/Pulumi.yaml" in report.created
    assert (
        f"azure-swarm @ {PIN}\npulumi=="
        in (folder / "deploy/requirements.txt").read_text()
    )


def test_the_report_has_ports_prices_and_what_is_missing(first_run):
    _, report = first_run

    assert report.public_ports == [80]
    assert report.entry_points == ["80/tcp of web"]
    assert report.closed_ports == [
        "5432/tcp of db, since it looks like PostgreSQL. To open it, set publicPorts: [80, 5432]"
    ]
    assert report.backed_up == ["notes_data"]
    assert [stack["machines"] for stack in report.stacks.values()] == [2, 2, 4]
    assert 0 < report.stacks["dev"]["month"] < report.stacks["test"]["month"]
    assert report.stacks["prod"]["sizes"] == {
        "Standard_B2ats_v2": 1,
        "Standard_D2as_v5": 3,
    }
    assert report.stacks["prod"]["vcpus"] == {"Basv2": 2, "Dasv5": 6}
    assert report.small_prod["month"] < report.stacks["prod"]["month"] / 3
    (warning,) = report.warnings
    assert warning.startswith("Stack prod is protected, but nobody is alerted")
    assert "notify -s prod" in warning
    (missing,) = report.missing
    assert "config set --secret --path secrets.db_password" in missing


def test_the_written_tests_pass_without_the_file_of_the_secret(notes):
    written = load_tests(notes)

    written["test_the_hosts_can_run_the_services"]("test")
    written["test_no_database_faces_the_internet"]("dev")
    written["test_prod_has_its_managers_and_is_protected"]()


def test_the_written_test_fails_if_the_database_is_opened(notes):
    written = load_tests(notes)
    with (notes / "deploy/Pulumi.dev.yaml").open("a") as settings:
        settings.write("  notes:publicPorts: [80, 5432]\n")

    with pytest.raises(AssertionError):
        written["test_no_database_faces_the_internet"]("dev")


def test_a_second_run_changes_nothing_and_asks_nothing(notes, capsys):
    write(notes, {"deploy/Pulumi.test.yaml": "config: {workers: many}"})
    write(notes, {"deploy/Pulumi.dev.yaml": "config: {publicPorts: [80, 5432]}"})
    before = read(notes)

    code = command_line.main(["init", "--json"], notes)

    assert read(notes) == before
    report = json.loads(capsys.readouterr().out)
    assert (code, report["created"], report["appended"]) == (0, [], {})
    assert (report["public_ports"], report["closed_ports"]) == ([80, 5432], [])
    assert "deploy/Pulumi.test.yaml" in report["kept"]
    assert any(text.startswith("Stack test is invalid") for text in report["warnings"])


def test_the_text_ends_with_the_next_commands(first_run, monkeypatch, capsys):
    folder, report = first_run
    monkeypatch.setattr(project, "create", lambda *_: report)
    monkeypatch.setenv(hints.VARIABLE, json.dumps({"program": hints.SCRIPT}))

    command_line.main(["init"], folder)

    printed = capsys.readouterr().out
    assert f"about {report.stacks['dev']['month']} USD a month" in printed
    assert "azure-swarm up -s prod --cloud azure" in printed.splitlines()[-1]


def test_the_manual_has_the_costs_of_a_new_project(tmp_path, capsys):
    write(
        tmp_path, {"compose.yaml": 'services: {web: {image: nginx, ports: ["80:80"]}}'}
    )

    command_line.main(["init", "--location", "swedencentral", "--json"], tmp_path)

    stacks = json.loads(capsys.readouterr().out)["stacks"]
    dev, test, prod = (stacks[name]["month"] for name in ("dev", "test", "prod"))
    page = " ".join(manual.read_page("docs/azure-reference.md").split())
    assert f"about {dev} USD a month for `dev`" in page
    assert f"{test} for `test`, and {prod} for `prod`" in page


def test_an_interrupted_run_is_completed(notes):
    complete = read(notes)
    for name in (
        "Pulumi.prod.yaml",
        "compose.override.yaml",
        "__main__.py",
        "requirements.txt",
        "test_stacks.py",
    ):
        (notes / "deploy" / name).unlink()
    write(notes, {"deploy/.unfinished": "# Three man"})

    project.create(notes, location="westus", pin=PIN)

    assert read(notes) == complete


@pytest.mark.parametrize(
    "text",
    [
        "git tracks docker/key.txt.",
        "uses the variable MODE, which is not set",
        "/srv/files",
        "Use always in place of on-failure",
    ],
)
def test_risks_are_named(risky, text):
    _, report = risky

    assert text in "\n".join(report.warnings)


def test_the_chosen_files_and_the_other_candidates_are_named(risky):
    _, report = risky

    assert report.files == ["docker/compose.yaml", "deploy/compose.override.yaml"]
    assert report.other_files == ["docker/compose.override.yaml"]


def test_a_refusal_names_the_other_candidates(tmp_path):
    write(
        tmp_path,
        {"compose.yaml": "services: {web: {imag: x}}", "ops/compose.live.yaml": WEB},
    )

    with pytest.raises(operate.ToolError) as refusal:
        project.create(tmp_path, name="app", location="westus", pin=PIN)

    assert "read: compose.yaml. Other candidates: ops/compose.live.yaml." in str(
        refusal.value
    )


def test_repeated_files_are_merged_in_order(tmp_path, capsys):
    write(tmp_path, {"a.yaml": WEB, "b.yaml": "services: {web: {image: httpd}}"})
    options = f"--file a.yaml -f b.yaml --name app --location westus --pin {PIN}"

    code = command_line.main(["init", *options.split()], tmp_path)

    assert code == 0
    assert (
        "a.yaml\n  b.yaml\n  deploy/compose.override.yaml\n" in capsys.readouterr().out
    )
    service = scaffold.deploy(tmp_path / "deploy", "dev").one("swarm:index:Service")
    assert Service(service.inputs["spec"]).image == "httpd:latest"


@pytest.mark.parametrize("has_override", variations.first([True, False]))
def test_a_second_run_shows_the_lines_that_it_would_add(notes, has_override):
    content = yaml.safe_load((notes / "compose.yaml").read_text())
    content["services"]["mail"] = {"image": "axllent/mailpit"}
    write(notes, {"compose.yaml": yaml.safe_dump(content)})
    settings = notes / "deploy/Pulumi.yaml"
    entry = ', "notes=compose.override.yaml"'
    if not has_override:
        settings.write_text(settings.read_text().replace(entry, ""))
        (notes / "deploy/compose.override.yaml").unlink()
    before = read(notes)

    proposal = project.create(notes).proposal

    assert read(notes) == before
    assert ("append notes=compose.override.yaml" in proposal) != has_override
    write(notes, {"deploy/compose.override.yaml": proposal})
    if not has_override:
        settings.write_text(settings.read_text().replace('.yaml"]', f'.yaml"{entry}]'))
    assert "notes_mail" not in scaffold.deploy(notes / "deploy", "dev").names(
        "swarm:index:Service"
    )


def test_the_advice_for_a_small_prod_gives_one_protected_host_with_zones(
    first_run, notes
):
    (notes / "deploy/Pulumi.prod.yaml").unlink()
    (notes / "deploy/test_stacks.py").unlink()

    report = project.create(notes, prod="small")

    assert report.stacks["prod"] == first_run[1].small_prod
    assert report.stacks["prod"]["machines"] == 2
    load_tests(notes)["test_prod_has_its_managers_and_is_protected"]()


@pytest.mark.parametrize("stack", ["dev", "test"])
def test_a_stack_with_one_host_has_a_data_disk_that_can_change_zones(notes, stack):
    disk = scaffold.deploy(notes / "deploy", stack).one("azure-native:compute:Disk")

    assert disk.inputs["sku"]["name"].endswith("_ZRS")


def test_prod_has_a_manager_in_each_zone_and_a_zone_redundant_disk_and_ip(notes):
    deployed = scaffold.deploy(notes / "deploy", "prod")

    machines = deployed.all("azure-native:compute:VirtualMachine")
    addresses = deployed.all("azure-native:network:PublicIPAddress")
    disk = deployed.one("azure-native:compute:Disk")
    machine_zones = sorted(each.inputs.get("zones", []) for each in machines)
    address_zones = sorted(each.inputs.get("zones", []) for each in addresses)
    # The jump host, its IP address and that of the NAT gateway have no zone.
    assert machine_zones == [[], ["1"], ["2"], ["3"]]
    assert address_zones == [[], [], ["1", "2", "3"]]
    assert disk.inputs["sku"]["name"] == "Premium_ZRS"


def test_missing_values_come_with_their_commands(risky):
    _, report = risky

    assert report.missing == [
        "variables.TOKEN: for the sandbox, write it into docker/.env; for Azure: azure-swarm pulumi config set --secret --path variables.TOKEN -s prod --cloud azure",
        "variables.ADMIN_PORT: for the sandbox, write it into docker/.env; for Azure: azure-swarm pulumi config set --type string --path variables.ADMIN_PORT -s prod --cloud azure",
        "docker/web.env: create this env_file; for Azure, then run: azure-swarm env import docker/web.env -s prod --cloud azure",
    ]


def test_local_and_unknown_ports_stay_closed(risky):
    _, report = risky

    assert report.public_ports == [80]
    assert len(report.closed_ports) == 2


def test_a_build_still_gets_what_the_team_has_in_deploy(risky):
    _, report = risky

    lines = report.appended[".dockerignore"]
    assert {
        "deploy/.venv",
        "deploy/Pulumi.prod.yaml",
        "docker/key.txt",
        "docker/web.env",
    } <= {*lines}
    assert "deploy" not in lines
    assert not any("can copy" in text for text in report.warnings)


def test_west_europe_gets_a_warning(tmp_path):
    write(tmp_path, {"compose.yaml": "services: {web: {image: nginx}}"})

    report = project.create(tmp_path, name="notes", location="West Europe", pin=PIN)

    assert "West Europe accepts only tenants" in " ".join(report.warnings)


def test_prod_has_availability_sets_in_a_region_without_zones(risky):
    folder, _ = risky

    deployed = scaffold.deploy(folder / "deploy", "prod")

    machines = deployed.all("azure-native:compute:VirtualMachine")
    assert not any(machine.inputs.get("zones") for machine in machines)
    assert deployed.all("azure-native:compute:AvailabilitySet")


@pytest.mark.parametrize(
    ("files", "sentence"),
    [
        ({"compose.yaml": ""}, "compose.yaml"),
        (
            {"compose.yaml": "services: {web: {imag: x}}"},
            "compose.yaml:1: services.web.imag",
        ),
        ({"compose.yaml": "services: {web: {build: .}}"}, "with the file Dockerfile"),
        (
            {"compose.yaml": "services: {web: {image: x, gpus: [{count: 1}]}}"},
            "offers no 'gpu'",
        ),
        ({"Pulumi.yaml": "name: other"}, "Pulumi.yaml belongs to another program"),
        (
            {"deploy/Pulumi.yaml": "name: other"},
            "Pulumi.yaml belongs to another program",
        ),
        (
            {"deploy/requirements.txt": "ansible"},
            "requirements.txt belongs to another program",
        ),
        (
            {"deploy/Pulumi.yaml": "{name: a, config: {applications: a=b}}"},
            "applications must be a list",
        ),
        ({"deploy": "#!/bin/sh"}, "deploy must be a folder"),
        ({".gitignore/x": ""}, ".gitignore: Is a directory"),
        ({".gitignore": "x\n" * 2**20}, ".gitignore: Has more than"),
    ],
)
def test_a_refusal_changes_nothing(tmp_path, files, sentence):
    write(tmp_path, {"compose.yaml": WEB, **files})
    before = sorted(tmp_path.rglob("*")), read(tmp_path)

    with pytest.raises(operate.ToolError, match=sentence):
        project.create(tmp_path, location="westus", pin=PIN)

    assert (sorted(tmp_path.rglob("*")), read(tmp_path)) == before
