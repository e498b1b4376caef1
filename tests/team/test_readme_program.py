"""The README's program under plain `pulumi`, and the advice that such a program gets."""

import json
import re

import pytest
import yaml

from azure_swarm.sandbox import topology
from tests import checkout, manual
from tests.team import checkouts
from tests.team.lab import FAST
from tests.unit import test_programs

_UP = "up -s dev --yes --skip-preview"
_DATABASE = {
    "image": "mysql:9",
    "volumes": ["data:/var/lib/mysql"],
    "ports": ["127.0.0.1:3306:3306"],
}


class Program:
    """The README's files, with one host and a database."""

    def __init__(self, lab):
        self.lab = lab
        self.ada = checkouts.Checkout(lab, "ada")
        self.folder = self.ada.folder / "deploy"
        self.folder.mkdir(parents=True)
        test_programs.write_program(checkout.ROOT, "README.md", self.folder)
        self.edit("managers=3, workers=2", "managers=1")
        compose = yaml.safe_load((self.folder / "compose.yaml").read_text())
        self.services = compose["services"] | {"db": dict(_DATABASE)}
        self.sections = {"volumes": {"data": {}}}
        self.ada.pulumi("stack init dev")

    def edit(self, pattern, new):
        file = self.folder / "__main__.py"
        text, count = re.subn(pattern, new, file.read_text())
        assert count == 1
        file.write_text(text)

    def add_input(self, name, value):
        self.edit('"applications":', f'"{name}": {value}, "applications":')

    def follow(self, beginning, text):
        """Set the input that the message with this beginning names."""
        advice = re.search(
            rf"{beginning}.* set the input (\w+) to (.*) in your program", text
        )
        self.add_input(*advice.groups())

    def up(self, *, fails=False):
        content = {"services": self.services, **self.sections}
        self.ada.write("deploy/compose.yaml", json.dumps(content))
        result = self.ada.pulumi(_UP)
        assert bool(result.code) is fails, result.text
        return result.text

    @property
    def machines(self):
        (machines,) = [one for one in self.lab._machines_by_ca.values() if one.swarms]
        return machines

    def index_running(self):
        """Return the version of each running task, by its ID."""
        return {
            task["ID"]: self.lab.describe(task["Spec"]["ContainerSpec"]["Image"])
            for task in self.machines.swarm.objects.tasks.values()
            if task["Status"]["State"] == "running"
        }

    def read_azure(self):
        return self.lab._records.read_text()

    def list_public_ports(self):
        return sorted(
            {int(port) for port in re.findall(r'"tcp-(\d+)"', self.read_azure())}
        )


def test_a_failed_release_stops_no_task_and_the_database_stays_private(lab):
    program = Program(lab)
    program.up()
    before = program.index_running()
    lab.tags["mysql:9"] = "second"
    program.services["page"]["image"] = "nginx:broken"

    failure = program.up(fails=True)

    assert "restored to its previous version" in failure
    assert sorted(before.values()) == ["mysql:9=first", "nginx:1.27=first"]
    assert program.index_running() == before
    assert program.list_public_ports() == [80]


@pytest.mark.parametrize("port", ["3306:3306", "10.0.0.4:3306:3306"])
def test_a_published_database_is_refused_until_the_advice_is_followed(fast_lab, port):
    program = Program(fast_lab)
    program.services["db"]["ports"] = [port]

    refusal = program.up(fails=True)

    assert not fast_lab._records.exists() or program.read_azure() == "[]"
    assert "TCP port 3306 of web_db, since it looks like MySQL" in refusal
    program.follow("List the ports", refusal)
    program.up()
    assert program.list_public_ports() == [80]


def test_an_upgrade_closes_no_open_port_unasked(lab, old):
    web = {"image": "nginx:1.27", "ports": ["8080:80"], "deploy": FAST}
    ada = old.start(
        lab,
        {"web": web, "db": _DATABASE | {"ports": ["3306:3306"]}},
        volumes={"data": {}},
    )
    ada.set("dev", publicPorts=["auto"])
    old.must(ada, "up --yes")
    assert '"tcp-3306"' in lab._records.read_text()
    before = lab._records.read_text()

    alone = ada.run("up notes --yes")
    whole = ada.run("up --yes")

    assert (alone.code, whole.code) == (1, 1)
    assert lab._records.read_text() == before
    advice = re.search(r"set 'publicPorts: (.*?)'", " ".join(whole.text.split()))[1]
    ada.set("dev", publicPorts=json.loads(advice))
    assert "closes TCP port 3306" in ada.must("up --yes").text
    assert set(re.findall(r'"tcp-(\d+)"', lab._records.read_text())) == {"8080"}


def test_the_input_that_a_refusal_names_allows_the_data_loss(fast_lab):
    program = Program(fast_lab)
    program.up()
    program.services["db"]["volumes"] = []

    refusal = program.up(fails=True)

    entry, name = re.search(r'add ("\S+") to the input (\w+)', refusal).groups()
    program.add_input(name, f"[{entry}]")
    program.up()


@pytest.mark.long
def test_stored_values_replace_untracked_files_as_the_manual_says(lab):
    program = Program(lab)
    program.ada.write("deploy/page.env", "GREETING=hello\n")
    program.ada.write("deploy/token", "sample")
    program.services["page"] |= {"env_file": "page.env", "secrets": ["token"]}
    program.sections["secrets"] = {"token": {"file": "token"}}

    refusal = program.up(fails=True)

    commands = re.findall(r"\(docs/programs.md\): (?:azure-swarm )?(.*)", refusal)
    env, secret = sorted(set(commands))
    program.ada.must(env, cloud=None)
    program.ada.must(secret.partition(" < ")[0] + " sample")
    code = manual.read_code("docs/programs.md#use-inputs-instead-of-settings", "python")
    program.edit("shop = ", f"args = {{}}\n{code}shop = ")
    program.edit('"applications":', '**args, "applications":')
    program.up()


@pytest.mark.long
def test_destroy_deletes_the_retained_disk_unless_the_cluster_is_protected(lab):
    program = Program(lab)
    program.add_input("protect", True)
    program.up()
    before = program.read_azure()
    assert "/disks/shop-volumes" in before

    assert program.ada.pulumi("destroy -s dev --yes --skip-preview").code
    assert program.read_azure() == before

    program.edit('"protect": True, ', "")
    program.up()
    destroyed = program.ada.pulumi("destroy -s dev --yes")

    assert re.search(r"Disk shop-volumes delete\[retain\]", destroyed.text)
    tokens = {record["token"] for record in json.loads(program.read_azure())}
    assert tokens == {"azure-native:resources:ResourceGroup", topology.SNAPSHOT}


@pytest.mark.parametrize(
    "kind", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_a_renamed_cluster_needs_consent_to_lose_its_disk(request, kind):
    program = Program(request.getfixturevalue(kind))
    program.up()
    records = program.lab._records.read_text()
    program.edit(r'Cluster\(\s*"shop"', 'Cluster("store"')

    refusal = program.up(fails=True)

    assert program.lab._records.read_text() == records
    program.add_input(
        *re.search(r"(allow_data_loss) to (.*) for one", refusal).groups()
    )
    summary = program.ada.must("preview --summary").text
    assert re.search(r"Delete +azure-native:compute:Disk", summary)


def test_a_renamed_cluster_with_a_storage_source_gets_a_warning(fast_lab):
    program = Program(fast_lab)
    program.up()
    source = (
        "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/backups"
        "/providers/Microsoft.Compute/snapshots/old"
    )
    program.add_input("storage_source", f'"{source}"')
    program.edit(r'Cluster\(\s*"shop"', 'Cluster("store"')

    preview = program.ada.pulumi("preview -s dev")

    assert preview.code == 0, preview.text
    assert f"{source} replaces the data disk 'shop-volumes'" in preview.text


def test_a_new_cluster_may_be_declared_before_the_existing_cluster(fast_lab):
    program = Program(fast_lab)
    program.up()

    program.edit(r'(?s)shop = Cluster\(\s*"shop"(.*?\n\))', r'Cluster("west"\1\n\g<0>')

    assert program.ada.pulumi("preview -s dev").code == 0
