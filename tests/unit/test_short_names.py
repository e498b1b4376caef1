"""The names that programs import from `azure_swarm` itself."""

import subprocess
import sys

import pytest

import azure_swarm

# Python finds neither of them, as with azure-swarm-core.
_WITHOUT_AZURE = """
import sys

class Finder:
    def find_spec(self, name, *_):
        if name in ("azure", "pulumi_azure_native"):
            raise ModuleNotFoundError(name=name)

sys.meta_path.insert(0, Finder())
"""


def run_python(code):
    return subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)


@pytest.mark.parametrize("name", azure_swarm.__all__)
def test_a_name_leads_to_its_object(name):
    assert getattr(azure_swarm, name).__name__ == name
    assert name in dir(azure_swarm)


def test_a_misspelt_name_is_an_import_error():
    with pytest.raises(ImportError, match="cannot import name 'Clustre'"):
        from azure_swarm import Clustre  # noqa: F401


def test_the_package_itself_loads_no_other_module():
    done = run_python(
        "import importlib, sys, typing; known = set(sys.modules);"
        "import azure_swarm; print(*sys.modules.keys() - known)"
    )

    assert done.stdout.split() == ["azure_swarm"]


def test_up_starts_pulumi_before_it_loads_a_slow_library():
    done = run_python(
        "import sys, azure_swarm.cli.running, azure_swarm.cli.commands.up;"
        "print(sys.modules.keys() & {'pulumi', 'asyncssh', 'azure'})"
    )

    assert done.stdout == "set()\n"


def test_compose_files_are_read_without_pulumi():
    done = run_python("import sys, azure_swarm.compose; print('pulumi' in sys.modules)")

    assert done.stdout == "False\n"


def test_without_azure_a_cluster_says_what_to_install():
    done = run_python(f"{_WITHOUT_AZURE}from azure_swarm import Cluster")

    assert done.stderr.splitlines()[-1] == (
        "ImportError: Cluster needs Azure's SDK: uninstall azure-swarm-core, "
        "then install azure-swarm."
    )


def test_without_azure_the_provider_starts_and_says_what_a_request_needs():
    done = run_python(f"""{_WITHOUT_AZURE}
import asyncio
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.transport import resource_manager

plugin.make_plugin()
asyncio.run(resource_manager.ResourceManager().send("GET", "/"))
""")

    assert done.stderr.splitlines()[-1].endswith(
        "ResourceError: The provider of azure-swarm-core cannot call Azure. "
        "Run `python -m azure_swarm.plugins` where azure-swarm is installed."
    )
