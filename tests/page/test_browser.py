"""What a browser makes of the page of `page`, with the data of stacks in memory."""

import datetime
import threading
from typing import Any

import pytest

from azure_swarm.operate.health import endpoints, site_probes
from azure_swarm.operate.page import server, view
from azure_swarm.operate.releases import live_releases
from azure_swarm.releases import origins, record
from tests import browser
from tests.unit.operate import samples
from tests.unit.operate.health import test_jobs, test_room
from tests.unit.operate.stack import test_state

NOW = int(samples.NOW)
UP = {
    "running": True,
    "started": NOW,
    "ended": NOW,
    "steps": [
        {
            "name": "worker-0-3fa9c1",
            "type": "HostReady",
            "message": "waiting for cloud-init, 34 s",
        }
    ],
    "changes": [
        {"change": "created", "hosts": ["worker-0-3fa9c1"], "services": [], "others": 2}
    ],
    "errors": [{"name": "shop_web", "message": "no room"}],
}
OUTPUTS = {
    "ingress": {"shop_web:80": "http://a/"},
    "nodes": [{"name": "worker-0", "role": "worker", "zone": "2"}],
}
MARKUP = "<img src=x onerror=alert(1)> Fix the checkout of a basket with many items"
MEASURED = {
    "running": [1],
    "releases": [
        {
            "number": number,
            "time": datetime.datetime.fromtimestamp(
                NOW - age, datetime.UTC
            ).isoformat(),
            "commit": "1a2b3c4d5e",
            "subject": MARKUP,
            "person": "Ada",
            "changed": ["shop_web"],
        }
        for number, age in ((2, 450), (1, 86_400))
    ],
    "usage": {
        "hosts": {
            "worker-0": {
                "cpus": 0.5,
                "memory": 2**29,
                "all_cpus": 2,
                "all_memory": 2**32,
            }
        },
        "services": {"shop_web": {"cpus": 0.5, "memory": 2**29}},
    },
    "traffic": {
        "end": NOW,
        "step": 30,
        "sites": {
            MARKUP: {
                "requests": [[NOW - 30, 2], [NOW, 2]],
                "errors": [[NOW - 30, 0], [NOW, 0.5]],
                "durations": [[NOW, 0.25]],
            }
        },
    },
}
# The lowest contrast of a text and what is behind it, and that text:
# https://www.w3.org/TR/WCAG22/#dfn-contrast-ratio
CONTRAST = """(() => {
  const parse = color => color.match(/[\\d.]+/g).map(Number);
  const light = color => parse(color).slice(0, 3).map(value => value / 255)
    .map(value => value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4)
    .reduce((sum, value, index) => sum + value * [0.2126, 0.7152, 0.0722][index], 0);
  const back = node => { const color = getComputedStyle(node).backgroundColor;
    return parse(color)[3] === 0 ? back(node.parentElement) : color; };
  const texts = [...document.querySelectorAll('body *')].filter(node => node.checkVisibility() &&
    !node.matches('script, style') && [...node.childNodes].some(child => child.nodeType === 3 && child.data.trim()));
  return texts.map(node => {
    const [low, high] = [light(getComputedStyle(node).color), light(back(node))].sort((a, b) => a - b);
    return [(high + 0.05) / (low + 0.05), node.textContent];
  }).sort((a, b) => a[0] - b[0])[0];
})()"""


class Served:
    """The page with a view that a test may change while it is open.

    Without a view, `page` has ended.
    """

    def __init__(self):
        self.view: dict[str, Any] | None = make_view()
        self.server = server.listen(self._read, 0)
        threading.Thread(
            target=self.server.serve_forever,
            kwargs={"poll_interval": 0.01},
            daemon=True,
        ).start()

    def _read(self):
        if self.view is None:
            raise ConnectionAbortedError
        return self.view


def make_view(up=None, **changes):
    """Return the view of the healthy stack of the samples, with changes."""
    make = view.Maker("dev", OUTPUTS, test_state.make_export())
    return {
        "stack": "dev",
        "cloud": "sandbox",
        "up": up,
        "settled": not up or not up["running"],
        **make(samples.make_observation(**changes)),
    }


def make_unwell():
    """Return a view with everything that the page can show."""
    down = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("worker-0", state="down"),
    ]
    tasks = [samples.make_task(), samples.make_task("pending", 2, NodeID="", Slot=2)]
    job = test_jobs.make_job("CRON_TZ=America/Argentina/Buenos_Aires 0 3 1 1 *")
    services = [samples.make_service(test_room.make_spec(2)), job]
    swarm = samples.make_swarm(
        nodes=down,
        services=services,
        tasks=[*tasks, test_jobs.make_task("failed")],
        read_at=NOW,
    )
    return make_view({**UP, "running": False}, swarm=swarm) | MEASURED


@pytest.fixture(scope="module")
def tab():
    with browser.start() as started:
        yield started


@pytest.fixture
def served():
    page = Served()
    yield page
    page.server.shutdown()
    page.server.server_close()


def test_a_site_is_shown_with_the_days_of_its_certificate(tab, served):
    site = site_probes.Site("https://shop.example.org", "shop_web")
    certificate = site_probes.Certificate("R11", 0, 60 * 86_400, is_trusted=True)
    survey = site_probes.Survey(
        site_probes.Plan([site], "http://a", "https://a"),
        certificates={site.name: certificate},
        answers={site.url: endpoints.Answer("200 in 3 ms", True)},
    )
    served.view = make_view(sites=survey)

    tab.open(served.server.url)
    tab.wait_for("Healthy")

    assert tab.evaluate("document.querySelector('.addresses li').innerText") == (
        "https://shop.example.org shop_web 200 in 3 ms; certificate: 60 days left"
    )


def test_a_healthy_stack_is_well_and_its_tasks_are_with_their_hosts(tab, served):
    tab.open(served.server.url)
    tab.wait_for("Healthy")

    assert "Healthy" in tab.evaluate(
        "document.querySelector('[role=status]').textContent"
    )
    assert tab.evaluate("document.title") == "Healthy · dev"
    assert "leader" in tab.evaluate(
        "document.getElementById('host-manager-0').innerText"
    )
    assert (
        tab.evaluate("document.getElementById('host-worker-0').innerText").split("\n")[
            -1
        ]
        == "shop_web.1"
    )
    assert "Zone 2" in tab.read()
    assert "jobs" not in tab.read()
    assert "range" not in tab.read()
    assert tab.messages == []


def read_row(tab, name):
    return " ".join(
        tab.evaluate(f"document.getElementById('{name}').innerText").split()
    )


def test_a_job_has_its_last_and_next_run_and_follows_a_failure(tab, served):
    def show(state):
        seen = test_jobs.observe(test_jobs.make_task(state))
        served.view = make_view(swarm=seen.swarm, desired=seen.desired)

    show("complete")
    tab.open(served.server.url)
    tab.wait_for("Healthy")
    before = read_row(tab, "job-shop_cleanup")
    show("failed")
    tab.wait_for("The last run of job shop_cleanup has failed")

    assert before == "shop_cleanup 03:00 today succeeded 03:00 tomorrow UTC"
    assert "03:00 today failed" in read_row(tab, "job-shop_cleanup")
    assert read_row(tab, "service-shop_cleanup").startswith("shop_cleanup 0/0 ")
    assert tab.messages == []


def test_releases_usage_and_requests_are_shown_as_text(tab, served):
    served.view = make_view() | MEASURED

    tab.open(served.server.url)
    tab.wait_for("Releases")

    assert (
        read_row(tab, "release-2")
        == f"#2{MARKUP} 1a2b3c4d5eAda7 min ago Changed shop_web"
    )
    assert "runs now" in read_row(tab, "release-1")
    assert "CPU 0.50 of 2 vCPUs Memory 512 MiB of 4 GiB" in read_row(
        tab, "host-worker-0"
    )
    assert "512 MiB 0.50 vCPU" in read_row(tab, "service-shop_web")
    site = read_row(tab, f"site-{MARKUP}")
    assert site.startswith(f"{MARKUP} 120 a minute now25% with 5xx95% within 250 ms")
    assert f"25% of the requests to {MARKUP} have failed" in read_row(tab, "state")
    # The chart shows 15 minutes, so only the newer release is marked, in its middle.
    marks = "[...document.querySelectorAll('.chart line')].map(one => one.getAttribute('x1'))"
    assert tab.evaluate(marks) == ["50%"]
    assert (
        tab.evaluate("document.querySelector('.chart path.bad').getBBox().height") == 25
    )
    assert (tab.evaluate("document.images.length"), tab.messages) == (0, [])


def test_a_finished_job_is_not_among_the_tasks(tab, served):
    finished = samples.make_task("complete", 2, DesiredState="complete", Slot=2)
    swarm = samples.make_swarm(tasks=[samples.make_task(), finished])
    served.view = make_view(swarm=swarm)

    tab.open(served.server.url)
    tab.wait_for("Services")

    assert tab.evaluate("document.querySelector('.tasks').innerText") == "shop_web.1"


def test_a_service_has_its_range(tab, served):
    services = [samples.make_service(test_room.make_spec(1))]
    served.view = make_view(swarm=samples.make_swarm(services=services))

    tab.open(served.server.url)
    tab.wait_for("Services")

    assert read_row(tab, "service-shop_web").startswith("shop_web 1/1 range 1-20 ")


def test_findings_come_with_the_command_that_helps_and_are_never_read_as_html(
    tab, served
):
    served.view = make_view(swarm_error="<b>bold</b>", swarm=None)
    tab.open(served.server.url)
    tab.wait_for("Not healthy: the swarm has lost its quorum")

    assert "<b>bold</b>" in tab.read()
    assert "./azure-swarm ssh --host manager-0" in tab.evaluate(
        "document.querySelector('.findings code').textContent"
    )


def test_a_moving_task_and_the_progress_of_an_up_appear_without_a_reload(tab, served):
    tab.open(served.server.url)
    tab.wait_for("Healthy")
    tab.evaluate("document.querySelector('.addresses a').focus()")

    served.view = make_view(
        UP, swarm=samples.make_swarm(tasks=[samples.make_task(NodeID="id-manager-0")])
    )
    tab.wait_for("waiting for cloud-init, 34 s")

    assert "An up is running" in tab.read()
    assert "shop_web.1" in tab.evaluate(
        "document.getElementById('host-manager-0').innerText"
    )
    assert "shop_web.1" not in tab.evaluate(
        "document.getElementById('host-worker-0').innerText"
    )
    assert tab.evaluate("document.activeElement.href") == "http://a/"


def test_the_verdict_follows_the_stack_and_not_the_last_local_up(tab, served):
    ended = {**UP, "running": False}
    release = record.Release(1, origins.Origin(), {})
    failed = live_releases.LiveReleases(
        release, {"shop": release}, failed=["shop_web"], command="./azure-swarm up"
    )
    served.view = make_view(ended, releases=failed)
    tab.open(served.server.url)
    tab.wait_for("Serving, but the last update failed to deploy shop_web")

    served.view = make_view(ended)

    tab.wait_for("Healthy")


def test_a_stack_that_is_not_deployed_says_why(tab, served):
    served.view = {
        "stack": "dev",
        "cloud": "azure",
        "up": None,
        "error": "Stack dev is not deployed.",
    }
    tab.open(served.server.url)

    tab.wait_for("Stack dev is not deployed.")


def test_the_page_says_when_it_is_no_longer_live(tab, served):
    tab.open(served.server.url)
    tab.wait_for("Healthy")

    served.view = None

    tab.wait_for("Not live")


@pytest.mark.parametrize("dark", [False, True])
@pytest.mark.parametrize("width", [360, 1280])
def test_every_text_is_legible_and_fits_on_phone_and_desktop(tab, served, width, dark):
    served.view = make_unwell()
    tab.open(served.server.url, width, dark=dark)
    tab.wait_for("no room")

    contrast, text = tab.evaluate(CONTRAST)
    assert contrast >= 4.5, text
    assert tab.evaluate("document.documentElement.scrollWidth") == width
