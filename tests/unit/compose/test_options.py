"""Options of containers: what a swarm gets of them, and what messages say of the rest."""

import base64

import pytest

from azure_swarm import compose


def _convert(folder, keys, other="", dialect=None):
    file = folder / "compose.yaml"
    file.write_text(f"services: {{a: {{image: x, {keys}}}, {other}}}")
    return compose.convert(compose.load([file], "st", environment={}, dialect=dialect))


def _get_container(spec):
    return spec.services["a"]["TaskTemplate"]["ContainerSpec"]


def _list_warnings(spec):
    return [f"{notice.key} {notice.reason}" for notice in spec.warnings]


@pytest.mark.parametrize("dialect", compose.Dialect)
@pytest.mark.parametrize(
    ("options", "privileges"),
    [
        ("no-new-privileges", {"NoNewPrivileges": True}),
        ("'no-new-privileges:true'", {"NoNewPrivileges": True}),
        ("no-new-privileges, no-new-privileges=false", {}),
        ("'seccomp:unconfined'", {"Seccomp": {"Mode": "unconfined"}}),
        ("apparmor=unconfined", {"AppArmor": {"Mode": "disabled"}}),
        ("'label:disable'", {"SELinuxContext": {"Disable": True}}),
        (
            "'label=level:s0:c1', 'label:type:t'",
            {"SELinuxContext": {"Level": "s0:c1", "Type": "t"}},
        ),
    ],
)
def test_security_options_are_privileges(tmp_path, options, privileges, dialect):
    spec = _convert(tmp_path, f"security_opt: [{options}]", dialect=dialect)

    assert (_get_container(spec)["Privileges"], spec.warnings) == (privileges, [])


def test_a_seccomp_profile_travels_without_its_layout(tmp_path):
    (tmp_path / "p.json").write_bytes(b'{\r\n  "a": 1\r\n}')

    spec = _convert(tmp_path, "security_opt: [seccomp=./p.json]")

    assert _get_container(spec)["Privileges"]["Seccomp"] == {
        "Mode": "custom",
        "Profile": base64.b64encode(b'{"a":1}').decode(),
    }


@pytest.mark.parametrize(
    ("option", "reason"),
    [
        ("apparmor=mine", "a profile that a swarm supports"),
        ("seccomp=gone.json", "unconfined, or a readable file"),
        ("seccomp=compose.yaml", "unconfined, or a readable file"),
        ("seccomp=../p.json", "a path inside"),
        ("systempaths=unconfined", "an option that a swarm"),
        ("no-new-privileges: true", "a string; got a mapping"),
    ],
)
def test_another_security_option_is_dropped_alone(tmp_path, option, reason):
    spec = _convert(tmp_path, f"security_opt: [no-new-privileges, {option}]")

    [warning] = _list_warnings(spec)
    assert warning.startswith(f"security_opt[1] has no effect: it must be {reason}")
    assert _get_container(spec)["Privileges"] == {"NoNewPrivileges": True}


def test_a_tmpfs_loses_only_the_options_that_a_swarm_lacks(tmp_path):
    keys = "volumes: [/data], tmpfs: ['/run:ro,noexec,nosuid,nodev,uid=1']"

    spec = _convert(tmp_path, keys)

    mount = _get_container(spec)["Mounts"][1]
    assert mount == {"Type": "tmpfs", "Target": "/run", "ReadOnly": True}
    assert _list_warnings(spec) == [
        "tmpfs[0] is mounted without the option uid=1, which a swarm does not support"
    ]


def test_many_equal_warnings_are_one(tmp_path):
    other = "b: {image: b, volumes: *mounts}, c: {image: c, volumes: *mounts}"

    spec = _convert(tmp_path, "volumes: &mounts ['/x:/x:z', '/y:/y:z']", other)

    assert _list_warnings(spec) == [
        "volumes[0] is mounted without the option z, which a swarm does not support (5 "
        "more like it in a, b, c)"
    ]


@pytest.mark.parametrize(
    ("mode", "end"),
    [
        ("service:vpn", "the traffic of this service does not go through vpn"),
        ("container:vpn", "the traffic of this service does not go through vpn"),
        ("none", "to cut it off, list only a network with internal: true"),
        (
            "host",
            "at 127.0.0.1, because they can hang on the IPv6 address of localhost",
        ),
    ],
)
def test_the_warning_of_a_network_mode_says_what_is_lost(tmp_path, mode, end):
    [warning] = _list_warnings(_convert(tmp_path, f"network_mode: '{mode}'"))

    assert warning.endswith(end)


@pytest.mark.parametrize(
    "limit", ["9223372036854775807", "{soft: -1, hard: '9223372036854775807'}"]
)
def test_the_largest_limit_is_none(tmp_path, limit):
    spec = _convert(tmp_path, f"ulimits: {{memlock: {limit}}}")

    [ulimit] = _get_container(spec)["Ulimits"]
    assert ulimit == {"Name": "memlock", "Soft": -1, "Hard": -1}


@pytest.mark.parametrize(
    ("keys", "refusal"),
    [
        (f"pids_limit: {2**53 + 1}", "pids_limit must be a whole number of at most 53"),
        ("ulimits: {nofile: }", "ulimits.nofile must be a whole number or a mapping"),
        ("gpus: foo", "gpus[0] must be a whole number; got 'foo'."),
        ("env_file: [{path: }]", "env_file[0].path must be a string; got nothing."),
        ("extends: {service: }", "extends.service must be a string; got nothing."),
        ("tmpfs: [/a, /a/], volumes: [/b]", "tmpfs[1] must have a unique target"),
    ],
)
def test_a_value_without_a_meaning_is_refused(tmp_path, keys, refusal):
    with pytest.raises(compose.KeyRefused) as refused:
        _convert(tmp_path, keys)

    assert f"compose.yaml:1: services.a.{refusal}" in str(refused.value)
