"""Hosts with Docker that only a jump host reaches, all with their real user-data."""

from azure_swarm import boot, ssh
from tests.doubles import host_keys
from tests.sandbox.azure import USER, make_rule


def create_machines(azure, authority, *names):
    """Return the jump host and the hosts of these names, once all have booted."""
    azure.create_group()
    azure.create_security_group(make_rule(100, "Internet", ssh.PORT))
    azure.create_network()
    azure.create_subnet(natGateway={"id": azure.create_way_out().id})

    key = authority.export_public_key().decode()
    user_data = boot.make_jump_host(host_keys.make_keys("jump", authority), USER)
    public = azure.create_address("jump")
    machines = [azure.create_machine("jump", user_data, public=public, key=key)]
    for name in names:
        user_data = boot.make_container_host(host_keys.make_keys(name, authority), USER)
        machines.append(azure.create_machine(name, user_data, key=key))
    return [machine.wait_until_booted() for machine in machines]
