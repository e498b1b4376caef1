"""Pulumi's resource options on a `Cluster`, and on resources that refer to it."""

import json
import re

import pytest

from azure_swarm.operate.stack import state
from tests import manual
from tests.team import released_version
from tests.team.own_programs import DB, FAST, WEB, Program

_OUTER = 'outer = pulumi.ComponentResource("my:index:Outer", "outer", None, %s)\n'
_PROTECT = "pulumi.ResourceOptions(protect=True)"
_AFTER = """
cluster = Cluster("shop", ARGS)
sdk.RandomToken("child", {"length": 8}, pulumi.ResourceOptions(parent=cluster))
sdk.RandomToken("after", {"length": 8}, pulumi.ResourceOptions(depends_on=[cluster]))
"""


def _list_names(program):
    return {urn.rpartition("::")[2] for urn in program.list_urns()}


def _rename(name, alias):
    return f'Cluster("{name}", ARGS, pulumi.ResourceOptions(aliases=[{alias}]))'


def test_a_dependent_resource_waits_for_the_services(lab):
    program = Program(lab, _AFTER, web={**WEB, "image": "nginx:broken"})

    program.up("--continue-on-error", fails=True)
    early = _list_names(program)
    program.compose(web=WEB)
    program.up()
    program.compose(web={**WEB, "image": "nginx:1.28"})
    program.ada.must("up notes -s dev --yes")

    assert "child" in early
    assert "after" not in early
    assert "after" in _list_names(program)
    (child,) = [urn for urn in program.list_urns() if urn.endswith("::child")]
    assert "::azure-swarm:components:Cluster$" in child
    # Otherwise a command would treat the user's firewall as that of the hosts.
    assert not state.is_ours(child)


@pytest.mark.parametrize(
    "code",
    [
        f'Cluster("shop", ARGS, {_PROTECT})',
        pytest.param(
            _OUTER % _PROTECT
            + 'Cluster("shop", ARGS, pulumi.ResourceOptions(parent=outer))',
            marks=pytest.mark.long,
        ),
    ],
    ids=["option", "parent"],
)
def test_protect_blocks_a_destroy_but_no_release(lab, code):
    """Only the entries of `Cluster` and of Pulumi's own provider go, which store nothing."""
    program = Program(lab, code, api={"build": "api", "deploy": FAST})
    program.ada.code("v1", "deploy/api")
    program.up()
    program.ada.code("v2", "deploy/api")

    program.up()
    urns = program.list_urns()
    program.pulumi("destroy --yes --skip-preview", fails=True)

    deleted = {urn.rpartition("::")[2] for urn in urns - program.list_urns()}
    assert deleted <= {"shop", "default"}


@pytest.mark.long
def test_a_child_of_a_protected_cluster_releases_without_protection(fast_lab):
    code = """
    cluster = Cluster("shop", {**ARGS, "protect": True})
    model = read_compose_files("more", ["more.yaml"]).model
    opts = pulumi.ResourceOptions(parent=cluster, protect=False)
    ComposeStack("more", {"cluster": cluster.swarm, "model": model}, opts)
    """
    program = Program(fast_lab, code, web=WEB)
    program.compose_with_token("more.yaml", "first")
    program.ada.git("init")
    program.ada.commit()
    program.up()
    program.compose_with_token("more.yaml", "second")

    program.up()

    program.pulumi("destroy --yes --skip-preview", fails=True)
    assert "shop-manager-0" in _list_names(program)


def test_an_alias_that_renames_is_refused_but_one_that_moves_works(lab):
    program = Program(lab, _rename("shop", 'pulumi.Alias(name="gone")'), web=WEB)
    program.up()
    azure = lab._records.read_text()

    program.write(_rename("store", 'pulumi.Alias(name="shop")'))
    refusal = program.up(fails=True)
    moved = _rename("shop", 'pulumi.Alias(name="shop", parent=None)')
    program.write(_OUTER % None + moved.replace("aliases", "parent=outer, aliases"))
    program.up()

    assert "keep the old name" in refusal
    assert lab._records.read_text() == azure


@pytest.mark.long
def test_the_documented_providers_replace_the_default_ones(lab):
    page = manual.read_page("docs/api/programs.md")
    code = re.search(r"```python\n(import pulumi_azure_native.*?)```", page, re.DOTALL)
    program = Program(lab, f'{code[1]}Cluster("shop", ARGS, opts)', web=WEB, db=DB)
    disabled = {"config": {"pulumi:disable-default-providers": ["*"]}}
    file = program.ada.folder / "deploy/Pulumi.dev.yaml"
    file.write_text(f"{file.read_text()}\nconfig: {json.dumps(disabled['config'])}\n")

    program.up()

    program.up("--expect-no-changes")


@pytest.mark.long
def test_a_cluster_of_0_4_0_keeps_its_resources_and_tasks(lab, tmp_path):
    old = released_version.ReleasedVersion("edb76f0", tmp_path / "old")
    code = 'Cluster("shop", {**ARGS, "defaults_version": %d})'
    # Without a hostname, the upgrade would restart the database.
    program = Program(lab, code % 2, web=WEB, db=DB | {"hostname": "db"})
    old.must(program.ada, "pulumi up -s dev --yes --skip-preview")
    before = program.list_urns()
    tasks = set(program.machines.swarm.objects.tasks)
    program.write(code % 3)

    program.up()
    program.ada.must("up notes -s dev --yes")
    upgraded = program.list_urns()

    assert "urn:pulumi:dev::notes::azure-swarm:components:Cluster::shop" in upgraded
    # The jump host is replaced by one that installs security upgrades.
    assert {urn for urn in before if "::shop-net-jump-" not in urn} < upgraded
    assert set(program.machines.swarm.objects.tasks) == tasks


def test_a_refused_destroy_keeps_the_releases_of_the_built_in_program(lab):
    ada = lab.start({"web": WEB}, stacks=("prod",))
    ada.release("v1", "prod")

    refused = ada.pulumi("destroy -s prod --yes --skip-preview")

    assert "cannot be deleted" in refused.text
    assert "::swarm-releases" in ada.pulumi("stack export -s prod").text
