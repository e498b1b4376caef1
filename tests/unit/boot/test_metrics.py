"""The metrics that hosts write for the exporter, with stand-ins for the programs that are asked."""

import os
import pathlib
import subprocess

import pytest
import yaml

from azure_swarm import boot, sites
from tests import waiting

SCRIPT = pathlib.Path(boot.__file__).parent / "files/metrics.sh"
PROGRAMS = {
    "curl": "echo go_threads 9; echo swarm_manager_leader 1",
    "openssl": "echo notAfter=Mar 23 12:00:00 2027 GMT",
    "docker": """
        case "$*" in
            "node ls"*) echo 'azure_swarm_node{host="manager-0"} 1' ;;
            "service ls --format"*) printf 'count %s\n' 'shop_web 1/2' \\
                'shop_edge 3/3 (max 1 per node)' 'job 0/1 (1/1 completed)' ;;
            "service ps --filter"*) cat "$(dirname "$0")/tasks" ;;
        esac""",
}
TASKS = """\
shop_web.1 Failed 12 seconds ago
shop_web.1 Rejected about a minute ago
shop_web.2 Failed 9 minutes ago
shop_web.2 Failed 10 minutes ago
shop_web.2 Failed about an hour ago
shop_web.2 Shutdown 5 seconds ago
shop_edge.x7k2 Failed less than a second ago
"""
ENGINE = ["swarm_manager_leader 1"]
CERTIFICATES = [
    'azure_swarm_certificate_expiry_seconds{certificate="swarm-node"} 1805803200',
    'azure_swarm_certificate_expiry_seconds{certificate="swarm-root-ca"} 1805803200',
]

SWARM = [
    'azure_swarm_failed_tasks{service="shop_edge"} 1',
    'azure_swarm_failed_tasks{service="shop_web"} 3',
    'azure_swarm_missing_tasks{service="shop_edge"} 0',
    'azure_swarm_missing_tasks{service="shop_web"} 1',
    'azure_swarm_node{host="manager-0"} 1',
]


def write_metrics(folder, programs):
    """Run the script until it has written the metrics, and return their lines."""
    (folder / "tasks").write_text(TASKS)
    for name, text in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    metrics = folder / "azure-swarm.prom"
    variables = {
        "PATH": f"{folder}:/usr/bin:/bin",
        "CGROUPS": str(folder / "cgroup"),
        "DATA_DISK": str(folder),
        "REBOOT_REQUIRED": str(folder / "reboot-required"),
    }
    with subprocess.Popen(["sh", SCRIPT], cwd=folder, env=variables) as process:
        try:
            waiting.wait_for(metrics.exists, 20, "metrics")
        finally:
            process.terminate()
    return metrics.read_text().splitlines()


def test_a_manager_reports_nodes_missing_tasks_and_those_that_failed_in_ten_minutes(
    tmp_path,
):
    lines = write_metrics(tmp_path, PROGRAMS)

    assert lines[: -len(SWARM)] == ENGINE + CERTIFICATES
    assert sorted(lines[-len(SWARM) :]) == SWARM


@pytest.mark.parametrize(
    ("name", "ports", "condition", "states", "is_missing"),
    [
        ("buckets", 0, "none", ["Complete"], False),
        ("buckets", 0, "none", [], False),
        ("db-migrations", 0, "on-failure", ["Complete", "Failed"], False),
        ("buckets", 0, "none", ["Failed", "Complete"], True),
        ("buckets", 0, "none", ["Pending"], True),
        ("web", 1, "none", ["Complete"], True),
        ("worker", 0, "on-failure", ["Complete"], True),
        ("setup", 0, "any", ["Complete"], True),
    ],
)
def test_only_a_finished_job_is_no_missing_task(
    tmp_path, name, ports, condition, states, is_missing
):
    tasks = "".join(f"task shop_{name}.1 {state} 2 hours ago\n" for state in states)
    docker = f"""case "$*" in
        "service inspect"*) echo "spec shop_{name} {ports} {condition}" ;;
        "service ps --format"*) printf '{tasks}' ;;
        "service ls --format"*) echo "count shop_{name} 0/1" ;;
    esac"""

    lines = write_metrics(tmp_path, {**PROGRAMS, "docker": docker})

    metric = f'azure_swarm_missing_tasks{{service="shop_{name}"}} 1'
    assert (metric in lines) == is_missing


def test_a_host_passes_on_only_the_request_counters_of_its_proxy(tmp_path):
    counter = 'traefik_router_requests_total{code="502"} 3'
    docker = f"""case "$*" in
        "ps --quiet"*) echo c1 ;;
        "exec c1 "*":{sites.METRICS_PORT}/metrics") printf '%s\\n' '{counter}' 'go_threads 9' ;;
    esac"""

    write_metrics(tmp_path, {**PROGRAMS, "docker": docker})

    assert (tmp_path / "requests.prom").read_text() == f"{counter}\n"


def test_a_worker_reports_its_engine_and_its_certificates(tmp_path):
    assert (
        write_metrics(tmp_path, {**PROGRAMS, "docker": "exit 1"})
        == ENGINE + CERTIFICATES
    )


def test_the_storage_host_reports_the_space_and_inodes_of_the_data_disk(tmp_path):
    disk = {"mountpoint": "true", "df": "echo Used Avail IUsed IFree; echo 90 10 1 3"}

    lines = write_metrics(tmp_path, {**PROGRAMS, **disk})

    assert [line for line in lines if "data_disk" in line] == [
        'azure_swarm_data_disk_used_ratio{resource="space"} 0.9000',
        'azure_swarm_data_disk_used_ratio{resource="inodes"} 0.2500',
    ]


def test_a_worker_reports_a_pending_reboot(tmp_path):
    (tmp_path / "reboot-required").touch()

    lines = write_metrics(tmp_path, {**PROGRAMS, "docker": "exit 1"})

    assert lines == [*ENGINE, *CERTIFICATES, "azure_swarm_reboot_required 1"]


@pytest.mark.parametrize("form", boot.Format)
def test_only_monitored_hosts_write_metrics(form):
    plain, watched = (
        str(boot.container_host_facts("azureuser", boot.Software(monitoring=on), form))
        for on in (False, True)
    )

    assert "metrics.s" not in plain
    assert "127.0.0.1" in watched
    assert "swarm-metrics.service" in watched


def test_the_exporter_can_start_on_a_host_without_monitoring():
    compose = yaml.safe_load(pathlib.Path("stacks/monitoring/compose.yaml").read_text())
    (mount,) = compose["services"]["exporter"]["volumes"]

    files = boot.container_host_facts(
        "azureuser", boot.Software(), boot.Format.CLOUD_CONFIG
    )["write_files"]

    assert mount["source"] in {str(pathlib.Path(file["path"]).parent) for file in files}


MIB = 2**20
# 90 s of processor time; 100 MiB now and 300 at most, with 40 of cache. In version 1,
# `inactive_file` leaves out the groups below.
VERSION_2 = {
    "system.slice/docker-{}.scope/cpu.stat": "usage_usec 90000000\nuser_usec 1",
    "system.slice/docker-{}.scope/memory.current": 100 * MIB,
    "system.slice/docker-{}.scope/memory.peak": 300 * MIB,
    "system.slice/docker-{}.scope/memory.stat": f"inactive_file {40 * MIB}\nactive_file 1",
}
VERSION_1 = {
    "cpuacct/docker/{}/cpuacct.usage": 90 * 10**9,
    "memory/docker/{}/memory.usage_in_bytes": 100 * MIB,
    "memory/docker/{}/memory.max_usage_in_bytes": 300 * MIB,
    "memory/docker/{}/memory.stat": f"inactive_file 1\ntotal_inactive_file {40 * MIB}",
}
WITHOUT_PEAK = {path: text for path, text in VERSION_2.items() if "peak" not in path}
CREATED = "2026-01-01 00:00:00 +0000 UTC"


def make_cgroups(folder, files, *containers):
    for container in containers:
        for path, text in files.items():
            file = folder / "cgroup" / path.format(container)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f"{text}\n")


@pytest.mark.parametrize(
    ("files", "most"),
    [(VERSION_2, 260), (VERSION_1, 260), (WITHOUT_PEAK, 60)],
)
def test_the_use_of_a_task_is_read_and_one_that_has_just_ended_is_left_out(
    tmp_path, files, most
):
    make_cgroups(tmp_path, files, "aaa1")
    docker = tmp_path / "docker"
    docker.write_text(f"#!/bin/sh\nprintf '%s web {CREATED}\\n' aaa1 bbb2")
    docker.chmod(0o755)
    variables = {
        "PATH": f"{tmp_path}:{os.defpath}",
        "CGROUPS": str(tmp_path / "cgroup"),
    }

    output = subprocess.check_output(["sh", SCRIPT, "tasks"], env=variables, text=True)

    container, service, _, rest = output.split(" ", 3)
    assert (container, service) == ("aaa1", "web")
    assert rest == f"90.000 {60 * MIB} {most * MIB} {CREATED}\n"


def test_a_service_has_the_use_of_its_busiest_task_since_the_last_round(tmp_path):
    make_cgroups(tmp_path, VERSION_2, "aaa1", "aaa2", "bbb1")
    (tmp_path / "use").write_text("aaa1 web 980 80\naaa2 web 980 88\n")
    listed = f"printf '%s {CREATED}\\n' 'aaa1 web' 'aaa2 web' 'bbb1 new'"
    programs = {"docker": f'[ "$1" = ps ] && {listed}', "date": "echo 1000"}

    lines = write_metrics(tmp_path, {**PROGRAMS, **programs})

    assert sorted(line for line in lines if "_task_" in line) == [
        'azure_swarm_task_cpus{service="web"} 0.5000',
        f'azure_swarm_task_memory_bytes{{service="new"}} {60 * MIB}',
        f'azure_swarm_task_memory_bytes{{service="web"}} {60 * MIB}',
    ]
