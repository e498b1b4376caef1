"""What the commands say about sites, with real TLS on loopback.

The files in logs/ are from Caddy 2.11.2 with pebble, and from Traefik 3.7.1.
"""

import asyncio
import base64
import itertools
import json
import pathlib
import shlex
import socket
import subprocess
import threading
from unittest import mock

import pytest

from azure_swarm import operate, sites
from azure_swarm.cli.commands import status, url
from azure_swarm.operate import terminal
from azure_swarm.operate.health import (
    deployed,
    doctor,
    endpoints,
    inspection,
    site_checks,
    site_probes,
)
from tests.doubles import site_proxy, virtual_time
from tests.doubles.fake_pulumi import AZURE, SANDBOX, FakePulumi, open_stack
from tests.unit.operate import samples
from tests.unit.operate.health import test_inspection
from tests.unit.operate.health.test_endpoints import start_server
from tests.unit.operate.stack.test_state import ACCESS, make_resource

SHOP = "shop.example.org"
BLOG = "blog.example.org"
HERE = "127.0.0.1"
LOGS = pathlib.Path(__file__).with_name("logs")
RESTART = "./azure-swarm restart --service sites_certificates"
STALE = "A proxy does not have the routes of the last deployment."


@pytest.fixture(autouse=True)
def dns(monkeypatch):
    """Return the addresses by name. No name is looked up for real."""
    records = {SHOP: [HERE], HERE: [HERE]}

    def look_up(name, port, *_arguments, **_options):
        if name not in records:
            raise socket.gaierror("Name or service not known")
        return [
            (socket.AF_INET, socket.SOCK_STREAM, 0, "", (address, port))
            for address in records[name]
        ]

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    return records


@pytest.fixture
def proxy(tmp_path, monkeypatch):
    """Return a proxy with the wanted routes and no certificate, which we trust."""
    folder = tmp_path / "it's mine" / "ca"
    folder.mkdir(parents=True)
    monkeypatch.setattr(deployed, "_PAUSE_SECONDS", 0)
    with site_proxy.Proxy(folder) as started:
        monkeypatch.setenv("SANDBOX_HOME", str(folder.parent))
        monkeypatch.setenv("SSL_CERT_FILE", str(started.authority))
        started.routes = itertools.repeat("new")
        started.statuses[f"{SHOP}/"] = 200
        yield started


def make_pulumi(proxy, *urls, restricted=False):
    """Return a stack with these sites, by default the shop."""
    spec = {**samples.make_spec(), "Labels": {sites.VERSION_LABEL: "new"}}
    inputs = {"name": "sites_certificates", "spec": spec}
    resources = test_inspection.make_resources()
    resources.append(
        {"urn": "urn::it", "type": "swarm:index:Service", "inputs": inputs}
    )
    if restricted:
        network = "azure-swarm:components:ClusterNetwork"
        resources.append(make_resource(network, restricted=True))
    listed = [
        {"url": url, "service": "shop_web"} for url in urls or [f"https://{SHOP}"]
    ]
    outputs = {
        "access": ACCESS,
        "operatorKey": "key",
        "ingress": proxy.urls,
        "sites": listed,
    }
    return test_inspection.make_deployed(outputs, resources)


def end_update(pulumi, seconds, cloud=AZURE):
    """End an update whose services all run, with a timeout for sites. Return the exit code."""
    connect = test_inspection.connect_to(test_inspection.make_running(pulumi))
    with mock.patch.object(deployed, "_SITES_SECONDS", seconds):
        return deployed.wait_and_show(open_stack(pulumi, cloud, connect), 0)


def survey(pulumi, cloud=AZURE):
    plan = site_probes.find_plan(pulumi.outputs)
    return operate.run(site_probes.take_survey(open_stack(pulumi, cloud), plan))


def examine(pulumi, cloud=AZURE, logs=None):
    """Return doctor's findings in a stack that is healthy apart from its sites."""
    if logs is None:
        logs = {file.stem: file.read_text().splitlines() for file in LOGS.iterdir()}
    return doctor.examine(
        samples.make_observation(sites=survey(pulumi, cloud), logs=logs)
    )


@pytest.mark.parametrize(
    ("scheme", "restricted", "is_advised"),
    [("http", True, False), ("http", False, True), ("https", True, True)],
)
def test_no_dns_advice_bypasses_a_gateway(proxy, dns, scheme, restricted, is_advised):
    dns[SHOP] = ["198.51.100.7"]
    pulumi = make_pulumi(proxy, f"{scheme}://{SHOP}", restricted=restricted)

    assert ("DNS records" in site_checks.make_text(survey(pulumi))) == is_advised
    assert ("DNS should have" in str(examine(pulumi))) == is_advised


def test_up_prints_a_curl_command_for_each_site_in_the_sandbox(proxy, dns, capsys):
    del dns[SHOP]
    proxy.certify(SHOP)
    pulumi = make_pulumi(proxy, f"https://{SHOP}", f"http://{BLOG}/a b;{{c}}")

    assert end_update(pulumi, 0, SANDBOX) == 0

    table, commands, verdict = capsys.readouterr().out.split("\n\n")
    assert verdict.startswith("Healthy. ")
    assert [line.split("  ")[-1].strip() for line in table.splitlines()] == [
        "CERTIFICATE",
        "60 days left",
        "-",
    ]
    assert " 200 in " in table
    secure, plain = map(shlex.split, commands.splitlines())
    assert secure == [
        *("curl", "--noproxy", "*", "--cacert", str(proxy.authority)),
        *("--resolve", f"{SHOP}:443:{HERE}", f"https://{SHOP}"),
    ]
    assert plain == [
        *("curl", "--noproxy", "*"),
        *("--resolve", f"{BLOG}:80:{HERE}", f"http://{BLOG}/a%20b;%7Bc%7D"),
    ]


def test_up_waits_for_the_first_certificate_and_says_so(proxy, monkeypatch, capsys):
    said = []

    def log(sentence):
        said.append(sentence)
        proxy.certify(SHOP)

    monkeypatch.setattr(terminal, "log", log)

    assert end_update(make_pulumi(proxy), 60) == 0
    assert said[-1].startswith(f"Waiting for the certificate of {SHOP}: ")
    assert "60 days left\n\nHealthy. " in capsys.readouterr().out


def test_a_slow_application_gets_the_longer_timeout_of_sites(proxy, monkeypatch):
    def start_application(sentence):
        if "got 502" in sentence:
            proxy.statuses[f"{SHOP}/"] = 200

    proxy.certify(SHOP)
    proxy.statuses[f"{SHOP}/"] = 502
    monkeypatch.setattr(terminal, "log", start_application)

    assert end_update(make_pulumi(proxy), 60) == 0


def test_up_waits_until_all_proxies_have_the_routes(proxy):
    proxy.certify(SHOP)
    # The first survey meets only proxies that are up to date.
    versions = iter(["new"] * 10 + ["old", "new"] * 20)
    proxy.routes = itertools.chain(versions, itertools.repeat("new"))

    assert end_update(make_pulumi(proxy), 60) == 0
    assert list(versions) == []


@pytest.mark.parametrize(
    ("change", "text"),
    [
        (
            lambda proxy: setattr(proxy, "routes", itertools.cycle(["new", "old"])),
            STALE,
        ),
        (lambda proxy: setattr(proxy, "routes", None), STALE),
        (lambda proxy: proxy.certify(SHOP, issuer=SHOP), "none yet"),
        (lambda proxy: proxy.certify(SHOP, days_left=-1), "expired"),
        (lambda proxy: proxy.statuses.update({f"{SHOP}/": 502}), "502 Bad Gateway"),
        (
            lambda proxy: proxy.close(),
            "The proxies do not respond: connection refused.",
        ),
    ],
    ids=["old routes", "no routes", "self-signed", "expired", "no service", "no proxy"],
)
def test_up_fails_if_a_site_does_not_work_in_time(proxy, change, text, capsys):
    proxy.certify(SHOP)
    change(proxy)

    assert end_update(make_pulumi(proxy), 0) == 1
    assert text in capsys.readouterr().out


def test_up_does_not_wait_for_a_name_that_leads_elsewhere(proxy, dns, capsys):
    dns[SHOP] = [HERE, "2001:db8::1"]
    pulumi = make_pulumi(proxy, f"https://{SHOP}", f"https://{BLOG}")

    assert end_update(pulumi, 60) == 0

    output = capsys.readouterr()
    assert "Waiting" not in output.err
    assert output.out.endswith(
        "NAME               TYPE  VALUE      CURRENT DNS\n"
        "blog.example.org.  A     127.0.0.1  nothing\n"
        "shop.example.org.  A     127.0.0.1  127.0.0.1, 2001:db8::1\n"
        f"\nHealthy. Release unknown. https://{SHOP}\n"
    )


@pytest.mark.parametrize(
    ("response", "code", "verdict"),
    [
        (200, 0, "Healthy."),
        (502, 1, f"Down: https://{SHOP} (shop_web) does not respond"),
    ],
)
def test_a_cdn_does_not_hide_a_failing_site(
    proxy, dns, response, code, verdict, capsys
):
    proxy.certify(SHOP)
    proxy.statuses[f"{SHOP}/"] = response
    dns[SHOP] = ["192.0.2.7"]

    assert end_update(make_pulumi(proxy), 0) == code
    assert f"\n\n{verdict}" in capsys.readouterr().out


def test_a_certificate_of_another_authority_is_named_and_no_failure(proxy, capsys):
    proxy.certify(SHOP, issuer="(STAGING) \x1b[2JWannabe\nR11")

    assert end_update(make_pulumi(proxy), 0) == 0
    assert (
        "60 days left, from '(STAGING) Wannabe R11', which this machine does not trust"
        in capsys.readouterr().out
    )
    assert examine(make_pulumi(proxy)) == []


def test_status_has_the_days_that_a_certificate_has_left(proxy, capsys):
    proxy.certify(SHOP)
    machines = test_inspection.make_machines()
    pulumi = make_pulumi(proxy, f"https://{SHOP}", f"https://{BLOG}")

    code = status.run(
        open_stack(pulumi, connect=test_inspection.connect_to(machines)), True
    )

    report = json.loads(capsys.readouterr().out)
    assert (code, report["urls"]) == (1, [])
    assert [(site["days"], site["succeeded"]) for site in report["sites"]] == [
        (60, True),
        (None, False),
    ]


@pytest.mark.parametrize(
    ("listed", "printed"),
    [
        (
            [{"url": f"https://{SHOP}/api", "service": "shop_api"}],
            {f"{SHOP}/api": f"https://{SHOP}/api"},
        ),
        ([], {"sites_proxy:80": "http://a", "sites_proxy:443": "https://a"}),
    ],
)
def test_url_lists_the_sites_in_place_of_the_proxies(listed, printed, capsys):
    urls = {"sites_proxy:80": "http://a", "sites_proxy:443": "https://a"}
    outputs = {"ingress": {**urls, "db_main:5432": "http://a:5432"}, "sites": listed}

    url.run(open_stack(FakePulumi({}, outputs), AZURE), True)

    assert json.loads(capsys.readouterr().out) == {
        "db_main:5432": "http://a:5432",
        **printed,
    }


def test_doctor_accepts_a_cdn_in_front_of_a_name_with_a_certificate(proxy, dns):
    proxy.certify(SHOP)
    dns[SHOP] = ["192.0.2.7"]

    assert examine(make_pulumi(proxy)) == []


def test_doctor_finds_a_name_that_leads_elsewhere(proxy, dns):
    dns[BLOG] = [HERE, "2001:db8::1"]

    (finding,) = examine(make_pulumi(proxy, f"https://{BLOG}"))

    assert finding.what == (
        f"DNS should have only {HERE} for {BLOG}, but has {HERE}, 2001:db8::1."
    )
    assert "AAAA" in finding.why
    assert finding.command == RESTART
    assert finding.lines[0].startswith("HTTP 400 urn:ietf:params:acme:error:connection")


def test_doctor_asks_dns_for_a_site_without_https_only_on_azure(proxy):
    pulumi = make_pulumi(proxy, f"http://{BLOG}")

    assert examine(pulumi, SANDBOX) == []
    assert [finding.what for finding in examine(pulumi)] == [
        f"DNS should have only {HERE} for {BLOG}, but has no address."
    ]


def test_doctor_quotes_once_why_a_name_has_no_certificate(proxy):
    name = "blocked.example.org"
    pulumi = make_pulumi(proxy, f"https://{name}", f"https://{name}/api")

    (finding,) = examine(pulumi, SANDBOX)

    assert (finding.what, finding.command) == (f"{name} has no certificate.", RESTART)
    assert finding.lines[0].endswith(f'forbidden by policy: "{name}"')


@pytest.mark.parametrize(
    ("days_left", "lifetime", "found"),
    [
        (15.5, 90, []),
        (14.5, 90, ["is overdue for renewal: it has 14 days left."]),
        (1.5, 6, []),
        (0.5, 6, ["is overdue for renewal: it has less than a day left."]),
        (-2.5, 90, ["expired 2 days ago."]),
    ],
)
def test_doctor_finds_a_certificate_that_is_overdue(proxy, days_left, lifetime, found):
    proxy.certify(SHOP, days_left, lifetime)

    findings = examine(make_pulumi(proxy))

    assert [finding.what for finding in findings] == [
        f"The certificate of {SHOP} {text}" for text in found
    ]


@pytest.mark.parametrize(
    ("later", "lines"),
    [
        ({"error": "no\x1b[2J\a\n> way"}, ("no > way",)),
        ({"error": "x" * 600}, ("x" * 500 + "...",)),
        ({"msg": "certificate obtained successfully"}, ()),
    ],
    ids=["controls", "long", "settled"],
)
def test_only_the_last_event_of_a_name_is_quoted_and_as_plain_text(proxy, later, lines):
    entries = [
        {"ts": 2.0, "identifier": SHOP, **later},
        {"ts": 1.0, "identifier": SHOP, "error": "earlier"},
        ["no entry"],
    ]
    log = [*map(json.dumps, entries), "no JSON"]

    (finding,) = examine(make_pulumi(proxy), logs={"sites_certificates": log})

    assert finding.lines == lines


def test_doctor_quotes_why_a_proxy_has_old_routes(proxy):
    proxy.certify(SHOP)
    proxy.routes = itertools.cycle(["new", "new", "old"])

    (finding,) = examine(make_pulumi(proxy))

    assert finding.what == STALE
    assert finding.lines == (
        "sites_proxy: cannot decode configuration data: field not found, node: rulee",
    )
    assert finding.command == "./azure-swarm logs --service sites_proxy"


def test_doctor_advises_no_restart_against_a_rate_limit(proxy):
    error = "HTTP 429 urn:ietf:params:acme:error:rateLimited - too many certificates"
    log = [json.dumps({"ts": 1.0, "identifier": SHOP, "error": error})]

    (finding,) = examine(make_pulumi(proxy), logs={"sites_certificates": log})

    assert "a restart does not help" in finding.why
    assert (finding.command, finding.lines) == ("./azure-swarm doctor", (error,))


def test_doctor_advises_to_remove_a_name_that_was_given_up(proxy, dns):
    proxy.certify(SHOP, days_left=-20.5)
    dns[SHOP] = ["192.0.2.7"]

    (finding,) = examine(make_pulumi(proxy))

    assert "expired 20 days ago" in finding.why
    assert finding.why.endswith("remove it from its label.")


def test_silent_proxies_are_one_finding(proxy):
    proxy.close()

    assert [finding.what for finding in examine(make_pulumi(proxy))] == [
        f"The proxies at {HERE} do not respond: connection refused."
    ]


def test_doctor_finds_a_site_whose_service_does_not_answer(proxy):
    proxy.certify(SHOP)
    proxy.statuses[f"{SHOP}/"] = 502

    (finding,) = examine(make_pulumi(proxy))

    assert (
        finding.what == f"https://{SHOP} (shop_web) does not respond: 502 Bad Gateway."
    )
    assert finding.command == "./azure-swarm logs --service shop_web"


def test_http_500_is_reported_as_a_response_of_the_application(proxy, monkeypatch):
    proxy.certify(SHOP)
    proxy.statuses[f"{SHOP}/"] = 500
    said = []

    def log(sentence):
        said.append(sentence)
        proxy.statuses[f"{SHOP}/"] = 200

    monkeypatch.setattr(terminal, "log", log)

    (finding,) = examine(make_pulumi(proxy))
    end_update(make_pulumi(proxy), 60)

    assert "responds with 500" in finding.what
    assert "./azure-swarm rollback" in finding.why
    assert f"a successful response from https://{SHOP} (got 500 " in said[-1]


def test_doctor_finds_a_port_443_that_speaks_no_tls(proxy):
    proxy.urls["sites_proxy:443"] = proxy.urls["sites_proxy:80"].replace(
        "http", "https"
    )

    (finding,) = examine(make_pulumi(proxy))

    assert finding.what.startswith(
        f"https://{SHOP} (shop_web) does not respond: [SSL: "
    )


def test_the_hosts_search_the_logs_of_both_services(proxy, monkeypatch):
    machines = test_inspection.make_machines()
    run = machines.run
    docker = f'timeout() {{ echo other; cat {shlex.quote(str(LOGS))}/"$8".log; }}'

    async def run_in_shell(host, command, **options):
        if "service logs" not in command:
            return await run(host, command, **options)
        return await asyncio.to_thread(subprocess.getoutput, f"{docker}; {command}")

    monkeypatch.setattr(machines, "run", run_in_shell)

    observation = inspection.observe(
        open_stack(
            make_pulumi(proxy),
            connect=lambda _access, work: virtual_time.run_in_real_time(work(machines)),
        )
    )

    assert (observation.urls, observation.sites.routes) == ({}, {"new"})
    assert observation.logs == {
        file.stem: file.read_text().splitlines() for file in LOGS.iterdir()
    }


def test_the_logs_of_healthy_sites_are_not_read(proxy):
    proxy.certify(SHOP)
    machines = test_inspection.make_machines()

    observation = inspection.observe(
        open_stack(
            make_pulumi(proxy),
            connect=lambda _access, work: virtual_time.run_in_real_time(work(machines)),
        )
    )

    assert observation.sites.certificates[SHOP]
    assert observation.logs == {}


def test_a_hundred_names_are_looked_up_at_once(proxy, monkeypatch):
    names = [f"n{number}.example.org" for number in range(100)]
    all_asking = threading.Barrier(len(names), timeout=endpoints.TIMEOUT_SECONDS)
    look_up = socket.getaddrinfo

    def look_up_together(name, *arguments):
        if name in names:
            all_asking.wait()
        return look_up(HERE, *arguments)

    monkeypatch.setattr(socket, "getaddrinfo", look_up_together)

    found = survey(make_pulumi(proxy, *(f"https://{name}" for name in names)))

    assert found.addresses == {name: [HERE] for name in names}


def test_a_certificate_is_read_through_the_proxy_of_the_environment(proxy, monkeypatch):
    proxy.certify(SHOP)
    port = int(proxy.urls["sites_proxy:443"].rpartition(":")[2])
    requests = []

    async def copy(reader, writer):
        while data := await reader.read(4096):
            writer.write(data)
        writer.close()

    async def tunnel(reader, writer):
        requests.append(await reader.readuntil(b"\r\n\r\n"))
        back, forth = await asyncio.open_connection(HERE, port)
        writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
        await asyncio.gather(copy(reader, forth), copy(back, writer))

    async def read():
        async with start_server(tunnel) as tunnel_port:
            monkeypatch.setenv("https_proxy", f"http://me:a%40b@{HERE}:{tunnel_port}")
            monkeypatch.setenv("no_proxy", "localhost")
            # Only the tunnel knows this name.
            return await endpoints.run_in_thread(
                endpoints.read_certificate,
                "https://balancer.test",
                SHOP,
                endpoints.make_context(),
            )

    assert SHOP.encode() in virtual_time.run_in_real_time(read())
    assert requests[0].startswith(b"CONNECT balancer.test:443 ")
    assert b"Basic " + base64.b64encode(b"me:a@b") in requests[0]


@pytest.mark.parametrize("name", ["localhost", "192.0.2.7"])
def test_nobody_expects_a_certificate_that_no_authority_gives(proxy, name, capsys):
    pulumi = make_pulumi(proxy, f"https://{name}")

    assert end_update(pulumi, 0, SANDBOX) == 0
    assert (
        "none: no CA issues certificates for this name\n\ncurl --noproxy '*' --insecure "
        in (capsys.readouterr().out)
    )
    assert examine(pulumi) == []
