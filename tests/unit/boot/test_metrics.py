"""The metrics that hosts write for the exporter, with stand-ins for the programs that are asked."""

import pathlib
import subprocess

import pytest
import yaml

from azure_swarm import boot
from tests import waiting

SCRIPT = pathlib.Path(boot.__file__).parent / "files/metrics.sh"
PROGRAMS = {
    "curl": "echo go_threads 9; echo swarm_manager_leader 1",
    "openssl": "echo notAfter=Mar 23 12:00:00 2027 GMT",
    "docker": """
        case "$1 $2" in
            "node ls") echo 'azure_swarm_node{host="manager-0"} 1' ;;
            "service ls") printf '%s\n' 'shop_web 1/2' \\
                'shop_edge 3/3 (max 1 per node)' 'job 0/1 (1/1 completed)' ;;
            "service ps") cat "$(dirname "$0")/tasks" ;;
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
    with subprocess.Popen(
        ["sh", SCRIPT], cwd=folder, env={"PATH": f"{folder}:/usr/bin:/bin"}
    ) as process:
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


def test_a_worker_reports_its_engine_and_its_certificates(tmp_path):
    assert (
        write_metrics(tmp_path, {**PROGRAMS, "docker": "exit 1"})
        == ENGINE + CERTIFICATES
    )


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
