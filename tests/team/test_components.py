"""Programs that combine the components without `Cluster`, under plain `pulumi`."""

import json
import re
from unittest import mock

import pytest

from azure_swarm.components.network import ingress
from azure_swarm.components.swarm.volumes import disk_volumes
from azure_swarm.sandbox import home
from tests import checkout, variations
from tests.team import released_version, test_shared_group
from tests.team.own_programs import DB, FAST, WEB, Program

_EXAMPLE = (checkout.ROOT / "examples/components/__main__.py").read_text()
# As the reference of 0.4.0 describes it.
_LISTED = """
from azure_swarm.components.host.container_host import ContainerHost
from azure_swarm.components.network.network import ClusterNetwork
from azure_swarm.components.swarm.volume_disk import VolumeDisk

model = read_compose_files("notes", ["compose.yaml"]).model
net = ClusterNetwork("net", {"access_options": ACCESS})
size = pulumi.Config().get("size") or "Standard_B2als_v2"
manager = ContainerHost("manager-0", {"network": net, "size": size})
worker = ContainerHost("worker-0", {"network": net, "size": size})
swarm = SwarmCluster("swarm", {"managers": [manager], "workers": [worker]})
VolumeDisk("volumes", {"network": net, "host": worker, "cluster": swarm, "size_gib": 64,
                       "services": {"notes_db": ["notes_data"]}})
ComposeStack("notes", {"cluster": swarm, "model": model})
"""
_SELECTED = _LISTED.replace('"services": {"notes_db": ["notes_data"]}', "").replace(
    '"workers":', '"applications": [model], "storage_host": worker, "workers":'
)


def _place_on(role):
    placement = {"constraints": [f"node.role == {role}"]}
    return {**DB, "deploy": {**DB["deploy"], "placement": placement}}


def _write_rows(program):
    program.machines.volumes.write_rows()
    rows = program.machines.volumes.read("notes_db")
    assert rows
    return set(rows)


def _assert_on_disk(program, rows, service="notes_db", volume="notes_data"):
    volumes = program.machines.volumes
    volumes.write_rows()
    assert rows < set(volumes.read(service))
    assert volumes.read(service) == volumes.read_disk(volume)


def _replace_hosts(program):
    before = set(program.machines.swarm.nodes)
    program.pulumi("config set size Standard_B2as_v2")
    program.up()
    assert before.isdisjoint(program.machines.swarm.nodes)


def test_the_example_replaces_every_host_with_its_rows_and_waits_for_the_balancer(
    fast_lab,
):
    program = Program(fast_lab, _EXAMPLE, web=WEB, db=DB)
    program.up()
    rows = _write_rows(program)
    start = len(program.machines.changes)

    _replace_hosts(program)

    _assert_on_disk(program, rows)
    machines = program.machines
    times = dict(zip(machines.changes[start:], machines.times[start:], strict=True))
    waited = times["POST /swarm/leave"] - times["stop traffic"]
    assert waited >= ingress.NOTICE_SECONDS - 1


def test_a_new_volume_name_gets_the_rows_and_a_renamed_application_is_refused(fast_lab):
    program = Program(fast_lab, _EXAMPLE, db=DB)
    program.up()
    rows = _write_rows(program)

    program.compose(db={**DB, "volumes": ["other:/data"]})
    program.up()
    program.write(_EXAMPLE.replace('"notes"', '"memos"'))

    assert "To rename a service, mount 'notes_other'" in program.up(fails=True)
    _assert_on_disk(program, rows, volume="notes_other")


def test_a_listed_volume_is_on_the_disk_and_survives_its_host(fast_lab):
    program = Program(fast_lab, _LISTED, db=DB)
    program.up()
    rows = _write_rows(program)

    _replace_hosts(program)

    _assert_on_disk(program, rows)


@pytest.mark.parametrize("role", variations.first(["manager", "worker"]))
@pytest.mark.parametrize(
    "code", variations.first([_LISTED, _SELECTED]), ids=["listed", "selected"]
)
def test_a_listed_volume_that_was_left_on_a_host_is_copied(fast_lab, role, code):
    """Up to 0.4.0, the disk was attached, but the service did not use it."""
    program = Program(fast_lab, _LISTED, db=_place_on(role))
    with mock.patch.object(disk_volumes, "put_listed_on_disk"):
        program.up()
    rows = _write_rows(program)
    program.write(code)
    program.compose(db=DB)

    preview = program.pulumi("preview")
    program.up()

    # The disk travels to another host only to fetch the files.
    assert ("volumes are copied to the data disk" in preview) is (role == "worker")
    assert ("the data disk moves" in preview) is (role == "manager")
    _assert_on_disk(program, rows)


@pytest.mark.long
def test_the_rows_that_0_4_0_left_on_a_host_are_copied(lab, tmp_path):
    old = released_version.ReleasedVersion("edb76f0", tmp_path / "old")
    program = Program(lab, _LISTED, db=DB)
    old.must(program.ada, "pulumi up -s dev --yes --skip-preview")
    rows = _write_rows(program)
    assert program.machines.volumes.read_disk("notes_data") == []
    program.write(_LISTED.replace('"workers":', '"defaults_version": 3, "workers":'))

    program.up()

    _assert_on_disk(program, rows)
    _replace_hosts(program)
    _assert_on_disk(program, rows)


@pytest.mark.parametrize(
    "listed",
    variations.first(['{"db": ["data"]}', '{"notes_db": ["notes_data"]}']),
    ids=["short", "part"],
)
def test_a_wrong_list_is_refused_with_the_right_one(fast_lab, listed):
    code = _LISTED.replace('{"notes_db": ["notes_data"]}', listed)
    program = Program(fast_lab, code, db={**DB, "volumes": ["data:/a", "other:/b"]})

    advice = re.search(
        r"services\[(.*)\] of VolumeDisk to (.*)\.", program.up(fails=True)
    )
    program.write(code.replace(listed, "{{{}: {}}}".format(*advice.groups())))
    program.up()

    assert {"notes_data", "notes_other"} <= program.machines.volumes.disk.keys()


_DISK = re.search(r"(?s)VolumeDisk\(.*?\}\)\n", _LISTED)[0]


@pytest.mark.parametrize(
    ("code", "db", "refusal"),
    variations.first(
        [
            (_LISTED, _place_on("manager"), "'notes_db' cannot use the data disk"),
            (_LISTED, {**DB, "deploy": {"replicas": 2}}, "cannot use the data disk"),
            (_LISTED.replace(_DISK, "") + _DISK, DB, "declared after the VolumeDisk"),
            (
                re.sub(r"(?s)VolumeDisk\(.*?\}\)", "", _SELECTED),
                DB,
                "the VolumeDisk first",
            ),
            (
                _SELECTED.replace('"host": worker', '"host": manager'),
                DB,
                "storage_host",
            ),
            (
                _SELECTED.replace('"storage_host": worker,', ""),
                DB,
                "must be given, unless",
            ),
            (
                _SELECTED.replace('"applications": [model],', ""),
                DB,
                "with applications",
            ),
        ]
    ),
    ids=["placement", "replicas", "late", "no disk", "host", "no host", "no models"],
)
def test_a_disk_that_would_store_nothing_is_refused(fast_lab, code, db, refusal):
    assert refusal in Program(fast_lab, code, db=db).up(fails=True)


@pytest.mark.parametrize(
    ("code", "reason"),
    variations.first(
        [(_SELECTED, "the swarm's applications"), (_LISTED, "services of VolumeDisk")]
    ),
    ids=["selected", "listed"],
)
def test_a_volume_that_stays_off_the_disk_gets_a_warning(fast_lab, code, reason):
    more = 'ComposeStack("more", {"cluster": swarm, "model": read_compose_files("more", ["compose.yaml"]).model})'
    program = Program(fast_lab, code + more, db=DB)

    warned = re.findall(r"'(\w+)': service 'db' keeps its volumes(.*)", program.up())

    assert [(name, reason in text) for name, text in warned] == [("more", True)]


def test_a_second_copy_of_a_model_is_refused_before_any_change(fast_lab):
    again = '"model": az.read_compose_files("notes", ["compose.yaml"]).model'
    program = Program(fast_lab, _EXAMPLE.replace('"model": notes', again), db=DB)

    assert "pass the same model to both" in program.up(fails=True)
    assert not [urn for urn in program.list_urns() if "azure-native:" in urn]

    program.write(_EXAMPLE)
    program.up()
    _assert_on_disk(program, _write_rows(program))


_GPU = {"placement": {"constraints": ["node.labels.gpu == true"]}, **FAST}
_LARGE = {"resources": {"reservations": {"memory": "64G"}}}


@pytest.mark.long
def test_a_service_that_fits_on_no_host_is_refused_before_it_stops(fast_lab):
    program = Program(fast_lab, _EXAMPLE, worker={"image": "box:1", "deploy": FAST})
    program.up()
    tasks = set(program.machines.swarm.objects.tasks)

    for deploy in (_LARGE, _GPU):
        program.compose(worker={"image": "box:1", "deploy": deploy})
        refusal = program.up(fails=True)
        assert "service 'worker' fits on none of 2 nodes" in refusal
    assert set(program.machines.swarm.objects.tasks) == tasks

    assert "the label in labels of HostPlan or SwarmCluster" in refusal
    labels = '"labels": {worker.host_name: {"gpu": "true"}}, "workers":'
    program.write(_EXAMPLE.replace('"workers":', labels))
    program.up()


@pytest.mark.long
def test_a_secret_may_wait_for_another_application(fast_lab):
    code = _SELECTED.replace("[model]", "[model, api]")
    code = code.replace(
        "net = ", 'api = read_compose_files("api", ["api.yaml"]).model\nnet = '
    )
    code = code.replace("ComposeStack(", "first = ComposeStack(")
    code += """
token = sdk.RandomToken("t", {"length": 8}, pulumi.ResourceOptions(depends_on=[first]))
ComposeStack("api", {"cluster": swarm, "model": api, "secrets": {"token": token.id}})
"""
    db = {**DB, "image": "postgres:17", "environment": {"POSTGRES_PASSWORD": "first"}}
    db["volumes"] = ["data:/var/lib/postgresql/data"]
    program = Program(fast_lab, code, db=db)
    program.compose_with_token("api.yaml", "first")

    program.up()

    assert any(urn.endswith("::api_api") for urn in program.list_urns())


def test_one_variable_of_the_example_chooses_the_public_port(fast_lab):
    code = _EXAMPLE.replace("port = 80", "port = 3000")
    db = {**DB, "ports": ["5432:5432"]}
    program = Program(fast_lab, code, web={**WEB, "ports": ["3000:80"]}, db=db)

    program.up()

    state = program.pulumi("stack export")
    assert re.search(r'"url": "http://[^"]+:3000"', state)
    assert set(re.findall(r'"frontendPort": (\d+)', state)) == {"3000"}
    opened = set(re.findall(r'"destinationPortRange": "(\d+)"', state))
    assert opened & {"80", "3000", "5432"} == {"3000"}


_ZONAL = _EXAMPLE.replace('"size": size}', '"size": size, "zone": "1"}')


@pytest.mark.long
@pytest.mark.parametrize("disk", ["", ', "disk_type": "Premium_ZRS"'])
def test_hosts_in_a_zone_get_a_disk_that_they_can_attach(fast_lab, disk):
    code = _ZONAL.replace('"size_gib": 32', f'"size_gib": 32{disk}')
    program = Program(fast_lab, code, db=DB)

    program.up()

    _assert_on_disk(program, _write_rows(program))


@pytest.mark.long
def test_a_new_disk_that_its_host_cannot_attach_is_refused(fast_lab):
    code = _ZONAL.replace('"size_gib": 32', '"size_gib": 32, "zone_redundant": False')
    program = Program(fast_lab, code, db=DB)

    refusal = program.up(fails=True)
    created = [urn for urn in program.list_urns() if "azure-native:" in urn]
    program.write(code.replace("False", "True"))
    program.up()
    program.write(code)

    assert "zone_redundant must be True, because the host is in zone 1" in refusal
    assert created == []
    program.up("--expect-no-changes")


_SHARED = _EXAMPLE.replace(
    '"open_ports":',
    '"network_options": {"existing_resource_group": "a"}, "open_ports":',
)
_RENAMED_HOSTS = ('"manager-0", "worker-0"', '"manager-1", "worker-1"')


@pytest.mark.parametrize(
    ("code", "hosts"),
    variations.first(
        [(_SHARED, ("", "")), (_SHARED, _RENAMED_HOSTS), (_EXAMPLE, _RENAMED_HOSTS)]
    ),
    ids=["existing group", "with its hosts", "own group"],
)
def test_a_renamed_network_is_refused_before_any_change(fast_lab, code, hosts):
    test_shared_group.put(
        fast_lab, f"/subscriptions/{home.SUBSCRIPTION}/resourceGroups/a"
    )
    program = Program(fast_lab, code, web=WEB, db=DB)
    program.up()
    azure = fast_lab._records.read_text()

    program.write(code.replace('"net"', '"network"').replace(*hosts))
    refusal = program.up(fails=True)
    program.write(code)

    assert "a renamed network is a new network. Keep the old name." in refusal
    assert fast_lab._records.read_text() == azure
    program.up("--expect-no-changes")


_SOURCE = """
token = sdk.RandomToken(
    "source", {"length": %d}, pulumi.ResourceOptions(delete_before_replace=True)
)
values = {"variables": {"TOKEN": token.value}, "secrets": %s}
Cluster("shop", {**ARGS, **values})
"""


def _read_web(program):
    resources = json.loads(program.pulumi("stack export"))["deployment"]["resources"]
    (web,) = [one for one in resources if one["type"] == "swarm:index:Service"]
    return web["inputs"]["spec"]


@pytest.mark.parametrize(
    ("section", "entry", "secrets"),
    variations.first(
        [
            ("secrets", {"file": "token"}, '{"token": token.value}'),
            ("secrets", {"environment": "TOKEN"}, "{}"),
            ("configs", {"content": "token=${TOKEN}"}, "{}"),
        ]
    ),
    ids=["secret", "variable", "config"],
)
def test_a_source_that_is_deleted_first_does_not_delete_what_services_use(
    fast_lab, section, entry, secrets
):
    program = Program(fast_lab, _SOURCE % (8, secrets))
    content = {
        "services": {"web": {**WEB, section: ["token"]}},
        section: {"token": entry},
    }
    program.ada.write("deploy/compose.yaml", json.dumps(content))
    program.up()
    before = _read_web(program)

    program.write(_SOURCE % (9, secrets))
    program.up()

    assert _read_web(program) != before
    program.up("--expect-no-changes")
