"""Settings with which no task starts."""

import pytest

from azure_swarm import compose


def _list_warnings(folder, keys):
    (folder / "compose.yaml").write_text(f"services: {{a: {{image: x, {keys}}}}}\n")
    spec = compose.convert(
        compose.load([folder / "compose.yaml"], "st", environment={})
    )
    return [f"{notice.key} {notice.reason}" for notice in spec.warnings]


@pytest.mark.parametrize(
    ("keys", "key", "reason"),
    [
        (
            "volumes: ['/srv:data']",
            "volumes[0]",
            "'data' is not an absolute path in the container",
        ),
        ("volumes: ['/srv:/']", "volumes[0]", "it would hide all files of the image"),
        (
            "volumes: [{type: volume, target: /x, read_only: true}]",
            "volumes[0]",
            "an anonymous volume is empty, so it cannot be read-only",
        ),
        ("ports: [{published: 80}]", "ports", "a port needs a target from 1 to 65535"),
        (
            "working_dir: app",
            "working_dir",
            "'app' is not an absolute path in the container",
        ),
        ("isolation: hyperv", "isolation", "only Windows supports it"),
        (
            "healthcheck: {test: [curl, x]}",
            "healthcheck.test",
            "a list must begin with CMD, CMD-SHELL or NONE",
        ),
        (
            "healthcheck: {test: curl -f http://a/}",
            "healthcheck.test",
            "the name a resolves only to tasks that are healthy; use localhost",
        ),
        (
            "healthcheck: {test: [CMD, pg_isready, -h, a]}",
            "healthcheck.test",
            "the name a resolves only to tasks that are healthy; use localhost",
        ),
        (
            "healthcheck: {test: 'wget w:80'}, networks: {default: {aliases: [w]}}",
            "healthcheck.test",
            "the name w resolves only to tasks that are healthy; use localhost",
        ),
        ("extra_hosts: ['db:server']", "extra_hosts", "'server' is not an IP address"),
        ("cap_add: [NET_ADMN]", "cap_add", "Linux has no capability NET_ADMN"),
        (
            "sysctls: {vm.max_map_count: 262144}",
            "sysctls.vm.max_map_count",
            "this sysctl cannot be set per container. Set it on the hosts",
        ),
        (
            "ulimits: {nofile: {soft: 2, hard: 1}}",
            "ulimits.nofile",
            "soft must not be more than hard",
        ),
        (
            "ulimits: {core: {soft: -1, hard: 1}}",
            "ulimits.core",
            "soft must not be more than hard",
        ),
    ],
)
def test_what_keeps_tasks_from_starting_is_a_warning(tmp_path, keys, key, reason):
    assert _list_warnings(tmp_path, keys) == [
        f"{key} keeps its tasks from starting: {reason}"
    ]


@pytest.mark.parametrize(
    "keys",
    [
        "volumes: [{type: volume, target: /x}], working_dir: /app, isolation: default",
        "healthcheck: {test: curl x}",
        "healthcheck: {test: [NONE]}",
        "healthcheck: {test: a -U a http://a.example/a http://a:pw@localhost}",
        "healthcheck: {test: curl http://a/}, hostname: a",
        "healthcheck: {test: curl http://a/}, extra_hosts: ['a:127.0.0.1']",
        "extra_hosts: ['db:::1', 'node:host-gateway']",
        "cap_add: [cap_net_admin], cap_drop: [ALL]",
        "sysctls: {net.core.somaxconn: 1024, kernel.shmmax: 1}",
        "ulimits: {nofile: 5, core: {soft: 1, hard: -1}}",
    ],
)
def test_what_nodes_accept_has_no_warning(tmp_path, keys):
    assert _list_warnings(tmp_path, keys) == []


def _convert_pools(folder, first, second):
    (folder / "compose.yaml").write_text(
        "services: {a: {image: x, networks: [p]}, b: {image: x, networks: [q]}}\n"
        "networks:\n"
        f"  p: {{ipam: {{config: [{{{first}}}]}}}}\n"
        f"  q: {{ipam: {{config: [{{{second}}}]}}}}\n"
    )
    project = compose.load([folder / "compose.yaml"], "st", environment={})
    return compose.convert(project)


@pytest.mark.parametrize(
    ("pool", "refusal"),
    [
        ("subnet: 10.1.0.0", "subnet must be a subnet such as 10.1.0.0/24"),
        ("subnet: 10.1.0.0/255.255.0.0", "subnet must be a subnet such as"),
        (
            "subnet: 10.1.0.0/24, ip_range: 10.1.0.8",
            "ip_range must be a subnet such as",
        ),
        (
            "subnet: 10.0.9.0/25",
            "subnet must not overlap 10.0.9.0/24 of the network p; got '10.0.9.0/25'.",
        ),
    ],
)
def test_a_subnet_on_which_no_task_starts_is_refused(tmp_path, pool, refusal):
    with pytest.raises(compose.KeyRefused) as refused:
        _convert_pools(tmp_path, "subnet: 10.0.9.0/24", pool)

    assert f"compose.yaml:4: networks.q.ipam.config[0].{refusal}" in str(refused.value)


def test_networks_may_share_a_subnet_in_ranges(tmp_path):
    first = "subnet: 10.0.9.0/24, ip_range: 10.0.9.0/25"
    second = "subnet: 10.0.9.0/24, ip_range: 10.0.9.128/25"

    assert sorted(_convert_pools(tmp_path, first, second).networks) == ["p", "q"]


@pytest.mark.parametrize("text", ["node.hostname == ", "node.labels.a!=  "])
def test_a_constraint_without_a_value_is_refused(tmp_path, text):
    keys = f"deploy: {{placement: {{constraints: ['{text}']}}}}"

    with pytest.raises(compose.KeyRefused, match="must be such as node"):
        _list_warnings(tmp_path, keys)
