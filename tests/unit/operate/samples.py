"""A healthy stack and a host that passes the audit, in which tests change one thing."""

import copy
import datetime
import json
from typing import Any

from azure_swarm import boot
from azure_swarm.hints import Hints
from azure_swarm.operate import audit
from azure_swarm.operate.health import endpoints
from azure_swarm.operate.health.observations import Host, HostReport, Observation, Swarm
from azure_swarm.operate.hosts import host_script
from azure_swarm.operate.stack import state

NOW = 1_764_000_000.0
_SOCKETS = ("/var/run/docker.sock", "/run/containerd/containerd.sock")
IMAGE = "registry/shop/web@sha256:0123456789abcdef"


def make_node(
    name: str, role: str = "worker", state: str = "ready", **spec: Any
) -> dict[str, Any]:
    """Return a node as the Engine API describes it.

    Managers are reachable, and manager-0 is the leader.
    """
    manager = {
        "Leader": name == "manager-0",
        "Reachability": "reachable",
        "Addr": "10.0.0.1:2377",
    }
    node = {
        "ID": f"id-{name}",
        "Spec": {"Role": role, "Availability": "active", "Labels": {}, **spec},
        "Description": {
            "Hostname": name,
            "Resources": {"NanoCPUs": 2_000_000_000, "MemoryBytes": 4 * 2**30},
            "Engine": {"EngineVersion": "20.10.24"},
        },
        "Status": {"State": state, "Addr": "10.0.0.1"},
    }
    return {**node, "ManagerStatus": manager} if role == "manager" else node


def make_spec(replicas: int = 1, **placement: Any) -> dict[str, Any]:
    """Return the spec of a service as the state has it."""
    task = {"ContainerSpec": {"Image": IMAGE}, "Placement": placement}
    return {"Mode": {"Replicated": {"Replicas": replicas}}, "TaskTemplate": task}


def make_service(
    spec: dict[str, Any], name: str = "shop_web", **rest: Any
) -> dict[str, Any]:
    """Return a service as the Engine API describes it."""
    counted = {"RunningTasks": 1, "DesiredTasks": 1}
    return {
        "ID": f"id-{name}",
        "Spec": {**spec, "Name": name},
        "ServiceStatus": counted,
        **rest,
    }


def format_time(age: float) -> str:
    """Return the time that was some seconds ago, as the Engine API writes it."""
    time = datetime.datetime.fromtimestamp(NOW - age, datetime.UTC)
    return f"{time:%Y-%m-%dT%H:%M:%S.%f}000Z"


def make_task(state: str = "running", number: int = 1, **rest: Any) -> dict[str, Any]:
    """Return a task of shop_web as the Engine API describes it; a higher number is later."""
    return {
        "ID": f"task-{number}",
        "ServiceID": "id-shop_web",
        "Slot": 1,
        "CreatedAt": format_time(3600 - 60 * number + 50),
        "NodeID": "id-worker-0",
        "Spec": make_spec()["TaskTemplate"],
        "DesiredState": "running" if state in ("running", "pending") else "shutdown",
        "Status": {
            "State": state,
            "Timestamp": f"2025-11-24T15:{number:02}:00.123456789Z",
        },
        **rest,
    }


def make_timed_task(
    state: str, created: int, changed: int, **rest: Any
) -> dict[str, Any]:
    """Return a task by the seconds since its creation, and since it reached its state."""
    desired = {"ready": "ready", "starting": "running", "running": "running"}
    return make_task(
        ID=f"task-{created}",
        CreatedAt=format_time(created),
        DesiredState=desired.get(state, "shutdown"),
        Status={"State": state, "Timestamp": format_time(changed)},
        **rest,
    )


def make_host(name: str, **rest: Any) -> Host:
    """Return a host that answers."""
    role = {"ControlAvailable": name.startswith("manager"), "NodeAddr": "10.0.0.1"}
    report = HostReport(
        ports={"80": "ready"},
        disks={"/": 0.2},
        expiries={"swarm node": NOW + 60 * 86_400},
    )
    return Host(name, **{"info": {"Swarm": role}, "report": report, **rest})


def make_expired_host(name: str) -> Host:
    """Return a host that was stopped until its swarm certificate had expired."""
    error = (
        "certificate (1 - x) not valid after Sat, 22 Nov 2025: x509: "
        "certificate has expired or is not yet valid: "
    )
    return make_host(
        name,
        info={
            "Swarm": {"LocalNodeState": "error", "Error": error, "NodeAddr": "10.0.0.1"}
        },
    )


def make_observation(**changes: Any) -> Observation:
    """Return the snapshot of a manager, a worker and a service, all healthy."""
    desired = state.DesiredSwarm(
        {
            "manager-0": {"host": "manager-0", "role": "manager"},
            "worker-0": {"host": "worker-0", "role": "worker"},
        },
        {"shop_web": make_spec()},
    )
    healthy: dict[str, Any] = {
        "commands": Hints("dev", "sandbox"),
        "desired": desired,
        "hosts": [make_host("manager-0"), make_host("worker-0")],
        "swarm": make_swarm(),
        "urls": {"shop_web:80": "http://a/"},
        "answers": {"shop_web:80": endpoints.Answer("200 in 3 ms", True)},
        "now": NOW,
    }
    return Observation(**{**healthy, **changes})


def make_swarm(**changes: Any) -> Swarm:
    """Return a healthy swarm."""
    healthy: dict[str, Any] = {
        "manager": "manager-0",
        "nodes": [make_node("manager-0", "manager"), make_node("worker-0")],
        "services": [make_service(make_spec())],
        "tasks": [make_task()],
    }
    return Swarm(**{**healthy, **changes})


def make_container() -> dict[str, Any]:
    """Return a container as the engine describes it."""
    limits = {
        "Memory": 2**26,
        "NanoCpus": 10**9,
        "PidsLimit": 64,
        "ReadonlyRootfs": True,
    }
    return {
        "Id": "c1",
        "Name": "/shop_web.1.abc",
        "AppArmorProfile": "docker-default",
        "State": {"Health": {"Status": "healthy"}},
        "Config": {
            "Image": "shop/web@sha256:1",
            "Labels": {"com.docker.swarm.service.name": "shop_web"},
        },
        "HostConfig": {"NetworkMode": "default", **limits},
        "Mounts": [{"Type": "volume", "Source": "data", "Destination": "/data"}],
        "NetworkSettings": {
            "Ports": {"8080/tcp": [{"HostIp": "10.0.0.4", "HostPort": "8080"}]},
            "Networks": {"in": {}},
        },
    }


# From `iptables -S` on a host.
_FIREWALL = """\
-A INPUT -j CONTAINERS
-A CONTAINERS -d 169.254.169.254/32 -j REJECT --reject-with icmp-port-unreachable
-A CONTAINERS -d 168.63.129.16/32 -p tcp -m multiport --dports 80,32526 \
-j REJECT --reject-with icmp-port-unreachable
-A DOCKER-USER -j CONTAINERS
-A HOST-PORTS -p tcp -m tcp --dport 22 -j REJECT --reject-with icmp-port-unreachable
-A HOST-PORTS -p tcp -m tcp --dport 2377 -j REJECT --reject-with icmp-port-unreachable
-A HOST-PORTS -p tcp -m tcp --dport 7946 -j REJECT --reject-with icmp-port-unreachable
-A HOST-PORTS -p tcp -m tcp --dport 9180 -j REJECT --reject-with icmp-port-unreachable
"""


def make_audit_report() -> dict[str, Any]:
    """Return the report of a manager that passes every rule."""
    files = {
        path: {"owner": "root:root", "mode": "644"}
        for path in host_script.AUDITED_FILES
        if "sysconfig" not in path
    }
    files |= {path: {"owner": "root:root", "mode": "660"} for path in _SOCKETS}
    files["/var/run/docker.sock"]["owner"] = "root:docker"
    spec = {
        "EncryptionConfig": {"AutoLockManagers": True},
        "CAConfig": {"NodeCertExpiry": 7_776_000_000_000_000},
    }
    host_files = boot.Software().make_host_files()
    return {
        "info": {
            "Driver": "overlay2",
            "LoggingDriver": "syslog",
            "SecurityOptions": ["name=seccomp,profile=default", "name=userns"],
            "Plugins": {"Authorization": ["opa"]},
            "ServerVersion": "20.10.24",
            "LiveRestoreEnabled": True,
            "Swarm": {
                "LocalNodeState": "inactive",
                "ControlAvailable": True,
                "Managers": 3,
            },
        },
        "arguments": ["dockerd", "-H", "fd://"],
        "daemon": {
            **json.loads(host_files["/etc/docker/daemon.json"]),
            "live-restore": True,
        },
        "firewall": _FIREWALL,
        "audit_loaded": host_files["/etc/audit/rules.d/50-azure-swarm.rules"],
        "audit_written": "",
        "files": files,
        "mounts": ["/", "/var/lib/docker"],
        "docker_users": ["azureuser"],
        "containers": [make_container()],
        "processes": {"c1": ["1 nginx"]},
        "networks": [{"Name": "in", "Driver": "overlay", "Options": {"encrypted": ""}}],
        "services": [
            {
                "Spec": {
                    "Name": "shop_web",
                    "TaskTemplate": {"RestartPolicy": {"MaxAttempts": 5}},
                }
            }
        ],
        "secrets": 1,
        "swarm": {"Spec": spec},
        "listening": ["10.0.0.4:2377", "0.0.0.0:22"],
    }


def make_audited_host(
    path: str = "", value: Any = None, name: str = "manager-0"
) -> audit.Host:
    """Return a host with another value at a path in its report, whose keys are separated by '>'."""
    report: Any = copy.deepcopy(make_audit_report())
    item = report
    keys = path.split(">")
    for key in keys[:-1]:
        item = item[int(key)] if isinstance(item, list) else item[key]
    if path:
        item[keys[-1]] = value
    return audit.Host(name, report)
