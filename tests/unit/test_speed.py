"""What makes a program faster changes nothing that it sees."""

import gc
import subprocess
import sys

from azure_swarm import plugins, speed
from tests import checkout

# It changes its whole process, so each test has its own.
_START = """
import sys
import pulumi
from azure_swarm import plugins, speed

plugins.is_run_by_pulumi = lambda: True
plugins.start = lambda **_versions: None
speed.tune()
"""


def _run(script, start=_START, **variables):
    done = subprocess.run(
        [sys.executable, "-c", start + script],
        cwd=checkout.ROOT,
        env=variables,
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def test_with_mocks_it_does_nothing(monkeypatch):
    steps = []
    monkeypatch.setattr(gc, "disable", lambda: steps.append("disable"))
    monkeypatch.setattr(plugins, "start", lambda **_versions: steps.append("start"))

    speed.tune()

    assert steps == []


def test_the_sdk_of_azure_loads_what_is_used_and_still_offers_everything():
    script = """
import pulumi_azure_native.network as network
from pulumi_azure_native import compute

address = network.PublicIPAddress
print(address.__module__, compute.Disk.__name__)
print("pulumi_azure_native.network.vpn_site" in sys.modules)
print(network.SubnetArgs.__name__, callable(network.get_subnet), hasattr(network, "No"))
print(callable(compute.get_disk), network.PublicIPAddress is address)
"""

    assert _run(script) == [
        "pulumi_azure_native.network.public_ip_address Disk",
        "False",
        "SubnetArgs True False",
        "True True",
    ]


def test_modules_that_the_program_has_imported_before_still_work():
    imports = """
from pulumi_azure_native import resources
from pulumi_azure_native.authorization import RoleAssignment
"""
    script = """
from pulumi_azure_native import authorization

print(resources.ResourceGroup.__name__, authorization.RoleAssignment is RoleAssignment)
"""

    assert _run(script, start=imports + _START) == ["ResourceGroup True"]


def test_the_package_for_other_languages_is_tuned_before_its_imports(tmp_path):
    script = """
import gc
import sys
from azure_swarm.components.package import __main__ as process

process.constructor.serve = lambda *_arguments: None
process.main()
print(gc.isenabled(), "pulumi_azure_native.network.vpn_site" in sys.modules)
"""

    assert _run(script, start="", PULUMI_HOME=str(tmp_path)) == ["False False"]


_DECLARE = """
import asyncio

class Mocks(pulumi.runtime.Mocks):
    def new_resource(self, args):
        return "id", {}

    def call(self, args):
        return {}

asyncio.set_event_loop(asyncio.new_event_loop())
pulumi.runtime.set_mocks(Mocks())
engine = pulumi.runtime.settings.get_engine()
engine.Log = lambda request: print(request.message)

@pulumi.runtime.test
def declare():
    pulumi.log.debug("my own line")
    return pulumi.CustomResource("my:index:Thing", "thing").urn

declare()
"""


def test_only_the_debug_lines_of_the_sdk_are_dropped():
    lines = _run(_DECLARE)

    assert "my own line" in lines
    assert not [line for line in lines if "thing" in line]


def test_a_variable_brings_them_back():
    lines = _run(_DECLARE, AZURE_SWARM_SDK_DEBUG="1")

    assert [line for line in lines if "thing" in line]
