"""What a host reports about itself, tried on this machine."""

import http.server
import json
import os
import pathlib
import subprocess
import sys
import threading

import pytest

from azure_swarm import boot
from azure_swarm.operate.hosts import host_script


class _Responder(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        ready = self.path == "/ready/80"
        self.send_response(200 if ready else 503)
        self.end_headers()
        self.wfile.write(b"ready\n" if ready else b"closed\n")

    def log_message(self, *_arguments):
        pass


@pytest.fixture
def responder(monkeypatch):
    """Serve readiness answers on a free port."""
    with http.server.HTTPServer(("127.0.0.1", 0), _Responder) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        monkeypatch.setattr(
            host_script,
            "READINESS",
            f"http://{{address}}:{server.server_port}/ready/{{port}}",
        )
        yield
        server.shutdown()


def test_ports_have_the_answers_of_the_readiness_responder(responder):
    report = host_script.report_health("127.0.0.1", "80", "81")

    assert report["ports"] == {"80": "ready", "81": "closed"}


def test_a_missing_responder_is_reported(monkeypatch):
    monkeypatch.setattr(host_script, "READINESS", "http://{address}:1/{port}")

    assert host_script.query_readiness("127.0.0.1", "80").startswith("no answer: ")


def test_a_host_is_leaving_since_its_marker_was_written(tmp_path, monkeypatch):
    monkeypatch.setattr(host_script, "LEAVING", str(tmp_path / "leaving"))
    assert host_script.report_health("127.0.0.1")["leaving_since"] == 0

    (tmp_path / "leaving").touch()

    assert host_script.report_health("127.0.0.1")["leaving_since"]


def test_the_used_share_of_disks_is_reported():
    assert 0 < host_script.measure_disks()["/"] < 1


def test_the_script_runs_without_the_project():
    script = pathlib.Path(host_script.__file__).read_text()

    done = subprocess.run(
        [sys.executable, "-I", "-c", script, "doctor", "127.0.0.1"],
        capture_output=True,
        check=True,
    )

    assert json.loads(done.stdout)["ports"] == {}


def test_the_script_uses_the_paths_and_the_port_of_the_hosts():
    responder = pathlib.Path(boot.__file__).with_name("files") / "readiness.py"

    assert f":{boot.READINESS_PORT}/ready/" in host_script.READINESS
    assert f'"{host_script.LEAVING}"' in responder.read_text()


def test_a_pending_and_an_interrupted_restart_are_reported(tmp_path, monkeypatch):
    monkeypatch.setattr(host_script, "RESTART_REQUIRED", str(tmp_path / "required"))
    monkeypatch.setattr(host_script, "RESTARTING", str(tmp_path / "mark"))
    reported = [host_script.find_restart()]

    for name in ("required", "mark"):
        (tmp_path / name).touch()
        reported.append(host_script.find_restart())
    os.utime(tmp_path / "mark", (0, 0))
    reported.append(host_script.find_restart())

    # A run that is at work touches the mark.
    assert reported == ["", "pending", "", "interrupted"]


def test_a_later_upgrade_does_not_shorten_a_pending_restart(tmp_path, monkeypatch):
    file = tmp_path / "required"
    monkeypatch.setattr(host_script, "RESTART_REQUIRED", str(file))
    assert host_script.measure_pending_restart() == 0
    file.touch()
    next_week = file.stat().st_mtime + 7 * 86_400

    os.utime(file, (next_week, next_week))
    monkeypatch.setattr(host_script.time, "time", lambda: next_week)

    assert host_script.measure_pending_restart() == pytest.approx(7 * 86_400, abs=2)
