"""Secrets and digests stay in their cloud. tests/setup/test_two_clouds.py runs Pulumi."""

import base64
import concurrent.futures

import pytest
import yaml
from cryptography.hazmat.primitives.ciphers import aead

from azure_swarm import pulumi_secrets
from azure_swarm.operate import clouds, environments, projects, stacks
from azure_swarm.sandbox import home, wrapper

NAME = "Pulumi.prod.yaml"
SALT = "v1:c2FsdHNhbHQ=:v1:a:b"
AZURES = {"secure": "v1:AAAAAAAAAAAAAAAA:YXp1cmU="}
OURS = {"secure": "v1:b:c"}
FILE = f"""\
encryptionsalt: v1:azure
config:
  # For the compose file.
  notes:variables:
    DOMAIN: a # Public.
    KEY:
      secure: {AZURES["secure"]}
  notes:secrets: {{token: {{secure: from-pulumi-cloud}}}}
  notes:imageDigests:
    notes_web: azure
"""
SHARED = {"variables": {"DOMAIN": "a"}}


class Sandbox:
    def __init__(self, folder):
        self.home = home.Home(folder / "home", "", "")
        self.file = folder / "notes" / NAME
        self.copy = folder / "home/project" / NAME

    def read(self):
        """Return the settings that Pulumi would see."""
        wrapper.update_mirror(self.home)
        config = (yaml.safe_load(self.copy.read_text()) or {}).get("config", {})
        return {key.removeprefix("notes:"): value for key, value in config.items()}

    def write(self, settings):
        """Save settings as Pulumi would."""
        self.read()
        config = {f"notes:{key}": value for key, value in settings.items()}
        self.copy.write_text(yaml.safe_dump({"config": config, "encryptionsalt": SALT}))
        self.read()

    def upgrade_from(self, config):
        """Leave the files of an earlier release, which shared all settings."""
        text = yaml.safe_dump({"config": config})
        self.read()
        self.file.write_text(text)
        self.copy.write_text(f"{text}encryptionsalt: {SALT}\n")
        (self.home.folder / "settings" / NAME).write_text(text.rstrip())


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.setenv("SANDBOX_HOME", str(tmp_path / "home"))
    monkeypatch.setenv("SANDBOX_PROJECT", str(tmp_path / "notes"))
    monkeypatch.setenv("SANDBOX_PULUMI", str(tmp_path / "pulumi"))
    monkeypatch.setenv("PULUMI_BACKEND_URL", f"file://{tmp_path}/home/state")
    # The real derivation is slow by design.
    key = concurrent.futures.Future()
    key.set_result(bytes(32))
    monkeypatch.setattr(pulumi_secrets, "derive_key", lambda *_: key)
    (tmp_path / "home").mkdir()
    (tmp_path / "home/passphrase").write_text("ours\n")
    (tmp_path / "notes").mkdir()
    (tmp_path / "notes/Pulumi.yaml").write_text(
        "name: notes\nconfig: {applications: a}"
    )
    (tmp_path / "notes" / NAME).write_text(FILE)
    return Sandbox(tmp_path)


def test_the_sandbox_does_not_see_azures_values(sandbox):
    assert sandbox.read() == SHARED


@pytest.mark.parametrize(
    "private",
    [
        {"variables": {"DOMAIN": "a", "KEY": OURS}},
        {"variables": {"DOMAIN": "a", "KEY": "plain"}},
        {"variables": {"DOMAIN": OURS}},
        {"variables": OURS},
        {"secrets": {"other": OURS}},
        {"notify": ["a", OURS]},
        {"imageDigests": {"notes_web": "sandbox", "notes_db": "sandbox"}},
    ],
)
def test_setting_and_removing_a_private_value_leaves_the_project(sandbox, private):
    sandbox.write(SHARED | private)
    assert sandbox.read() == SHARED | private

    sandbox.write(SHARED)
    assert sandbox.read() == SHARED
    assert sandbox.file.read_text() == FILE


@pytest.mark.parametrize(
    "text",
    [FILE, "\ufeff" + FILE.replace("\n", "\r\n"), FILE.replace("notes:", "")],
    ids=["plain", "from Windows", "without namespaces"],
)
def test_a_shared_value_is_copied_back_between_azures(sandbox, text):
    sandbox.file.write_bytes(text.encode())

    sandbox.write({"variables": {"DOMAIN": "b"}})

    assert sandbox.file.read_bytes().decode() == text.replace("DOMAIN: a", "DOMAIN: b")


@pytest.mark.parametrize("settings", [{}, {"variables": {}}])
def test_removing_a_map_keeps_azures_entries(sandbox, settings):
    sandbox.write(settings)

    assert sandbox.file.read_text() == FILE.replace("    DOMAIN: a # Public.\n", "")


def test_a_secret_outlives_a_broken_and_a_changed_project_file(sandbox):
    sandbox.write(SHARED | {"secrets": {"token": OURS}})
    sandbox.file.write_text(f"{FILE}<<<<<<< HEAD\n[")
    wrapper.update_mirror(sandbox.home)

    sandbox.file.write_text("config: {workers: 3}\n")

    assert sandbox.read() == {"workers": 3, "secrets": {"token": OURS}}


def test_a_removed_stack_loses_its_secrets_with_their_salt(sandbox):
    sandbox.write(SHARED | {"secrets": {"token": OURS}})

    sandbox.copy.unlink()

    assert sandbox.read() == SHARED


def test_the_values_of_an_earlier_release_stay_when_azure_replaces_them(sandbox):
    message = aead.AESGCM(bytes(32)).encrypt(bytes(12), b"old", None)
    old = {"secure": f"v1:{'A' * 16}:{base64.b64encode(message).decode()}"}
    own = {"secrets": {"token": old}, "imageDigests": {"notes_web": "sandbox"}}
    sandbox.upgrade_from(own | {"notify": AZURES})
    assert sandbox.read() == own

    sandbox.file.write_text(FILE)

    assert sandbox.read() == SHARED | own


@pytest.mark.parametrize("cloud", [clouds.Sandbox, clouds.Azure])
def test_commands_read_the_digests_of_their_cloud(sandbox, cloud):
    sandbox.write(SHARED | {"imageDigests": {"notes_web": "sandbox"}})
    project = projects.Project(sandbox.file.parent)

    stack = stacks.Stack(project, "prod", cloud(project))

    assert stack.settings["imageDigests"] == {"notes_web": cloud.name}


def test_commands_without_a_cloud_know_the_secrets_of_both(sandbox):
    sandbox.write(SHARED | {"secrets": {"local": OURS}})
    sandbox.file.with_name("__main__.py").write_text(
        "import pulumi\n"
        "pulumi.export('names', sorted(pulumi.Config().get_object('secrets')))\n"
    )

    deployed = environments.dry_run(projects.Project(sandbox.file.parent), "prod")

    assert deployed.outputs["names"] == ["local", "token"]
