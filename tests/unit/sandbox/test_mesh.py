"""The replacement for IPVS: from the engine's services and tasks to iptables rules."""

import subprocess
import types

import pytest

from azure_swarm.sandbox.images.node import mesh

APP = "app-id"
INGRESS = "ingress-id"
PORTS = [
    {
        "Protocol": "tcp",
        "PublishedPort": 8080,
        "TargetPort": 80,
        "PublishMode": "ingress",
    },
    {"Protocol": "tcp", "PublishedPort": 9090, "TargetPort": 90, "PublishMode": "host"},
]
SERVICE = {
    "ID": "web",
    "Endpoint": {
        "Ports": PORTS,
        "VirtualIPs": [
            {"NetworkID": INGRESS, "Addr": "10.0.0.4/24"},
            {"NetworkID": APP, "Addr": "10.0.1.2/24"},
        ],
    },
}


def make_task(last, wanted="running", state="running"):
    attachments = [
        {"Network": {"ID": network}, "Addresses": [f"{prefix}.{last}/24"]}
        for network, prefix in ((INGRESS, "10.0.0"), (APP, "10.0.1"))
    ]
    return {
        "ServiceID": "web",
        "DesiredState": wanted,
        "Status": {"State": state},
        "NetworksAttachments": attachments,
    }


def test_a_service_is_balanced_over_its_tasks_on_each_network():
    ports = [("tcp", 8080, 80)]

    assert mesh.list_virtual_services([SERVICE], [make_task(8), make_task(7)]) == [
        mesh.VirtualService(INGRESS, "10.0.0.4", ["10.0.0.7", "10.0.0.8"], ports),
        mesh.VirtualService(APP, "10.0.1.2", ["10.0.1.7", "10.0.1.8"], ports),
    ]


@pytest.mark.parametrize(
    "task",
    [
        pytest.param(
            make_task(8, wanted="shutdown"), id="will stop, and is still running"
        ),
        pytest.param(make_task(8, state="starting"), id="is not running yet"),
        pytest.param(
            {**make_task(8), "ServiceID": "api"}, id="belongs to another service"
        ),
        pytest.param(
            {**make_task(8), "NetworksAttachments": None}, id="is on no network"
        ),
    ],
)
def test_a_task_gets_no_connections_if_it(task):
    services = mesh.list_virtual_services([SERVICE], [make_task(7), task])

    assert [service.tasks for service in services] == [["10.0.0.7"], ["10.0.1.7"]]


def test_a_service_without_virtual_addresses_is_not_balanced():
    assert (
        mesh.list_virtual_services([{"ID": "web", "Endpoint": {}}], [make_task(7)])
        == []
    )


def test_the_tasks_behind_a_virtual_address_take_turns():
    script = mesh.render_network(
        [mesh.VirtualService(APP, "10.0.1.2", ["10.0.1.7", "10.0.1.8"])]
    )

    assert "ip address replace 10.0.1.2/32 dev eth0\n" in script
    assert [line for line in script.splitlines() if line.startswith("-A MESH")] == [
        "-A MESH -d 10.0.1.2 -m statistic --mode nth --every 2 --packet 0 -j DNAT "
        "--to-destination 10.0.1.7",
        "-A MESH -d 10.0.1.2 -j DNAT --to-destination 10.0.1.8",
    ]


def test_the_address_of_a_deleted_service_is_given_up():
    listed = ("10.0.1.4/24", "10.0.1.2/32", "10.0.1.5/32")
    lines = "".join(f"9: eth0    inet {one} scope global eth0\n" for one in listed)
    ip = f'ip() {{ [ "$1" = -o ] && printf "{lines}" || echo "$@"; }}\n'
    script = mesh.render_network([mesh.VirtualService(APP, "10.0.1.2", ["10.0.1.5"])])
    addresses = script.partition("echo 1 >/proc")[0]

    changes = subprocess.check_output(["sh", "-ec", ip + addresses], text=True)

    assert changes.splitlines() == [
        "address replace 10.0.1.2/32 dev eth0",
        "address delete 10.0.1.5/32 dev eth0",
    ]


def test_a_published_port_leads_to_the_port_of_the_tasks():
    balanced = [
        mesh.VirtualService(INGRESS, "10.0.0.4", ["10.0.0.7"], [("tcp", 8080, 80)])
    ]

    assert (
        "-A MESH -p tcp --dport 8080 -j DNAT --to-destination 172.18.0.2\n"
        in mesh.render_host(balanced, "172.18.0.2")
    )
    assert (
        "-A MESH -i eth1 -p tcp --dport 8080 -j DNAT --to-destination 10.0.0.7:80\n"
        in mesh.render_ingress(balanced)
    )


def test_a_published_port_without_tasks_has_no_rule():
    assert "dport" not in mesh.render_ingress(
        [mesh.VirtualService(INGRESS, "10.0.0.4", [], [("tcp", 8080, 80)])]
    )


def test_a_worker_is_not_asked_for_the_swarm(monkeypatch, tmp_path):
    monkeypatch.setattr(mesh, "CONTROL", tmp_path / "control.sock")
    requests = []

    mesh.publish(types.SimpleNamespace(get=requests.append))

    assert requests == []


def test_a_file_without_a_namespace_is_not_entered(monkeypatch, tmp_path, capfd):
    monkeypatch.setattr(mesh, "NAMESPACES", tmp_path)
    (tmp_path / "lb_job").touch()

    mesh._apply({}, "lb_job", "true")

    assert capfd.readouterr().err == ""
