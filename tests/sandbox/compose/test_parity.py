"""Every case of the stack dialect on a real engine, deployed by `docker stack deploy`
and from our specs.

`_normalise_service` and `_normalise_network` remove differences without a meaning, each
with its reason.
"""

import json
import os
import subprocess

import pytest

from azure_swarm import compose
from azure_swarm.compose import versions
from azure_swarm.engine_api import comparison
from tests import engines, variations, waiting
from tests.sandbox.compose import real_engine
from tests.unit.compose import case_files

_IMAGE = real_engine.find_image()
# An engine without the plugin of a secret's driver looks for it for 15 seconds and then
# refuses the secret.
_CLIENT_ONLY = "client-only/"
_ACCEPTED = [
    case for case in case_files.read_cases(compose.Dialect.STACK) if not case.refused
]
_REFUSED = [
    case
    for case in case_files.read_cases(compose.Dialect.STACK)
    if case.refused and case.engine
]
_CASES = [case for case in _ACCEPTED if not case.name.startswith(_CLIENT_ONLY)]
_STACK = case_files.STACK
_KINDS = ("services", "networks", "configs", "secrets")

pytestmark = pytest.mark.skipif(
    _IMAGE is None, reason="needs an engine and the image of the sandbox's nodes"
)


@pytest.fixture(scope="module")
def engine():
    with real_engine.RealEngine(str(_IMAGE)) as running:
        yield running


@pytest.mark.parametrize(
    "case", variations.sample(_CASES, every=4), ids=lambda case: case.name
)
def test_our_specs_make_the_same_objects(engine, case):
    if _is_refused(case.load()):
        pytest.skip("this engine cannot run it")
    spec = compose.convert(case.load())
    _create_external(engine, spec)

    by_docker = _inspect_after(engine, lambda: _deploy(engine, case))
    by_us = _inspect_after(engine, lambda: _create(engine, spec))

    assert by_us == by_docker
    assert by_docker.get("refused", []) == case.engine


@pytest.mark.parametrize("case", _REFUSED, ids=lambda case: case.name)
def test_the_engine_refuses_what_we_refuse(engine, case):
    [refusal] = _inspect_after(engine, lambda: _deploy(engine, case))["refused"]

    # Other engines have other words.
    assert case.engine[0] in refusal or engines.choose() != engines.DEFAULT


def test_we_refuse_an_ipv6_subnet_if_the_engine_cannot_allocate_it(engine, tmp_path):
    pools = [{"Subnet": "172.29.0.0/16"}, {"Subnet": "fd00:1::/64"}]
    file = tmp_path / "compose.yaml"
    file.write_text(
        "services: {a: {image: x, networks: [n]}}\n"
        "networks: {n: {ipam: {config: [{subnet: 172.29.0.0/16}, {subnet: 'fd00:1::/64'}]}}}"
    )

    # The swarm allocates networks in their order.
    for name, ipam in (("six", {"Config": pools}), ("later", None)):
        engine.post(
            "/networks/create", {"Name": name, "Driver": "overlay", "IPAM": ipam}
        )
    waiting.wait_for(lambda: engine.get("/networks/later")["Driver"], 60, "a driver")
    driver = engine.get("/networks/six")["Driver"]
    engine.docker("network", "rm", "six", "later")

    assert _is_refused(compose.load([file], _STACK, environment={})) == (driver == "")


def test_the_engine_keeps_the_security_options_that_docker_drops(engine, tmp_path):
    options = "no-new-privileges, seccomp=p.json, apparmor=unconfined, label=disable"
    (tmp_path / "p.json").write_text('{"defaultAction": "SCMP_ACT_ALLOW"}')
    file = tmp_path / "compose.yaml"
    file.write_text(f"services: {{a: {{image: x, security_opt: [{options}]}}}}")
    spec = compose.convert(compose.load([file], _STACK, environment={}))

    [live] = _inspect_after(engine, lambda: _create(engine, spec))["services"].values()

    sent = spec.services["a"]["TaskTemplate"]["ContainerSpec"]
    kept = live["TaskTemplate"]["ContainerSpec"]
    assert len(sent["Privileges"]) == 4
    assert comparison.find_drift(sent, kept, "ContainerSpec") == {}


def _is_refused(project):
    """True if we refuse a project for the engine that the tests run on."""
    try:
        versions.refuse_ipv6(project, engines.choose().major)
    except compose.ComposeError:
        return True
    return False


def _inspect_after(engine, create):
    """Create the objects and return them, or else the engine's message that refuses them.

    Remove them afterwards.
    """
    try:
        create()
        return _inspect(engine)
    except real_engine.Refused as refused:
        return {"refused": [str(refused)]}
    except subprocess.CalledProcessError as failed:
        return {
            "refused": [
                failed.stderr.strip().rpartition("Error response from daemon: ")[2]
            ]
        }
    finally:
        engine.remove_stack(_STACK)


def _deploy(engine, case):
    arguments = [argument for file in case.files for argument in ("-c", str(file))]
    environment = {
        "HOME": "/home/somebody",
        "PATH": os.defpath,
        "DOCKER_HOST": engine.address,
        **case.environment,
    }
    command = [
        str(real_engine.CLIENT),
        "stack",
        "deploy",
        "--detach=true",
        "--resolve-image",
        "never",
        *arguments,
    ]
    subprocess.run(
        [*command, _STACK], env=environment, capture_output=True, text=True, check=True
    )


def _create(engine, spec):
    for network in spec.networks.values():
        engine.post("/networks/create", network)
    for config in spec.configs.values():
        engine.post("/configs/create", config)
    for secret in spec.secrets.values():
        engine.post("/secrets/create", secret)
    ids = _map_ids(engine)
    for service in spec.services.values():
        engine.post("/services/create", _resolve(service, ids))


def _map_ids(engine):
    """Map references such as `net:x` to ids. A network outside the swarm keeps its name."""
    networks = {
        f"net:{item['Name']}": item["Id"]
        for item in engine.get("/networks")
        if item["Scope"] == "swarm"
    }
    configs = {
        f"config:{item['Spec']['Name']}": item["ID"] for item in engine.get("/configs")
    }
    secrets = {
        f"secret:{item['Spec']['Name']}": item["ID"] for item in engine.get("/secrets")
    }
    return networks | configs | secrets


def _resolve(value, ids):
    if isinstance(value, dict):
        return {key: _resolve(item, ids) for key, item in value.items()}
    if isinstance(value, list):
        return [_resolve(item, ids) for item in value]
    if isinstance(value, str) and value.startswith("net:"):
        return ids.get(value, value.removeprefix("net:"))
    return ids.get(value, value) if isinstance(value, str) else value


def _create_external(engine, spec):
    """Create the external objects that services refer to, if they do not exist."""
    known = _map_ids(engine)
    declared = {
        item["Name"] for kind in _KINDS for item in getattr(spec, kind).values()
    }
    for reference in _find_references(spec.services):
        kind, _, name = reference.partition(":")
        if reference in known or name in declared or name in ("host", "bridge", "none"):
            continue
        if kind == "net":
            engine.post("/networks/create", {"Name": name, "Driver": "overlay"})
        else:
            engine.post(f"/{kind}s/create", {"Name": name, "Data": "eA=="})


def _find_references(value):
    if isinstance(value, dict):
        return {
            reference for item in value.values() for reference in _find_references(item)
        }
    if isinstance(value, list):
        return {reference for item in value for reference in _find_references(item)}
    is_reference = isinstance(value, str) and value.startswith(
        ("net:", "config:", "secret:")
    )
    return {value} if is_reference else set()


def _inspect(engine):
    # The swarm sets the driver of a new network a moment after creating it.
    waiting.wait_for(
        lambda: all(item["Driver"] for item in engine.get("/networks")),
        60,
        "all networks have a driver",
    )
    names = {
        identifier: reference for reference, identifier in _map_ids(engine).items()
    }
    objects = {
        kind: list(filter(_is_of_stack, engine.get(f"/{kind}"))) for kind in _KINDS
    }
    return {
        "services": {
            item["Spec"]["Name"]: _normalise_service(item["Spec"], names)
            for item in objects["services"]
        },
        "networks": {
            item["Name"]: _normalise_network(item) for item in objects["networks"]
        },
        "configs": {item["Spec"]["Name"]: item["Spec"] for item in objects["configs"]},
        "secrets": {item["Spec"]["Name"]: item["Spec"] for item in objects["secrets"]},
    }


def _is_of_stack(item):
    labels = item.get("Labels") or item.get("Spec", {}).get("Labels") or {}
    return bool(labels.get("com.docker.stack.namespace") == _STACK)


def _normalise_service(spec, names):
    """Replace ids, which are new each time, by names, and sort the lists that Docker
    does not sort in a stable way.
    """
    named = _rename(spec, names)
    container = named["TaskTemplate"]["ContainerSpec"]
    for kind in ("Configs", "Secrets"):
        if kind in container:
            container[kind] = sorted(
                container[kind], key=lambda item: json.dumps(item, sort_keys=True)
            )
    if "Ports" in named.get("EndpointSpec", {}):
        named["EndpointSpec"]["Ports"].sort(
            key=lambda port: json.dumps(port, sort_keys=True)
        )
    # Docker sends two nulls and we send an empty object. Neither sets a privilege.
    privileges = {
        key: value
        for key, value in container.get("Privileges", {}).items()
        if value is not None
    }
    return {
        **named,
        "TaskTemplate": {
            **named["TaskTemplate"],
            "ContainerSpec": {**container, "Privileges": privileges},
        },
    }


def _rename(value, names):
    if isinstance(value, dict):
        return {key: _rename(item, names) for key, item in value.items()}
    if isinstance(value, list):
        return [_rename(item, names) for item in value]
    return names.get(value, value) if isinstance(value, str) else value


def _normalise_network(network):
    """Keep what was requested.

    The engine assigns other ids and addresses of 10.0.0.0/8 each time.
    """
    options = {
        key: value
        for key, value in (network["Options"] or {}).items()
        if not key.endswith("vxlanid_list")
    }
    kept = {
        key: network[key]
        for key in ("Name", "Driver", "Internal", "Attachable", "Labels", "EnableIPv6")
    }
    pools = [
        pool["Subnet"]
        for pool in network["IPAM"]["Config"] or []
        if not pool["Subnet"].startswith("10.")
    ]
    return {**kept, "Options": options, "IPAM": [network["IPAM"]["Driver"], pools]}
