"""A compose file on a swarm."""

import base64
from typing import Any

import pulumi
import pytest

from azure_swarm import compose, testing
from azure_swarm.components import inputs
from azure_swarm.components.swarm import compose_stack
from azure_swarm.engine_api import comparison
from tests.unit.components import samples

_SERVICE = "swarm:index:Service"
_FILE = """
version: "3.9"
services:
  web:
    image: nginx:1.27
    ports: ["80:8080", "53:53/udp"]
    secrets: [given, example]
secrets:
  given: {file: given.txt}
  example: {file: example.txt.example}
"""


def _program(model, /, **args):
    return lambda: _create_stack(model, args)


def _create_stack(model, args):
    merged: Any = {"cluster": samples.create_cluster(), "model": model, **args}
    return compose_stack.ComposeStack("shop", merged)


def _built_model(folder, **container):
    (folder / "Dockerfile").write_text("FROM scratch\n")
    build = compose.Build(context=folder, dockerfile="Dockerfile", args={}, target="")
    return samples.make_model(
        services={"web": samples.make_service("", **container)}, builds={"web": build}
    )


def _deploy_built(folder, **container):
    model = _built_model(folder, **container)
    return testing.deploy(
        lambda: _create_stack(model, {"registry": samples.create_registry()})
    )


def _container(deployed):
    return dict(deployed.one(_SERVICE).inputs["spec"]["TaskTemplate"]["ContainerSpec"])


@pytest.fixture
def file(tmp_path):
    """Return a compose file with two secrets."""
    (tmp_path / "given.txt").write_text("given")
    (tmp_path / "example.txt.example").write_text("example")
    (tmp_path / "compose.yaml").write_text(_FILE)
    return tmp_path / "compose.yaml"


def test_a_service_has_its_name_and_spec():
    service = testing.deploy(_program(samples.make_model())).one(_SERVICE, "shop_web")

    assert service.inputs["name"] == "shop_web"
    container = {"Image": "nginx:1.27", "Sysctls": dict(comparison.KEEPALIVE)}
    assert service.inputs["spec"] == {
        "Labels": {},
        "TaskTemplate": {"ContainerSpec": container},
    }
    assert "registryAuth" not in service.inputs


def test_two_applications_never_have_a_resource_of_the_same_name():
    def program():
        cluster = samples.create_cluster()
        for name, service in (("shop", "admin-web"), ("shop-admin", "web")):
            model = samples.make_model(services={service: samples.make_service()})
            compose_stack.ComposeStack(name, {"cluster": cluster, "model": model})

    services = testing.deploy(program).all(_SERVICE)

    assert {service.name for service in services} == {
        "shop_admin-web",
        "shop-admin_web",
    }


def test_services_depend_on_the_nodes_and_use_their_provider():
    service = testing.deploy(_program(samples.make_model())).one(_SERVICE)

    assert service.depends_on == ["manager-0", "swarm"]
    assert service.provider == "swarm-provider"


def test_a_built_image_is_pinned_by_its_digest(tmp_path):
    deployed = _deploy_built(tmp_path)

    assert (
        _container(deployed)["Image"] == f"images.azurecr.io/shop/web@{testing.DIGEST}"
    )


def test_nodes_pull_a_built_image_with_the_registrys_account(tmp_path):
    service = _deploy_built(tmp_path).one(_SERVICE)

    assert service.inputs["registryAuth"] == {
        "username": "images-pull",
        "password": "pass-word",
        "serveraddress": "images.azurecr.io",
    }
    assert service.secrets == {"registryAuth"}


def test_a_container_that_requests_its_digest_gets_it(tmp_path):
    deployed = _deploy_built(tmp_path, Env=["IMAGE_DIGEST=pinned", "A=b"])

    assert _container(deployed)["Env"] == [f"IMAGE_DIGEST={testing.DIGEST}", "A=b"]


def test_a_container_without_variables_keeps_none(tmp_path):
    assert "Env" not in _container(_deploy_built(tmp_path))


def test_a_network_has_its_spec():
    spec = {"Name": "shop_inside", "Driver": "overlay"}
    deployed = testing.deploy(_program(samples.make_model(networks={"inside": spec})))

    assert deployed.one("swarm:index:Network", "shop_inside").inputs == {
        "name": "shop_inside",
        "spec": {"Driver": "overlay"},
    }


def test_a_config_has_its_content():
    spec = samples.make_object("shop_catalog", Templating={"Name": "golang"})
    deployed = testing.deploy(_program(samples.make_model(configs={"catalog": spec})))

    assert deployed.one("swarm:index:Config", "shop_catalog").inputs == {
        "name": "shop_catalog",
        "data": "b2xk",
        "labels": {"com.docker.stack.namespace": "shop"},
        "templating": {"Name": "golang"},
    }


def test_a_secret_has_the_content_of_its_file():
    model = samples.make_model(
        secrets={"password": samples.make_object("shop_password")}
    )
    secret = testing.deploy(_program(model)).one("swarm:index:Secret", "shop_password")

    assert secret.inputs["data"] == "b2xk"
    assert secret.secrets == {"data"}


def test_a_given_value_replaces_that_of_the_file():
    model = samples.make_model(
        secrets={"password": samples.make_object("shop_password")}
    )
    deployed = testing.deploy(_program(model, secrets={"password": "new"}))

    assert base64.b64decode(deployed.one("swarm:index:Secret").inputs["data"]) == b"new"


def test_a_secret_keeps_its_driver():
    spec = samples.make_object(
        "shop_password", Driver={"Name": "vault"}, Templating={"Name": "golang"}
    )
    secret = testing.deploy(
        _program(samples.make_model(secrets={"password": spec}))
    ).one("swarm:index:Secret")

    assert secret.inputs["driver"] == {"Name": "vault"}
    assert secret.inputs["templating"] == {"Name": "golang"}


def test_a_service_is_created_after_its_dependencies():
    services = {name: samples.make_service() for name in ("api", "store", "web")}
    order = {"api": {"store": "service_healthy"}, "web": {"api": "service_started"}}
    deployed = testing.deploy(
        _program(samples.make_model(services=services, depends_on=order))
    )

    assert [service.depends_on for service in deployed.all(_SERVICE)] == [
        ["manager-0", "shop_store", "swarm"],
        ["manager-0", "swarm"],
        ["manager-0", "shop_api", "swarm"],
    ]


@pytest.mark.parametrize(
    ("depends_on", "order"),
    [
        ({}, {"api": [], "edge": ["shop_api", "shop_web"], "web": []}),
        (
            {"web": {"edge": "service_started"}},
            {"api": [], "edge": [], "web": ["shop_edge"]},
        ),
    ],
)
def test_a_global_service_with_published_ports_is_updated_last(depends_on, order):
    services = {name: samples.make_service() for name in ("api", "edge", "web")}
    services["edge"]["Mode"] = {"Global": {}}
    published = [compose.PublishedPort("edge", 80, 80, "tcp", "host")]
    model = samples.make_model(
        services=services, published=published, depends_on=depends_on
    )

    deployed = testing.deploy(_program(model)).all(_SERVICE)

    assert {service.name: service.depends_on for service in deployed} == {
        f"shop_{name}": ["manager-0", *names, "swarm"] for name, names in order.items()
    }


def test_circular_dependencies_are_refused():
    services = {name: samples.make_service() for name in ("api", "web")}
    order = {"api": {"web": "service_started"}, "web": {"api": "service_started"}}

    with pytest.raises(inputs.ComponentError) as refused:
        compose_stack.order_services(
            "shop", samples.make_model(services=services, depends_on=order)
        )

    assert (
        str(refused.value)
        == "ComposeStack 'shop': depends_on must not form a cycle; got api -> web -> api."
    )


def test_a_stack_lists_its_images_and_ports():
    published = [
        compose.PublishedPort("web", 80, 8080, "tcp", "ingress"),
        compose.PublishedPort("web", 53, 53, "udp", "host"),
    ]
    program = _program(samples.make_model(published=published))

    def export():
        stack = program()
        pulumi.export("attributes", [stack.images, list(stack.ports)])

    deployed = testing.deploy(export)

    assert deployed.outputs["attributes"] == [{"web": "nginx:1.27"}, [("shop_web", 80)]]


def test_a_preview_shows_the_known_parts_of_a_spec():
    networks = {"inside": {"Name": "shop_inside"}}
    service = samples.make_service() | {"Mode": {"Global": {}}}
    model = samples.make_model(networks=networks, services={"web": service})

    spec = testing.deploy(_program(model), preview=True).one(_SERVICE).inputs["spec"]

    assert spec["Mode"] == {"Global": {}}


@pytest.mark.parametrize(
    ("engine", "warned"), [(20, True), (24, True), (25, False), (None, False)]
)
def test_a_key_that_the_hosts_engine_ignores_has_a_warning(tmp_path, engine, warned):
    health = "healthcheck: {test: [CMD, check], start_interval: 1s}"
    (tmp_path / "compose.yaml").write_text(
        f"services: {{web: {{image: nginx, {health}}}}}\n"
    )

    read = compose_stack.read_compose_files(
        "shop", [str(tmp_path / "compose.yaml")], engine=engine
    )

    assert [notice.key for notice in read.model.warnings] == [
        "healthcheck.start_interval"
    ] * warned


def test_files_are_read_with_their_ports_and_examples(file):
    read = compose_stack.read_compose_files("shop", [str(file)])

    assert read.model.sample_secrets == {"example"}
    assert compose_stack.list_ports(read.model) == [("shop_web", 80)]


def test_a_missing_file_is_refused(tmp_path):
    with pytest.raises(inputs.ComponentError) as refused:
        compose_stack.read_compose_files("shop", [str(tmp_path / "none.yaml")])

    assert str(refused.value).startswith(f"ComposeStack 'shop': {tmp_path}/none.yaml: ")


def test_a_port_that_hosts_need_is_refused(file):
    file.write_text(_FILE.replace("80:8080", "22:22"))

    with pytest.raises(inputs.ComponentError) as refused:
        compose_stack.read_compose_files("shop", [str(file)])

    assert str(refused.value) == (
        "ComposeStack 'shop': services.web.ports must be a port from 1 to 65535 that "
        "hosts do not need themselves "
        "(22, 2377, 4789, 7946, 9180); got 22."
    )


def test_an_invalid_service_name_is_refused_with_file_and_line(file):
    file.write_text("services:\n  my.web: {image: nginx:1.27}\n")

    sentence = samples.refusal_of(
        lambda: compose_stack.read_compose_files("shop", [str(file)])
    )

    assert sentence == (
        f"ComposeStack 'shop': {file}:2: services.my.web must have a name on the "
        "swarm of at most 63 characters "
        "(letters, digits, '-' and '_', a letter or digit first and last); got 'shop_my.web'. Rename it in all compose files. "
        "If other services call it, add its former name to the aliases under its networks."
    )


def test_a_build_without_a_registry_is_refused(tmp_path):
    assert samples.refusal_of(_program(_built_model(tmp_path))) == (
        "ComposeStack 'shop': registry must be given, "
        "since the program builds the images of ['web']; got nothing."
    )


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        ({"cluster": "swarm"}, "cluster must be a SwarmCluster; got 'swarm'."),
        ({"model": "compose.yaml"}, "model must be a StackSpec; got 'compose.yaml'."),
        ({"registry": "r"}, "registry must be a Registry; got 'r'."),
        ({"secrets": "x"}, "secrets must be a map; got 'x'."),
        (
            {"registry_accounts": {"https://r.example.org": "a:b"}},
            "registry_accounts must be the server of a registry as in the names of "
            "its images, such as "
            "'registry.example.org:5000' or 'docker.io'; got 'https://r.example.org'.",
        ),
        (
            {"secrets": {"other": "x"}},
            "secrets must be among the file's secrets []; got ['other'].",
        ),
        (
            {"file": "x"},
            "every input must be one of after, cluster, external_from, image_digests, "
            "images_from, mirrored_images, model, networks, passwords, "
            "registry, registry_accounts, secrets, "
            "tcp_keepalive; got 'file'.",
        ),
    ],
)
def test_a_wrong_input_is_refused(change, refusal):
    assert (
        samples.refusal_of(_program(samples.make_model(), **change))
        == f"ComposeStack 'shop': {refusal}"
    )


_ORDERED = """
version: "3.9"
services:
  web:
    image: nginx:1.27
    environment: {A: "1", B: "2"}
    ports: ["80:8080", "81:8081"]
    volumes: ["data:/data", "/srv:/srv:ro"]
    networks: {back: {aliases: [a, b]}, front: {}}
    cap_add: [NET_ADMIN, SYS_TIME]
    extra_hosts: ["a:1.1.1.1", "b:2.2.2.2"]
    ulimits: {nofile: 5, nproc: 6}
    deploy: {placement: {constraints: [node.role==worker, node.labels.a==b]}, replicas: 1}
networks: {back: {}, front: {}}
volumes: {data: {}}
"""
_SHUFFLED = """
version: "3.9"
volumes: {data: {}}
networks: {front: {}, back: {}}
services:
  web:
    deploy: {placement: {constraints: [node.labels.a==b, node.role==worker]}}
    ulimits: {nproc: 6, nofile: {hard: 5, soft: 5}}
    extra_hosts: {b: 2.2.2.2, a: 1.1.1.1}
    cap_add: [SYS_TIME, NET_ADMIN]
    networks: {front: {}, back: {aliases: [b, a]}}
    volumes:
      - {type: bind, source: /srv, target: /srv, read_only: true}
      - {type: volume, source: data, target: /data}
    ports:
      - {target: 8081, published: 81}
      - {target: 8080, published: 80, protocol: tcp, mode: ingress}
    environment: ["B=2", "A=1"]
    image: nginx:1.27
"""


def _inputs_of(file, text):
    file.write_text(text)
    model = compose_stack.read_compose_files("shop", [str(file)]).model
    return testing.deploy(_program(model)).one(_SERVICE).inputs


def test_a_file_with_the_same_meaning_changes_nothing(tmp_path):
    before = _inputs_of(tmp_path / "compose.yaml", _ORDERED)
    after = _inputs_of(tmp_path / "compose.yaml", _SHUFFLED)

    assert comparison.compare(before["spec"], after["spec"], "spec") == {}


def test_an_edit_is_listed_by_path(tmp_path):
    before = _inputs_of(tmp_path / "compose.yaml", _ORDERED)
    edited = (
        _SHUFFLED.replace("nginx:1.27", "nginx:1.28")
        .replace("B=2", "B=3")
        .replace("soft: 5", "soft: 4")
    )

    after = _inputs_of(tmp_path / "compose.yaml", edited)

    assert sorted(comparison.compare(before["spec"], after["spec"], "spec")) == [
        'spec.Labels["com.docker.stack.image"]',
        "spec.TaskTemplate.ContainerSpec.Env[1]",
        "spec.TaskTemplate.ContainerSpec.Image",
        "spec.TaskTemplate.ContainerSpec.Ulimits[0].Soft",
    ]
