"""The user's own cloud-config. tests/sandbox/test_host_config.py gives it to cloud-init."""

import codecs
import json
import pathlib

import pytest
import yaml

from azure_swarm import boot
from azure_swarm.boot import cloud_config, host_config, host_config_file
from tests import variations
from tests.doubles import host_keys

EVERYTHING = boot.Software("28.5.1", True, True, True)
TEXT = """#cloud-config
timezone: Europe/Berlin
packages: [jq, [git, "1:2.47"]]
write_files:
  - path: /etc/b
    permissions: "0640"
    content: |
      für
      alle
  - {path: /etc/a}
bootcmd: [echo early]
runcmd: [echo late]
ntp: {enabled: true, servers: [a.example.org]}
"""
REORDERED = """
ntp: {servers: [a.example.org], enabled: yes}  # Another order.
runcmd:
  - echo late
bootcmd: ["echo early"]
write_files:
  - {path: //etc/./a, content: "", owner: "root:root", append: false, permissions: 0644}
  - {content: "für\\nalle\\n", permissions: "640", path: /etc/b, encoding: text/plain}
packages: ["git=1:2.47", jq, jq]
timezone: Europe/Berlin
"""


@pytest.fixture
def read(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = pathlib.Path("hosts.yaml")

    def run(content, **options):
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        return host_config_file.read(file, **options)

    return run


def with_file(**entry):
    return json.dumps({"write_files": [{"path": "/etc/a", **entry}]})


def with_daemon(settings):
    return with_file(path=host_config.DAEMON, content=json.dumps(settings))


def make_user_data(config):
    software = boot.Software(config=config)
    return boot.make_container_host(host_keys.KEYS, "azureuser", software)


def find_daemon(config):
    files = yaml.safe_load(make_user_data(config))["write_files"]
    (file,) = [file for file in files if file["path"] == host_config.DAEMON]
    return json.loads(file["content"])


@pytest.mark.parametrize(
    "content",
    variations.first(
        [
            REORDERED,
            TEXT.replace("\n", "\r\n"),
            codecs.BOM_UTF8 + TEXT.encode(),
            TEXT.replace("\n", "\r\n").encode("utf-16"),
        ]
    ),
    ids=["reordered", "crlf", "bom", "utf-16"],
)
def test_another_spelling_changes_nothing(read, content):
    config = read(content)

    assert make_user_data(config) == make_user_data(read(TEXT))
    assert config.hash_boot_parts() == read(TEXT).hash_boot_parts()
    assert config.make_update("{}") == read(TEXT).make_update("{}")


@pytest.mark.parametrize("text", ["", "#cloud-config\n", "runcmd:\npackages: []\n"])
def test_an_empty_file_changes_no_byte(read, text):
    plain = boot.make_container_host(host_keys.KEYS, "azureuser")

    assert make_user_data(read(text)) == plain


def test_our_commands_come_before_the_users(read):
    ours = boot.container_host_facts("azureuser")

    merged = yaml.safe_load(make_user_data(read(TEXT)))

    stop_at_error, begin, *installation, end = ours["runcmd"]
    packages = [*begin, "git=1:2.47", "jq"]
    known = [stop_at_error, packages, *installation, "echo late", end]
    assert [command for command in merged["runcmd"] if command in known] == known
    assert merged["bootcmd"][-1] == "echo early"
    assert merged["write_files"][: len(ours["write_files"])] == ours["write_files"]
    assert merged["packages"] == ["git=1:2.47", "jq"]
    assert merged["timezone"] == "Europe/Berlin"


def test_a_date_stays_a_string_as_the_schema_wants(read):
    config = read("users: [default, {name: guest, expiredate: 2030-01-31}]")

    assert config.keys["users"][1]["expiredate"] == "2030-01-31"


def test_the_users_keys_for_the_engine_are_merged_into_ours(read):
    daemon = find_daemon(read(with_daemon({"icc": True, "log-opts": {"tag": "a"}})))

    assert daemon["icc"] is True
    assert daemon["no-new-privileges"] is True
    assert daemon["log-opts"] == {"max-size": "10m", "max-file": "5", "tag": "a"}


@pytest.mark.parametrize(
    ("text", "parts"),
    [
        (with_file(content="a", owner="nobody", defer=True), []),
        ("packages: [jq]", []),
        (TEXT, ["bootcmd", "ntp", "runcmd", "timezone"]),
        (with_daemon({"debug": True}), [host_config.DAEMON]),
        (with_file(append=True), ["/etc/a"]),
        (with_file(path="/etc/docker/certs.d/example.org/client.cert"), []),
        (with_file(path="/etc/docker/seccomp.json"), ["/etc/docker/seccomp.json"]),
        (with_file(path="/etc/ssh/sshd_config"), ["/etc/ssh/sshd_config"]),
        (
            with_file(path="/etc/systemd/system/docker.service.d/proxy.conf"),
            ["/etc/systemd/system/docker.service.d/proxy.conf"],
        ),
    ],
)
def test_what_a_running_host_cannot_get_needs_a_new_one(read, text, parts):
    assert sorted(read(text).hash_boot_parts()) == parts


def test_a_file_that_is_appended_to_never_changes_in_place(read):
    config = read("write_files: [{path: /a, content: b}, {path: /a, append: true}]")

    assert config.make_update("{}") == host_config.NO_UPDATE


@pytest.mark.parametrize(
    "entry", [{"owner": "azureuser"}, {"path": "/home/azureuser/a"}]
)
def test_a_file_of_a_user_waits_until_the_user_exists(read, entry):
    assert read(with_file(**entry)).files[0]["defer"] is True


@pytest.mark.parametrize(
    "path", sorted(cloud_config.list_files(EVERYTHING).keys() - {host_config.DAEMON})
)
def test_our_own_files_are_refused(read, path):
    with pytest.raises(host_config_file.FileError, match="azure-swarm does not use"):
        read(with_file(path=path))


@pytest.mark.parametrize(
    ("content", "sentence"),
    [
        ("## template: jinja\n#cloud-config\n", "a plain cloud-config; got '## templ"),
        ("#include\nhttps://example.org/a", "a plain cloud-config; got '#include'"),
        ("#!/bin/sh\necho SECRET", "a plain cloud-config; got '#!'"),
        ("a: b\nc: SECRET: d", "one YAML document; got a syntax error in line 2"),
        ("ntp: {}\n---\nntp: {}", "one YAML document; got a syntax error in line 2"),
        ("timezone: !!int SECRET", "the file must be YAML in UTF-8"),
        (b"timezone: SECRET \xfc", "the file must be UTF-8 text; save"),
        ("SECRET", "the top level must be a map; got a string"),
        ("runcmd: [a]\nruncmd: [b]", "runcmd must appear once; got it again in line 2"),
        ("write-files: []", "a cloud-init key, such as write_files; got 'write-files'"),
        ("hostname: a", "hostname must be omitted because the swarm identifies"),
        ("ansible: {}", "ansible must be omitted because Debian does not run"),
        ("users: [{name: a, passwd: SECRET}]", "users must be a list with 'default'"),
        ("runcmd: echo SECRET", "runcmd must be a list; got a string"),
        ("runcmd: [echo SECRET: a]", "[0] must be a string or a list, so put the"),
        ("bootcmd: [a, true]", "bootcmd[1] must be a string or a list"),
        ("runcmd:\n\t- SECRET", "got a tab in line 2, where YAML needs spaces"),
        ("runcmd:\n\xa0 - SECRET\nntp: {}", "line 2 has U+00A0 (no-break space)"),
        ("ntp:\n\xa0 enabled: true", "got one with U+00A0 (no-break space)"),
        ("runcmd: &a [*a]", "runcmd must be plain values"),
        ("packages: [jq git]", "packages[0] must be an apt package"),
        ("packages: [jq, chrony-]", "packages[1] must be an apt package"),
        ("packages: [{snap: [a]}]", "packages[0] must be an apt package"),
        (
            "packages: [docker.io=1]",
            "packages[0] must be a package other than Docker Engine",
        ),
        ("write_files: [SECRET]", "write_files[0] must be a map; got a string"),
        ("write_files: [{content: SECRET}]", "[0].path must be a string; got nothing"),
        ("write_files: [{path: /a}, {path: /a}]", "[1].path must be in one entry only"),
        (with_file(contents="SECRET"), "permissions; got 'contents'"),
        (with_file(content={"a": "SECRET"}), "content must be a string; got a map"),
        (with_file(path="etc/a"), "path must be the absolute path of a file"),
        (with_file(path="/etc/docker"), "a path that azure-swarm does not use"),
        (
            with_file(path="/etc/ssh/../hostname"),
            "a path that azure-swarm does not use",
        ),
        (with_file(permissions="4755"), "permissions must be from '0000' to '0777'"),
        (with_file(permissions=644), "must be a string; got an unquoted number"),
        (with_file(source={"uri": "SECRET"}), "source must be omitted"),
        (with_file(owner="1000:1000"), "owner must be names, as user or user:group"),
        (with_file(encoding="hex"), "encoding must be text/plain, b64"),
        (with_file(encoding="b64", content="SECRET"), "content must be b64"),
        (with_file(encoding="gz+b64", content="SECRETAA"), "content must be gz+b64"),
        (with_file(content="SECRET" * 6000), "at most 32000 bytes of user-data"),
        (with_file(path=host_config.DAEMON, content="{SECRET"), "content must be JSON"),
        (with_file(path=host_config.DAEMON, append=True), "append must be omitted"),
        (
            with_daemon({"live-restore": True}),
            "live-restore in daemon.json must be omitted",
        ),
        (
            with_daemon({"runtimes": {"a": "SECRET"}}),
            "runtimes.a in daemon.json must be",
        ),
    ],
    ids=lambda value: str(value)[:40],
)
def test_a_mistake_gets_a_sentence_without_the_content(read, content, sentence):
    with pytest.raises(host_config_file.FileError) as caught:
        read(content, is_debian=True)

    assert str(caught.value).startswith("hosts.yaml: ")
    assert sentence in str(caught.value)
    assert "SECRET" not in str(caught.value)
