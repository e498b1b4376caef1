"""Labels become routes. `tests/client/test_traefik.py` gives them to Traefik itself."""

import dataclasses
import functools

import pytest

from azure_swarm import compose, sites
from tests.unit.sites import cases

ACCEPTED = cases.read("accepted.yaml")
REFUSED = cases.read("refused.yaml")


def look_up(tree, path):
    return functools.reduce(lambda group, key: group.get(key), path.split("."), tree)


def list_notices(projects):
    return [str(notice) for project in projects for notice in project.notices]


@pytest.mark.parametrize("case", ACCEPTED.values(), ids=ACCEPTED)
def test_labels_become_routes(case, tmp_path):
    projects = cases.load(case, tmp_path)
    http = case.get("http", {})
    fields = case.get("routes", {})

    routes = sites.make_routes(projects)

    assert {path: look_up(routes.http, path) for path in http} == http
    assert {name: getattr(routes, name) for name in fields} == fields
    served = {site.url: site.service for site in routes.sites}
    assert served == case.get("sites", served)


@pytest.mark.parametrize("case", ACCEPTED.values(), ids=ACCEPTED)
def test_notices_say_what_differs_from_traefik(case, tmp_path):
    shop, *others = cases.load(case, tmp_path)
    expected = case.get("notices", [])

    sites.make_routes([shop, *others])

    notices = list_notices([shop])
    assert len(notices) == len(expected), notices
    assert [part for part in expected if part not in "\n".join(notices)] == []


@pytest.mark.parametrize("case", REFUSED.values(), ids=REFUSED)
def test_labels_are_refused(case, tmp_path):
    projects = cases.load(case, tmp_path)

    with pytest.raises(compose.ComposeError) as refused:
        sites.make_routes(projects)

    assert case["error"] in str(refused.value)
    assert "hush" not in str(refused.value)


@pytest.mark.parametrize(
    "label",
    [
        "- traefik.http.routers.${NAME}.rule=Host(`${DOMAIN}`)",
        "traefik.http.routers.a.rule: Host(`${DOMAIN}`)",
    ],
)
def test_a_refusal_has_the_line_and_the_key_of_the_label(label, tmp_path):
    first = "- a=b" if label.startswith("-") else "a: b"
    text = f"services:\n  web:\n    labels:\n      {first}\n      {label}\n"
    project = cases.load_text(text, tmp_path, NAME="a")

    with pytest.raises(compose.KeyRefused) as refused:
        sites.make_routes([project])

    assert refused.value.line == 5
    assert refused.value.key == "services.web.labels.traefik.http.routers.a.rule"
    assert refused.value.text.endswith("since the variable DOMAIN is not set.")


def test_a_rule_of_many_parentheses_is_refused(tmp_path):
    projects = cases.load({"labels": {"routers.shop.rule": "(" * 5000}}, tmp_path)

    with pytest.raises(compose.KeyRefused, match="must have at most"):
        sites.make_routes(projects)


def test_a_proxy_takes_along_what_only_it_used_but_its_networks(tmp_path):
    case = {
        "web": {"depends_on": ["traefik"], "volumes": ["logs:/logs"]},
        "marked": True,
        "proxy": {
            "container_name": "traefik",
            "networks": ["socket"],
            "volumes": ["./acme.json:/acme.json", "state:/state", "logs:/logs"],
            "configs": ["static"],
            "secrets": ["token"],
        },
        "file": {
            "networks": {"socket": {}},
            "volumes": {"state": {}, "logs": {}},
            "configs": {"static": {"file": "missing.yaml"}},
            "secrets": {"token": {"external": True}},
        },
    }
    [project] = cases.load(case, tmp_path)

    sites.make_routes([project])
    compose.attach_local_files(project)
    spec = compose.convert(project)

    assert [*spec.services, *spec.volumes] == ["web", "logs"]
    assert list(spec.networks) == ["default", "socket"]
    assert (spec.configs, project.secrets, spec.depends_on) == ({}, {}, {})
    assert [notice.full_key for notice in spec.warnings] == ["services.traefik"]


def test_a_service_keeps_its_other_ports(tmp_path):
    ports = ["80:80", "443:443", "443:443/udp", "81:80"]
    [project] = cases.load({"web": {"ports": ports}}, tmp_path)

    sites.make_routes([project])

    kept = project.services["web"]["ports"]
    assert [(port["published"], port["protocol"]) for port in kept] == [
        (443, "udp"),
        (81, "tcp"),
    ]


def test_a_link_leads_out_of_the_project_only_if_that_is_allowed(tmp_path):
    folder = tmp_path / "shop"
    (folder / "edge").mkdir(parents=True)
    (folder / "edge/traefik.yml").symlink_to(tmp_path / "static")
    (tmp_path / "static").write_text("providers: {swarm: {exposedByDefault: false}}")
    case = {"proxy": {"volumes": ["./edge:/etc/traefik"]}}
    [confined] = cases.load(case, folder)
    [free] = cases.load(case, folder)
    free.options = dataclasses.replace(free.options, allow_outside=True)

    with pytest.raises(compose.KeyRefused, match="must be a path inside"):
        sites.make_routes([confined])
    assert sites.make_routes([free]).sites == []


def test_an_application_may_have_only_a_proxy(tmp_path):
    text = "services: {proxy: {image: traefik, ports: ['80:80']}}"
    project = cases.load_text(text, tmp_path)

    sites.make_routes([project])
    spec = compose.convert(project)

    assert (spec.services, spec.published) == ({}, [])


def test_the_order_of_applications_does_not_matter(tmp_path):
    case = ACCEPTED["applications share middlewares and services"]

    forwards = sites.make_routes(cases.load(case, tmp_path))
    backwards = sites.make_routes(cases.load(case, tmp_path)[::-1])

    assert (repr(forwards), repr(forwards.http)) == (
        repr(backwards),
        repr(backwards.http),
    )


def test_the_version_follows_the_routes(tmp_path):
    other = {"labels": {"services.shop.loadbalancer.server.port": 8081}}

    before = sites.make_routes(cases.load({}, tmp_path))
    after = sites.make_routes(cases.load(other, tmp_path))

    assert before.version != after.version


def test_without_the_setting_one_notice_names_it(tmp_path):
    labels = {"routers.other.rule": "nonsense", "traefik.tcp.routers.a.rule": "a"}
    projects = cases.load({"labels": labels}, tmp_path)

    sites.warn_of_missing_proxy(projects)

    [notice] = list_notices(projects)
    assert notice.endswith("no application has a proxy; turn on the setting sites.")


@pytest.mark.parametrize(
    "case",
    [
        {"proxy": {}},
        {"proxy": {"ports": ["8000:80"]}},
        {"blog": {"services": {"nginx": {"image": "nginx", "ports": ["443:443"]}}}},
        {"labels": {"traefik.enable": "false"}},
        {"labels": {"routers.shop.rule": None}},
    ],
)
def test_without_the_setting_a_proxy_or_no_router_needs_no_notice(case, tmp_path):
    projects = cases.load(case, tmp_path)

    sites.warn_of_missing_proxy(projects)

    assert list_notices(projects) == []
