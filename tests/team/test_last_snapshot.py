"""A data disk never goes without a copy, unless `allowDataLoss` lists its volumes."""

import json
import re
from unittest import mock

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.operate import clouds
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.types import host_ready
from azure_swarm.providers.swarm.volumes import managed_disk
from azure_swarm.sandbox import rights, store, topology
from tests import checkout
from tests.team import notes, test_shared_group
from tests.team.ahead import unwrap
from tests.team.own_programs import DB, WEB, Program

_CLUSTER = 'Cluster("c", ARGS)'
_COMPONENTS = (checkout.ROOT / "examples/components/__main__.py").read_text()
_DESTROY = "destroy --yes --skip-preview"


@pytest.fixture
def ada(fast_lab):
    return notes.deploy(fast_lab, {"db": notes.DATABASE}, notes.VOLUMES)


def _list_records(lab, token):
    return store.Store(lab._records).list_of(token)


def _list_copies(lab):
    return [record.id for record in _list_records(lab, topology.SNAPSHOT)]


def _read_secret(lab):
    (secret,) = Service(lab.specs()["notes_db"]).secrets
    return lab.machines["dev"].swarm.objects.contents[secret["SecretID"]].decode()


def _deny_other_groups(person):
    """Give a person a role on the stack's own resource group alone."""
    (disk,) = _list_records(person.lab, topology.DISK)
    person.variables[rights.SCOPES] = disk.id.partition("/providers/")[0]


def test_a_removed_cluster_leaves_a_snapshot_with_its_last_writes(lab):
    program = Program(lab, _CLUSTER, db=DB)
    program.up()
    take = managed_disk.ManagedDisk.take_snapshot
    machines = []

    async def count_machines(disk, snapshot_id):
        machines.append(len(_list_records(lab, topology.MACHINE)))
        return await take(disk, snapshot_id)

    program.write("")
    with mock.patch.object(managed_disk.ManagedDisk, "take_snapshot", count_machines):
        text = program.up()

    (copy,) = _list_copies(lab)
    assert machines == [2, 0]
    assert _list_records(lab, topology.DISK) == []
    assert "keeps the data disk's volumes: notes_data. It costs about 0.05 USD" in text
    assert f"az snapshot delete --ids {copy}" in text
    assert "declares a VolumeDisk, set its input source instead" in text
    assert "Restored databases keep their old passwords" in text

    name, source = re.search(r"from it, set (\w+) to (\S+)", text).groups()
    program.write(f'Cluster("c", ARGS | {{"{name}": "{source}"}})')
    program.up()
    (disk,) = _list_records(lab, topology.DISK)
    assert disk.inputs["creationData"]["sourceResourceId"] == copy


@pytest.mark.parametrize(
    "code",
    [_CLUSTER, pytest.param(_COMPONENTS, marks=pytest.mark.long)],
    ids=["cluster", "components"],
)
def test_without_the_right_destroy_deletes_nothing_and_both_ways_work(lab, code):
    program = Program(lab, code, web=WEB, db=DB)
    program.up()
    urns = program.list_urns()
    records = lab._records.read_text()
    _deny_other_groups(program.ada)

    text = unwrap(program.pulumi(_DESTROY, fails=True))

    assert program.list_urns() == urns
    assert lab._records.read_text() == records
    assert re.search(
        r"right to create snapshots in the resource group \S+-backups", text
    )
    advice = r"set allow_data_loss to (\[.*?\]), and deploy the cluster"
    volumes = re.search(advice, text)[1]
    assert json.loads(volumes) == ["notes_data"]
    consent = f'"allow_data_loss": {volumes}'
    code = code.replace("ARGS", f"ARGS | {{{consent}}}")
    program.write(code.replace('"managers":', f'{consent}, "managers":'))
    program.up()
    program.pulumi(_DESTROY)
    assert json.loads(lab._records.read_text()) == []


def test_the_command_removes_a_cluster_only_with_its_snapshot(lab):
    code = """
    from azure_swarm import make_plan
    Cluster("c", ARGS | {"hosts": make_plan(managers=1, workers=2)})
    """
    program = Program(lab, code, web=WEB, db=DB)
    program.up()
    records = lab._records.read_text()
    (record,) = [urn for urn in program.list_urns() if "ReleaseRecord" in urn]
    _deny_other_groups(program.ada)
    program.write("")

    assert program.ada.run("up --yes").code

    assert lab._records.read_text() == records
    assert record in program.list_urns()
    del program.ada.variables[rights.SCOPES]
    assert program.ada.must("up --yes").last == "Stack dev no longer has a swarm."
    assert len(_list_copies(lab)) == 1


def test_down_says_what_it_keeps_and_backups_finds_it(ada):
    unconfirmed = ada.run("down")
    assert unconfirmed.code != 0
    assert "deletes the data disk with its volumes (notes_data)" in unconfirmed.text
    assert "A last snapshot of it stays" in unconfirmed.text
    assert _list_copies(ada.lab) == []

    destroyed = ada.must("down --yes")

    (copy,) = _list_copies(ada.lab)
    assert f"az snapshot delete --ids {copy}" in unwrap(destroyed.text)
    assert f"storageSource: {copy}" in ada.must("backups").text


def test_a_stack_from_the_last_snapshot_keeps_its_generated_secrets(any_lab):
    ada = any_lab.start(
        {"db": notes.DATABASE | {"secrets": ["db.password"]}},
        {"password.example": "change-me"},
        volumes=notes.VOLUMES,
        secrets={"db.password": {"file": "password.example"}},
    )
    ada.must("up --yes")
    password = _read_secret(any_lab)

    text = unwrap(ada.must("down --yes").text)
    ada.set("dev", storageSource=re.search(r"set storageSource to (\S+)", text)[1])
    ada.commit()
    ada.must("up --yes")

    assert len(password) == 32
    assert _read_secret(any_lab) == password
    assert "Saved the generated secrets (notes_db.password)" in text
    assert password not in text + (ada.folder / "deploy/Pulumi.dev.yaml").read_text()


def test_down_follows_the_setting_without_an_update(ada):
    records = ada.lab._records.read_text()
    _deny_other_groups(ada)

    refused = ada.run("down --yes")

    assert refused.code != 0
    assert ada.lab._records.read_text() == records
    advice = r"set allowDataLoss to (\[.*?\])\. Then repeat"
    ada.set("dev", allowDataLoss=json.loads(re.search(advice, unwrap(refused.text))[1]))
    assert "Only its backups stay" in ada.must("down --yes").text
    assert json.loads(ada.lab._records.read_text()) == []


def test_a_consent_that_was_withdrawn_since_the_last_update_does_not_count(ada):
    ada.set("dev", allowDataLoss=["notes_data"])
    ada.must("up --yes")
    ada.set("dev", allowDataLoss=None)

    ada.must("down --yes")

    assert len(_list_copies(ada.lab)) == 1


def test_a_volume_that_no_service_mounts_any_more_still_gets_its_copy(ada):
    ada.compose(
        {"db": notes.DATABASE, "box": DB | {"volumes": ["new:/data"]}},
        volumes={"data": {}, "new": {}},
    )
    ada.must("up --yes")
    ada.compose({"box": DB | {"volumes": ["new:/data"]}}, volumes={"new": {}})
    ada.must("up --yes")
    ada.set("dev", allowDataLoss=["notes_new"])

    text = ada.must("down --yes").text

    assert "volumes: notes_data, notes_new" in unwrap(text)
    assert len(_list_copies(ada.lab)) == 1


def test_the_snapshot_needs_no_host(ada):
    ada.lab.machines["dev"].all.clear()

    ada.must("down --yes")

    assert len(_list_copies(ada.lab)) == 1


def test_a_disk_that_no_service_has_used_needs_no_snapshot(fast_lab):
    ada = fast_lab.start({"db": notes.DATABASE}, volumes=notes.VOLUMES)
    failure = kit.ResourceError("The host has not booted.")
    with mock.patch.object(host_ready.HostReady, "create", side_effect=failure):
        assert ada.run("up --yes").code
    assert _list_records(fast_lab, topology.DISK)

    ada.must("down --yes")

    assert json.loads(fast_lab._records.read_text()) == []


def test_a_stack_whose_first_release_has_failed_is_guarded(any_lab):
    program = Program(any_lab, _CLUSTER, db=DB, web=WEB | {"image": "nginx:broken"})
    program.up(fails=True)

    program.pulumi(_DESTROY)

    assert len(_list_copies(any_lab)) == 1


def test_a_refused_down_keeps_the_service_of_a_failed_release_in_the_state(lab):
    program = Program(lab, _CLUSTER, db=DB, web=WEB | {"image": "nginx:broken"})
    program.up(fails=True)
    urns = program.list_urns()
    _deny_other_groups(program.ada)

    refused = program.ada.run("down --yes")

    assert refused.code
    assert "its last snapshot could not be taken" in unwrap(refused.text)
    assert program.list_urns() == urns


def test_a_disk_that_is_gone_already_does_not_block_down(ada):
    gone = resource_manager.RequestRefused(404, "ResourceNotFound")

    with mock.patch.object(managed_disk.ManagedDisk, "read", side_effect=gone):
        ada.must("down --yes")

    assert json.loads(ada.lab._records.read_text()) == []


def test_the_sandbox_keeps_nothing(ada):
    with mock.patch.object(clouds.Azure, "is_real", False):
        ada.must("down --yes")

    assert json.loads(ada.lab._records.read_text()) == []


def test_in_an_existing_group_the_snapshot_stays_in_that_group(fast_lab):
    ada = test_shared_group.start(fast_lab)
    theirs = set(_list_copies(fast_lab))
    ada.must("up --yes")

    ada.must("down --yes")

    (copy,) = set(_list_copies(fast_lab)) - theirs
    assert test_shared_group.list_backups(ada) == [copy]


def test_a_service_may_depend_on_the_disk_and_on_its_cluster(any_lab):
    code = """
    cluster = Cluster("c", ARGS)
    model = read_compose_files("more", ["more.yaml"]).model
    after = pulumi.ResourceOptions(depends_on=[cluster, cluster.disk])
    ComposeStack("more", {"cluster": cluster.swarm, "model": model}, after)
    """
    program = Program(any_lab, code, db=DB)
    program.ada.write("deploy/more.yaml", "services: {api: {image: 'nginx:1.27'}}")

    program.up()

    assert len(program.machines.swarm.objects.list_specs()) == 2


@pytest.mark.long
@pytest.mark.parametrize("protect", [False, True])
def test_one_application_is_released_beside_later_resources(lab, protect):
    code = f"""
    for name in ("east", "west"):
        Cluster(name, ARGS | {{"protect": {protect}}})
    sdk.RandomToken("later", {{"length": 32}})
    """
    program = Program(lab, code, web=WEB, db=DB)
    program.up()
    urns = program.list_urns()
    program.compose(web=WEB | {"image": "nginx:1.28"}, db=DB)

    program.ada.must("up notes --yes")

    assert program.list_urns() == urns
    assert all("/before-up-" in copy for copy in _list_copies(lab))
    for machines in lab._machines_by_ca.values():
        assert "nginx:1.28" in json.dumps(machines.swarm.objects.list_specs())


def test_a_disk_that_0_5_0_has_deployed_does_not_go_without_a_copy(lab, old):
    program = Program(lab, 'Cluster("c", ARGS | {"defaults_version": 3})', db=DB)
    old.must(program.ada, f"pulumi {notes.PLAIN_UP}")
    program.write("")

    refused = program.ada.run("up --yes")
    assert refused.code
    assert "Deploy the program once with that cluster" in refused.text
    text = program.ada.must("down --yes").text

    (copy,) = _list_copies(lab)
    assert f"az snapshot delete --ids {copy}" in text


@pytest.mark.long
def test_a_cluster_that_0_5_0_has_deployed_can_go_after_one_update(lab, old):
    program = Program(lab, 'Cluster("c", ARGS | {"defaults_version": 3})', db=DB)
    old.must(program.ada, f"pulumi {notes.PLAIN_UP}")

    program.ada.must("up --yes")
    program.write("")
    program.ada.must("up --yes")

    assert sum("/last-" in copy for copy in _list_copies(lab)) == 1
    assert _list_records(lab, topology.DISK) == []
