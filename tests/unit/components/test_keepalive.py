"""The sysctl that keeps idle connections between services alive."""

import pytest

from azure_swarm import testing
from components.swarm import compose_stack
from tests.unit.components import samples

_TIME = "net.ipv4.tcp_keepalive_time"


@pytest.mark.parametrize(
    ("keys", "enabled", "sysctls"),
    [
        ("", True, {_TIME: "600"}),
        ("deploy: {endpoint_mode: vip}", True, {_TIME: "600"}),
        ("sysctls: {a: 1}", True, {"a": "1", _TIME: "600"}),
        (f"sysctls: {{{_TIME}: 60}}", True, {_TIME: "60"}),
        ("deploy: {endpoint_mode: dnsrr}", True, None),
        ("networks: [hosts]", True, None),
        ("", False, None),
    ],
)
def test_services_with_a_virtual_address_have_it_unless_their_file_says_otherwise(
    tmp_path, keys, enabled, sysctls
):
    file = tmp_path / "compose.yaml"
    networks = "networks: {hosts: {external: true, name: host}}"
    file.write_text(f"services:\n  web:\n    image: a\n    {keys}\n{networks}\n")
    model = compose_stack.read_compose_files("shop", [str(file)]).model

    def program():
        args: compose_stack.ComposeStackArgs = {
            "cluster": samples.create_cluster(),
            "model": model,
        }
        compose_stack.ComposeStack("shop", {**args, "tcp_keepalive": enabled})

    service = testing.deploy(program).one("swarm:index:Service")

    assert (
        service.inputs["spec"]["TaskTemplate"]["ContainerSpec"].get("Sysctls")
        == sysctls
    )
