"""Keys that need a newer engine than the oldest supported one."""

import pytest

from azure_swarm import compose
from azure_swarm.compose import reference

_FILE = """\
services:
  web:
    image: nginx
    healthcheck: {test: [CMD, 'true'], start_interval: 1s}
    volumes:
      - {type: volume, source: data, target: /data, volume: {subpath: a}}
      - {type: image, source: nginx, target: /files}
    oom_score_adj: 100
volumes: {data: }
"""


def _convert(tmp_path, text, dialect, strict=False):
    (tmp_path / "c.yaml").write_text(text)
    return compose.convert(
        compose.load(
            [tmp_path / "c.yaml"], "s", environment={}, dialect=dialect, strict=strict
        )
    )


def _print(tmp_path, needs):
    return [str(need).replace(f"{tmp_path}/", "") for need in needs]


def test_each_key_is_listed_with_line_and_engine(tmp_path):
    spec = _convert(tmp_path, _FILE, compose.Dialect.SPEC)

    assert _print(tmp_path, spec.needs) == [
        "c.yaml:4: services.web.healthcheck.start_interval needs Docker Engine 25 or "
        "newer; Debian 13 has 26.1.",
        "c.yaml:6: services.web.volumes[0].volume.subpath needs Docker Engine 26 or "
        "newer; Debian 13 has 26.1.",
        "c.yaml:7: services.web.volumes[1].type needs Docker Engine 28 or newer; "
        "Debian 13 has 26.1.",
        "c.yaml:8: services.web.oom_score_adj needs Docker Engine 27 or newer; Debian 13 has 26.1.",
    ]
    assert [need.engine for need in spec.needs] == [25, 26, 28, 27]


def test_strict_does_not_refuse_them(tmp_path):
    spec = _convert(tmp_path, _FILE, compose.Dialect.SPEC, strict=True)

    assert (spec.warnings, len(spec.needs)) == ([], 4)


def test_a_key_that_the_dialect_drops_needs_no_engine(tmp_path):
    spec = _convert(tmp_path, _FILE, compose.Dialect.STACK)

    assert [notice.key for notice in spec.warnings] == ["oom_score_adj"]
    assert [need.key for need in spec.needs] == [
        "healthcheck.start_interval",
        "volumes[0].volume.subpath",
        "volumes[1].type",
    ]


@pytest.mark.parametrize(
    ("engine", "privileges", "options", "too_new"),
    [
        (20, {}, None, ["security_opt", "tmpfs[0].exec"]),
        (26, {"NoNewPrivileges": True}, None, ["tmpfs[0].exec"]),
        (27, {"NoNewPrivileges": True}, {"Options": [["exec"]]}, []),
    ],
)
def test_an_engine_gets_only_what_it_knows(
    tmp_path, engine, privileges, options, too_new
):
    keys = "security_opt: [no-new-privileges], volumes: [/data], tmpfs: '/run:exec'"
    (tmp_path / "c.yaml").write_text(f"services: {{a: {{image: x, {keys}}}}}")

    project = compose.load([tmp_path / "c.yaml"], "s", environment={})
    spec = compose.convert(project, engine)

    container = spec.services["a"]["TaskTemplate"]["ContainerSpec"]
    assert container["Privileges"] == privileges
    assert container["Mounts"][1].get("TmpfsOptions") == options
    assert [need.key for need in spec.list_too_new(engine)] == too_new


def test_an_ipv6_subnet_is_refused_for_an_engine_that_cannot_allocate_it(tmp_path):
    file = tmp_path / "c.yaml"
    file.write_text(
        "services: {a: {image: x, networks: [n]}}\n"
        "networks: {n: {ipam: {config: [{subnet: 10.3.0.0/24}, {subnet: 'fd00::/64'}]}}}"
    )
    compose.convert(compose.load([file], "s", environment={}), 26)

    with pytest.raises(compose.ComposeError) as caught:
        compose.convert(compose.load([file], "s", environment={}), 27)

    assert str(caught.value) == (
        f"{file}:2: networks.n.ipam.config[1].subnet must be an IPv4 subnet, "
        "since a swarm of Docker 27 cannot start tasks in an IPv6 subnet; got 'fd00::/64'."
    )


def test_the_reference_has_the_engine_of_each_key():
    listed = {key.path: key.engine for key in reference.list_keys()}

    assert listed["services.*.healthcheck.start_interval"] == "25"
    assert listed["services.*.volumes.[].type"] == "cluster: 23, image: 28"
    assert listed["services.*.oom_score_adj"] == "27"
    assert listed["services.*.image"] == ""
