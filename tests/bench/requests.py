"""What the request log and the request metrics cost a proxy, and the host's disk."""

import contextlib
import dataclasses
import json
import shlex
from collections.abc import Iterator

from azure_swarm import sites
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.engine_api import journal
from tests import waiting
from tests.bench import commands
from tests.bench.bench import Bench
from tests.bench.figures import Figure, Result
from tests.e2e import environment, with_requests

_RUN_SECONDS = 5
_LIMIT_BYTES = 10**9
# Each request takes more than a kilobyte, so these would exceed the limit.
_FLOOD_REQUESTS = 1_000_000
_PLAIN_PORT = 81
_TUNED_PORT = 82


@dataclasses.dataclass(frozen=True)
class Scene:
    """The deployed site, and the number of runs of each proxy."""

    env: environment.Environment
    runs: int


@contextlib.contextmanager
def open_scene(bench: Bench) -> Iterator[Scene]:
    """Yield a host whose proxy logs and counts requests, and remove it at the end."""
    folder = bench.folder / "requests"
    folder.mkdir()
    with with_requests.create(folder, f"{bench.prefix}-requests") as env:
        commands.log("Deploying a site")
        env.run("up")
        yield Scene(env, 3 * bench.runs)


def measure_throughput(scene: Scene) -> list[Result]:
    """Load the proxy in turns with two copies of it that neither log nor count."""
    env = scene.env
    proxy = env.read_template("sites_proxy")["ContainerSpec"]
    _add_twin(env, _PLAIN_PORT, [])
    _add_twin(env, _TUNED_PORT, proxy["Env"])

    commands.log("Measuring: requests a second")
    rates: dict[int, list[float]] = {80: [], _PLAIN_PORT: [], _TUNED_PORT: []}
    for _ in range(scene.runs):
        for port, values in rates.items():
            values.append(with_requests.flood(env, _RUN_SECONDS, port) / _RUN_SECONDS)

    def describe(what: str, port: int) -> Figure:
        return Figure(what, rates[port], "requests/s")

    logging = describe("the proxy with `accessLogs`", 80)
    plain = describe(
        "a proxy at its limit of one vCPU, without `accessLogs`", _PLAIN_PORT
    )
    tuned = describe("that proxy with the `GOGC` that `accessLogs` sets", _TUNED_PORT)
    return [
        Result("request-log", plain, logging, round(1 / 0.85, 2)),
        Result("request-log-same-gc", tuned, logging, None),
    ]


def measure_disk(scene: Scene) -> list[Result]:
    """Log more requests than the journal may keep, and compare its largest size with the limit."""
    commands.log(f"Measuring: the journal during {_FLOOD_REQUESTS:,} requests")
    sizes = []
    sent = 0
    while sent < _FLOOD_REQUESTS:
        sent += with_requests.flood(scene.env, 10)
        sizes.append(with_requests.measure_journal(scene.env))
    assert sizes != sorted(sizes), "The journal has deleted nothing."

    count = f"journalctl --namespace {journal.REQUESTS} --output cat | wc -l"
    kept = int(with_requests.run_on_host(scene.env, count))
    what = f"the request log's largest size during {sent:,} requests, of which it kept {kept:,}"
    used = Figure(what, [max(sizes) / 1e6], "MB")
    limit = Figure("the documented limit", [_LIMIT_BYTES / 1e6], "MB")
    return [Result("request-log-disk", used, limit, 1)]


def _add_twin(env: environment.Environment, port: int, variables: list[str]) -> None:
    """Run the proxy as it is with `accessLogs: false` on another port of the host."""

    def run(script: str) -> str:
        return with_requests.run_on_host(env, script)

    name = f"twin-{port}"
    options = built_in.SiteOptions(sites=True, access_logs=False)
    file = built_in._make_traefik_file(options)
    config_id = run(f"printf %s {shlex.quote(file)} | docker config create {name} -")
    (deployed,) = json.loads(run("docker service inspect sites_proxy"))
    spec = {**deployed["Spec"], "Name": name, "Labels": {}}
    container = spec["TaskTemplate"]["ContainerSpec"]
    container["Configs"][0] |= {"ConfigID": config_id, "ConfigName": name}
    container["Env"] = variables
    del spec["TaskTemplate"]["LogDriver"]
    http_port, _ = spec["EndpointSpec"]["Ports"]
    spec["EndpointSpec"]["Ports"] = [{**http_port, "PublishedPort": port}]

    post = "curl -fsS --unix-socket /run/docker.sock http://docker/services/create"
    run(f"{post} --json {shlex.quote(json.dumps(spec))}")
    ready = f"curl -s http://127.0.0.1:{port}{sites.READY_PATH} || true"
    waiting.wait_for(lambda: run(ready) == "OK", 120, f"{name} is ready")
