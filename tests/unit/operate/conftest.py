"""Every test has a home of its own: the commands change ~/.ssh, where `context`
has put the developer's names.

None works on the developer's Pulumi states, and none asks Azure.
"""

import pytest

from azure_swarm.providers.swarm.transport import resource_manager


@pytest.fixture(autouse=True)
def own_home(tmp_path_factory, monkeypatch):
    """Make an empty folder the home, and forget the backend."""
    monkeypatch.setenv("HOME", str(tmp_path_factory.mktemp("home")))
    monkeypatch.delenv("PULUMI_BACKEND_URL", raising=False)


@pytest.fixture(autouse=True)
def without_azure(monkeypatch):
    """Let every request to Azure fail as without a login.

    A test that needs answers replaces this.
    """

    async def refuse(_self, _method, _path, **_options):
        raise resource_manager.RequestRefused(0, "no login")

    monkeypatch.setattr(resource_manager.ResourceManager, "send", refuse)


@pytest.fixture
def sandbox_shell(own_home, tmp_path, monkeypatch):
    """Choose the sandbox's backend, as `azure-swarm sandbox` does, and return its home."""
    monkeypatch.setenv("SANDBOX_HOME", str(tmp_path))
    monkeypatch.setenv("PULUMI_BACKEND_URL", f"file://{tmp_path}/state?metadata=skip")
    return tmp_path
