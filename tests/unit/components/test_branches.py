"""A branch is the same compose file once more, and shares nothing with its original."""

import json

import pytest
import yaml

from azure_swarm import compose
from azure_swarm.components import inputs
from azure_swarm.components.swarm.branches import isolation
from azure_swarm.components.swarm.services import log_retention
from azure_swarm.engine_api import Service, automation, disk, journal, names

SITE = {
    "traefik.http.routers.shop.rule": "Host(`shop.acme.com`)",
    "traefik.http.services.shop.loadbalancer.server.port": "80",
}
NFS = {"type": "nfs", "o": "addr=10.0.0.9", "device": ":/data"}


def make_file(web=(), labels=(), others=(), **sections):
    service = {"image": "web", "deploy": {"labels": SITE | dict(labels)}, **dict(web)}
    return {"services": {"web": service, **dict(others)}, **sections}


@pytest.fixture
def read(tmp_path):
    def read(shop, variables=(), secrets=(), **others):
        paths = {}
        for name, file in {"shop": shop, **others}.items():
            paths[name] = str(tmp_path / f"{name}.yaml")
            (tmp_path / f"{name}.yaml").write_text(yaml.safe_dump(file))
        return isolation.read(
            "pr-12", paths, variables=dict(variables), secrets=dict(secrets)
        )

    return read


def get_service(branch, key="web", application="pr-12"):
    return Service(branch.models[application].services[key])


def test_a_branch_has_its_name_in_front_of_each_site(read):
    rule = "Host(`shop.acme.com`) && PathPrefix(`/api`)"

    branch = read(make_file(labels={"traefik.http.routers.api.rule": rule}))

    urls = ["https://pr-12.shop.acme.com", "https://pr-12.shop.acme.com/api"]
    assert [site.url for site in branch.sites] == urls
    assert get_service(branch).labels[isolation.URLS_LABEL].split() == urls
    assert branch.routes["names"] == ["pr-12.shop.acme.com"]


def test_no_port_is_published_but_one_still_names_the_site_s(read):
    web = {"image": "web", "ports": ["80:3000"]}
    web["labels"] = {"traefik.http.routers.shop.rule": "Host(`shop.acme.com`)"}
    database = {"image": "db", "ports": ["5432:5432"]}

    branch = read({"services": {"web": web, "db": database}})

    assert branch.models["pr-12"].published == []
    assert "http://pr-12_web:3000" in json.dumps(branch.routes)


@pytest.mark.parametrize(
    ("declaration", "original"),
    [
        (None, "shop_data"),
        ({"name": "fixed"}, "fixed"),
        ({"external": True}, "data"),
        ({"driver_opts": NFS}, "shop_data"),
        ({"driver_opts": {"type": "none", "o": "bind", "device": "/srv"}}, "shop_data"),
        ({"driver": "plugin"}, "shop_data"),
    ],
)
def test_every_volume_is_a_folder_of_the_branch(read, declaration, original):
    file = make_file({"volumes": ["data:/data"]}, volumes={"data": declaration})

    branch = read(file)

    name = f"branch.pr-12.{original}"
    (mount,) = get_service(branch).mounts
    assert branch.volumes == {mount["Source"]} == {name}
    assert disk.get_driver(mount)[1]["device"] == f"{disk.FOLDER}/{name}"
    assert disk.follows(branch.models["pr-12"].services["web"])


@pytest.mark.parametrize(
    "mount", ["/srv/data:/data", "/var/run/docker.sock:/var/run/docker.sock:ro"]
)
def test_a_way_to_the_stack_s_data_is_refused(read, mount):
    with pytest.raises(compose.ComposeError, match=r"volumes\[0\] must be a named"):
        read(make_file({"volumes": [mount]}))


def test_a_host_s_file_may_be_read(read):
    branch = read(make_file({"volumes": ["/etc/localtime:/etc/localtime:ro"]}))

    assert get_service(branch).mounts[0]["Source"] == "/etc/localtime"


@pytest.mark.parametrize(
    "declaration",
    [
        {"name": "fixed"},
        {"external": True},
        {"external": True, "name": "sites_public"},
        {"ipam": {"config": [{"subnet": "10.9.0.0/24"}]}},
    ],
)
def test_every_network_is_the_branch_s_own(read, declaration):
    branch = read(make_file({"networks": ["back"]}, networks={"back": declaration}))

    (network,) = branch.models["pr-12"].networks.values()
    assert network["Name"] == "pr-12_back"
    assert "IPAM" not in network
    assert get_service(branch).networks == [
        {"Target": "net:pr-12_back", "Aliases": ["web"]},
        {"Target": "net:sites_public"},
    ]


def test_the_hosts_network_is_refused(read):
    agent = {"agent": {"image": "agent", "networks": ["outer"]}}
    networks = {"outer": {"external": True, "name": "host"}}

    with pytest.raises(compose.ComposeError, match="must not be the host network"):
        read(make_file(others=agent, networks=networks))


def test_applications_share_within_the_branch_what_they_share_in_the_stack(read):
    shop = make_file(
        {"secrets": ["token"], "volumes": ["data:/data"]},
        secrets={"token": {"name": "fixed", "file": "absent"}},
        volumes={"data": None},
    )
    blog = {
        "services": {
            "page": {
                "image": "blog",
                "networks": ["shop_default"],
                "secrets": ["fixed"],
                "volumes": ["shop_data:/data"],
            }
        },
        "networks": {"shop_default": {"external": True}},
        "secrets": {"fixed": {"external": True}},
        "volumes": {"shop_data": {"external": True}},
    }

    branch = read(shop, secrets={"shop_token": inputs.Hidden("x")}, blog=blog)

    page = branch.models["pr-12--blog"].services["page"]
    assert names.list_references(page) == ["net:pr-12_default", "secret:pr-12_token"]
    assert branch.volumes == {"branch.pr-12.shop_data"}


def test_nothing_is_reserved_and_no_job_runs_by_the_clock(read):
    labels = {automation.ENABLE: "true", automation.SCHEDULE: "0 3 * * *"}
    reserved = {"reservations": {"memory": "1G"}}
    mailer = {"image": "mail", "deploy": {"labels": labels, "resources": reserved}}

    branch = read(make_file(others={"mailer": mailer}))

    spec = branch.models["pr-12"].services["mailer"]
    assert automation.find_schedule(spec) is None
    assert spec["Mode"]["ReplicatedJob"]["TotalCompletions"] == 0
    assert Service(spec).get_reserved("MemoryBytes") == 0


def test_a_variable_tells_an_application_its_address(read):
    web = {"environment": {"URL": "https://${BRANCH_PREFIX:-}shop.acme.com"}}

    branch = read(make_file(web))

    assert get_service(branch).environment == ["URL=https://pr-12.shop.acme.com"]


@pytest.mark.parametrize(
    ("host", "expected"),
    [
        ("${BRANCH_PREFIX:-}shop.acme.com", "pr-12.shop.acme.com"),
        # This name belongs to the stack, although it looks like the branch's name.
        ("pr-12.acme.com", "pr-12.pr-12.acme.com"),
    ],
)
def test_the_host_name_of_the_stack_gets_the_prefix_once(read, host, expected):
    labels = {"traefik.http.routers.shop.rule": f"Host(`{host}`)"}

    branch = read(make_file(labels=labels))

    assert [site.url for site in branch.sites] == [f"https://{expected}"]
    assert branch.routes["names"] == [expected]


def test_a_secret_variable_reaches_the_routes_and_no_label(read):
    labels = {
        "traefik.http.routers.shop.middlewares": "staff",
        "traefik.http.middlewares.staff.basicauth.users": "${USERS}",
    }

    branch = read(make_file(labels=labels), {"USERS": inputs.Hidden("ann:hash")})

    assert "ann:hash" in json.dumps(branch.routes)
    assert "ann:hash" not in repr(branch)


def test_applications_without_a_host_name_are_refused(read):
    labels = {"traefik.http.routers.shop.rule": "PathPrefix(`/`)"}

    with pytest.raises(
        inputs.ComponentError,
        match=(
            "preview environment derives its hostname from a router, but no service has one"
        ),
    ):
        read(make_file(labels=labels))


@pytest.mark.parametrize("pattern", [r"^\p{L}+", "^[[:alpha:]]+"])
def test_a_pattern_that_only_go_reads_is_refused(read, pattern):
    labels = {"traefik.http.routers.all.rule": f"HostRegexp(`{pattern}`)"}

    with pytest.raises(inputs.ComponentError, match="that Python can read"):
        read(make_file(labels=labels))


def describe_warnings(branch):
    return " ".join(map(str, branch.models["pr-12"].warnings))


@pytest.mark.parametrize(
    "keys",
    [
        {"environment": {"API": "http://shop_web/a"}},
        {"environment": {"API_HOST": "shop_web"}},
        {"environment": {"API": "${URL}"}},
        {"command": ["curl", "shop_web:80"]},
        {"configs": ["proxy"]},
    ],
)
def test_the_full_name_of_a_routed_service_is_reported(read, keys):
    file = make_file(
        others={"worker": {"image": "worker", **keys}},
        configs={"proxy": {"content": "proxy_pass http://shop_web;"}},
    )

    branch = read(file, {"URL": inputs.Hidden("http://ada:s3cret@shop_web")})

    assert "worker mentions 'shop_web'" in describe_warnings(branch)
    assert "s3cret" not in describe_warnings(branch)


@pytest.mark.parametrize(
    ("keys", "is_reported"),
    [
        ({"command": ["serve", "--db=shop_db"]}, True),
        ({"environment": {"DATABASE_URL": "postgres://ada@shop_db/shop"}}, True),
        ({"environment": {"DATABASE_URL": "postgres://ada@db/shop_db"}}, False),
        ({"environment": {"POSTGRES_DB": "shop_db"}}, False),
        ({"labels": {"traefik.docker.network": "shop_db"}}, False),
    ],
)
def test_the_full_name_of_an_unrouted_service_is_reported_as_a_host(
    read, keys, is_reported
):
    branch = read(make_file(keys, others={"db": {"image": "db"}}))

    assert ("web mentions 'shop_db'" in describe_warnings(branch)) == is_reported


def test_a_full_name_that_is_also_an_alias_is_not_reported(read):
    db = {"image": "db", "networks": {"default": {"aliases": ["shop_db"]}}}

    branch = read(make_file({"environment": {"DB_HOST": "shop_db"}}, others={"db": db}))

    assert "mentions" not in describe_warnings(branch)


def test_a_short_name_reaches_the_preview_environments_own_service(read):
    variables = {"API": "http://web", "DATABASE": "shop_worker", "A": "shop_webhooks"}
    worker = {"image": "worker", "environment": variables}

    branch = read(make_file(others={"worker": worker}))

    (network,) = get_service(branch, "worker").networks
    assert {**network, "Aliases": ["web"]} in get_service(branch).networks
    assert "mentions" not in describe_warnings(branch)


@pytest.mark.parametrize(
    ("options", "is_retained"),
    [
        (journal.make_driver_options(journal.CONTAINERS), True),
        ({"max-size": "1m"}, False),
    ],
)
def test_a_branch_retains_logs_only_if_the_deployed_stack_does(
    tmp_path, options, is_retained
):
    (tmp_path / "shop.yaml").write_text(yaml.safe_dump(make_file()))
    template = {"ContainerSpec": {}, "LogDriver": {"Options": options}}

    branch = isolation.read(
        "pr-12",
        {"shop": str(tmp_path / "shop.yaml")},
        variables={},
        secrets={},
        stack_specs={"shop_db": {"TaskTemplate": template}},
    )

    specs = branch.models["pr-12"].services.values()
    assert log_retention.is_in_use(specs) == is_retained
