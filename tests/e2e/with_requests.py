"""An environment with one site, whose proxies log and count its requests."""

import contextlib
import http.client
import json
import pathlib
import re
import shutil

from azure_swarm.engine_api import journal
from tests.e2e import environment

SITE = "notes.test-site.org"
JOURNAL = f"systemd-journald@{journal.REQUESTS}.service"


@contextlib.contextmanager
def create(folder, prefix, **settings):
    """Yield the environment. It is not deployed yet."""
    settings = {"workers": 0, "sites": True, **settings}
    with environment.create(folder, prefix, settings) as env:
        env.shell(
            "azure_swarm/sandbox/images/sites/build && azure_swarm/sandbox/images/monitoring/build"
        )
        files = pathlib.Path(__file__).with_name("observed")
        shutil.copytree(files, env.folder / "examples/notes")
        application = "notes=examples/notes/compose.yaml"
        env.pulumi("config", "set", "--path", "applications[0]", application)
        yield env


def ask(address, path, headers=()):
    """Send a request to the site through the load balancer, and return the status."""
    with contextlib.closing(http.client.HTTPConnection(address, timeout=10)) as client:
        client.request("GET", path, headers={"Host": SITE, **dict(headers)})
        return client.getresponse().status


def run_on_host(env, script):
    return environment.docker(
        "exec", env.find("manager-0"), "sh", "-ec", script
    ).strip()


def flood(env, seconds, port=80):
    """Send requests to the host's proxy as fast as it responds, and return how many it served.

    The sandbox's load balancer would be the bottleneck, so `wrk` runs on the host itself.
    """
    image = env.read_template("notes_web")["ContainerSpec"]["Image"]
    url = f"http://127.0.0.1:{port}/notes/1?page=2"
    wrk = f"wrk -t1 -c32 -d{seconds}s -H 'Host: {SITE}' '{url}'"
    report = run_on_host(env, f"docker run --rm --network=host {image} {wrk}")
    assert not re.search("Non-2xx|Socket errors", report), report
    return int(report.partition(" requests in ")[0].split()[-1])


def measure_journal(env):
    """Return the bytes that the request log takes on the host's disk."""
    folder = f"/var/log/journal/*.{journal.REQUESTS}"
    return int(run_on_host(env, f"du -s --block-size=1 {folder}").split()[0])


def list_requests(output):
    """List the requests in the output of `logs sites_proxy`."""
    texts = (line.partition("| ")[2] for line in output.splitlines())
    return [json.loads(text) for text in texts if "DownstreamStatus" in text]
