"""Reads the user's cloud-config, and refuses what would not work beside ours.

Messages show keys, paths and names, but no content of a file: it may be secret.
"""

import base64
import difflib
import json
import pathlib
import posixpath
import re
import zlib
from typing import Any

import yaml

from azure_swarm import user_files
from azure_swarm.boot import (
    automation,
    cloud_config,
    host_config,
    image_cleanup,
    software,
)
from azure_swarm.compose import characters

MOST_BYTES = 32_000
"""The user's share of Azure's 65,535. It is fixed, so that no other setting shrinks it."""
# The keys of cloud-init 25.1's schema whose modules Debian and Ubuntu run.
KEYS = """
    allow_public_ssh_keys apt apt_pipelining apt_reboot_if_required apt_update
    apt_upgrade authkey_hash bootcmd byobu_by_default ca-certs ca_certs chef chpasswd
    device_aliases disable_ec2_metadata disable_root disable_root_opts disk_setup fan
    final_message fs_setup groups growpart grub-dpkg grub_dpkg keyboard landscape lxd
    manage_etc_hosts mcollective mount_default_fields mounts no_ssh_fingerprints ntp
    package_reboot_if_required package_update package_upgrade packages password
    phone_home puppet random_seed reporting resize_rootfs rsyslog runcmd salt_minion snap
    ssh ssh_authorized_keys ssh_fp_console_blacklist ssh_import_id
    ssh_key_console_blacklist ssh_publish_hostkeys ssh_pwauth ssh_quiet_keygen swap
    timezone updates users vendor_data version write_files
"""
UBUNTU_KEYS = "ansible drivers ubuntu_advantage ubuntu_pro wireguard"
REFUSED_KEYS = {
    "each host has its own SSH identity": "ssh_deletekeys ssh_genkeytypes ssh_keys",
    "the swarm identifies a host by its name": (
        "create_hostname_file fqdn hostname prefer_fqdn_over_hostname preserve_hostname"
    ),
    "Azure sets up the user that azure-swarm logs in as": "system_info user",
    "the host would stop while it joins the swarm": "power_state",
    "minimal images have no locales": "locale locale_configfile",
    "azure-swarm's cloud-config needs cloud-init's defaults": (
        "cloud_config_modules cloud_final_modules cloud_init_modules launch-index "
        "merge_how merge_type output"
    ),
    "Debian and Ubuntu do not run its module": (
        "apk_repos autoinstall manage_resolv_conf migrate resolv_conf rh_subscription "
        "spacewalk yum_repo_dir yum_repos zypper"
    ),
}
_REFUSED_DAEMON_KEYS = {
    "data-root": "azure-swarm expects the swarm's state in /var/lib/docker",
    "hosts": "Docker's systemd unit already sets the socket",
    "iptables": "the swarm and the host firewall need Docker's iptables rules",
    "live-restore": "Docker does not support it in swarm mode",
    "metrics-addr": "the 'monitoring' setting controls it",
    "userns-remap": "it breaks volumes and the host's network for services",
}
_DAEMON_TYPES = {
    "default-runtime": str,
    "default-ulimits": dict,
    "log-opts": dict,
    "runtimes": dict,
}
_FILE_TYPES = {
    "append": bool,
    "content": str,
    "defer": bool,
    "encoding": str,
    "owner": str,
    "path": str,
    "permissions": str,
}
_TYPE_NAMES = {
    bool: "true or false",
    bytes: "binary data",
    dict: "a map",
    list: "a list",
    str: "a string",
    type(None): "nothing",
}
_OTHER_FORMATS = re.compile(
    r"\s*(## *template:|#include\b|#!|#cloud-boothook|#cloud-config-\w+|Content-Type:)",
    re.IGNORECASE,
)
_OUR_PATHS = re.compile(
    r".*azure-swarm.*|/etc/hostname|/etc/ssh/ssh_host_.*|/usr/sbin/policy-rc\.d"
    r"|/etc/docker/certs\.d/[^/]+/ca\.crt|/home/azureuser/\.ssh/authorized_keys"
)
_ENGINE = re.compile(r"containerd(\.io)?|docker\.io|docker-(ce|ce-cli|cli)|runc")
_PACKAGE = re.compile(r"([a-z0-9][a-z0-9+.-]*[a-z0-9+])(:\w+)?([=/][\w.+:~*-]+)?")


class FileError(ValueError):
    """The user's cloud-config is refused."""


class _Loader(yaml.SafeLoader):
    """Reads YAML as cloud-init does, but refuses a key that would hide another."""

    def compose_mapping_node(self, anchor: Any) -> yaml.MappingNode:
        node = super().compose_mapping_node(anchor)
        seen = set()
        for key, value in node.value:
            name = str(key.value)
            if name in seen:
                line = key.start_mark.line + 1
                raise FileError(f"{name} must appear once; got it again in line {line}")
            seen.add(name)
            is_number = value.tag.endswith(":int")
            if name == "permissions" and is_number and value.value.startswith("0"):
                # 0644 is clear. 644 stays a number and is refused: it is decimal.
                value.tag = self.DEFAULT_SCALAR_TAG
        return node


# cloud-init's schema wants dates as strings.
_Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda _loader, node: node.value)


def read(file: pathlib.Path, *, is_debian: bool = False) -> host_config.HostConfig:
    """Read a cloud-config. Raise a `FileError` that names the file and the key."""
    try:
        return _read_document(_load(file), is_debian)
    except FileError as error:
        raise FileError(f"{file}: {error}.") from None


def _load(file: pathlib.Path) -> Any:
    """Return the value of a file. The errors of PyYAML would quote its lines."""
    try:
        text = user_files.decode(user_files.read(file))
        if other := _OTHER_FORMATS.match(text):
            raise _refuse("the file", "a plain cloud-config", repr(other[1]))
        return yaml.load(text, _Loader)
    except FileError:
        raise
    except OSError as error:
        raise FileError(f"the file cannot be read: {error.strerror}") from error
    except UnicodeDecodeError as error:
        raise FileError(characters.NOT_UTF_8) from error
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        found = f"a syntax error in line {line} or before it"
        found += characters.explain_line(text, line)
        if error.problem_mark and text.startswith("\t", error.problem_mark.index):
            found = f"a tab in line {line}, where YAML needs spaces"
        raise _refuse("the file", "one YAML document", found) from error
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        raise _refuse("the file", "YAML in UTF-8", "other data") from error


def _read_document(document: Any, is_debian: bool) -> host_config.HostConfig:
    if document is None:
        return host_config.NONE
    _require_type("the top level", document, dict)
    for key in document:
        _check_key(str(key), is_debian)

    for key in ("bootcmd", "packages", "runcmd", "write_files"):
        if document.get(key) in (None, []):
            document.pop(key, None)
        _require_type(key, document.get(key, []), list)
    for key in ("bootcmd", "runcmd"):
        for index, command in enumerate(document.get(key, ())):
            # Newer versions of cloud-init skip an empty entry.
            if not isinstance(command, str | list | None):
                expected = "a string or a list, so put the command in quotes"
                raise _refuse(f"{key}[{index}]", expected, _name_type(command))
    users = document.get("users", ["default"])
    if not isinstance(users, list) or "default" not in users:
        expected = "a list with 'default', the user that azure-swarm logs in as"
        raise _refuse("users", expected, "none such")

    packages = {
        _read_package(f"packages[{index}]", package)
        for index, package in enumerate(document.pop("packages", ()))
    }
    files: list[dict[str, Any]] = []
    daemon = {}
    paths = set()
    for index, entry in enumerate(document.pop("write_files", ())):
        place = f"write_files[{index}]"
        file = _read_entry(place, entry)
        path = file["path"]
        if path in paths and not file.get("append"):
            raise _refuse(f"{place}.path", "in one entry only", f"{path!r} again")
        paths.add(path)
        if path == host_config.DAEMON:
            daemon = _read_daemon(place, file)
        else:
            files.append(file)
    files.sort(key=lambda file: file["path"])

    keys = {}
    for key, value in document.items():
        try:
            keys[key] = json.loads(json.dumps(value))
        except (TypeError, ValueError) as error:
            raise _refuse(key, "plain values", "binary data or a loop") from error

    config = host_config.HostConfig(tuple(files), daemon, tuple(sorted(packages)), keys)
    ours = cloud_config.container_host_facts("")
    merged = config.merge(ours)
    size = len(host_config.dump(merged)) - len(host_config.dump(ours))
    if size > MOST_BYTES:
        expected = f"at most {MOST_BYTES} bytes of user-data, which Azure limits"
        raise _refuse("the file", expected, str(size))
    return config


def _check_key(key: str, is_debian: bool) -> None:
    for reason, keys in REFUSED_KEYS.items():
        if key in keys.split():
            raise FileError(f"{key} must be omitted because {reason}")
    if key in UBUNTU_KEYS.split():
        if is_debian:
            raise FileError(
                f"{key} must be omitted because Debian does not run its module; "
                "use packages and runcmd"
            )
    elif key not in KEYS.split():
        similar = difflib.get_close_matches(key, KEYS.split(), n=1) or ["runcmd"]
        expected = f"a cloud-init key, such as {similar[0]}"
        raise _refuse("each key", expected, _show_key(key))


def _read_package(place: str, package: Any) -> str:
    """Return a package as apt-get takes it."""
    if isinstance(package, list) and all(isinstance(part, str) for part in package):
        package = "=".join(package)
    match = _PACKAGE.fullmatch(package) if isinstance(package, str) else None
    if match is None:
        expected = "an apt package, as name or name=version"
        raise _refuse(place, expected, repr(package))
    if _ENGINE.fullmatch(match[1]):
        expected = "a package other than Docker Engine, which dockerVersion selects"
        raise _refuse(place, expected, repr(package))
    return match[0]


def _read_entry(place: str, entry: Any) -> dict[str, Any]:
    """Return an entry of `write_files` in one spelling, with its defaults."""
    _require_type(place, entry, dict)
    defaults = {"path": None, "content": "", "owner": "root:root", "permissions": "644"}
    file: dict[str, Any] = {**defaults, **entry}
    is_binary = isinstance(file["content"], bytes)
    if is_binary:
        file["content"] = base64.b64encode(file["content"]).decode()
    if "source" in file:
        raise FileError(
            f"{place}.source must be omitted because cloud-init continues if the download "
            "fails; use content, or curl in runcmd"
        )
    for key, value in file.items():
        if key not in _FILE_TYPES:
            expected = f"one of {', '.join(_FILE_TYPES)}"
            raise _refuse(f"each key of {place}", expected, _show_key(key))
        _require_type(f"{place}.{key}", value, _FILE_TYPES[key])
    file["path"] = _read_path(f"{place}.path", file["path"])

    # cloud-init sets the owner last, which takes setuid and setgid away.
    permissions = re.fullmatch("(?:0o?)?([0-7]{3})", file["permissions"])
    if permissions is None:
        found = repr(file["permissions"])
        raise _refuse(f"{place}.permissions", "from '0000' to '0777'", found)
    file["permissions"] = f"0{permissions[1]}"

    if not re.fullmatch(r"[A-Za-z_][\w.-]*(:[A-Za-z_][\w.-]*)?", file["owner"]):
        expected = "names, as user or user:group"
        raise _refuse(f"{place}.owner", expected, repr(file["owner"]))
    # Users and their homes do not exist when cloud-init writes the other files. They do
    # on a running host, so only the next new host would fail.
    if file["owner"] not in ("root", "root:root") or file["path"].startswith("/home/"):
        file["defer"] = True

    _normalize_encoding(place, file, is_binary)
    return {key: value for key, value in file.items() if value is not False}


def _normalize_encoding(place: str, file: dict[str, Any], is_binary: bool) -> None:
    """Leave an entry with b64, gz+b64 or no encoding, and with content that fits it."""
    given = file.pop("encoding", "text/plain")
    encoding = given.lower().replace("gzip", "gz").replace("base64", "b64")
    if is_binary:
        encoding = {"text/plain": "b64", "gz": "gz+b64"}.get(encoding, "")
    if encoding in ("b64", "gz+b64"):
        file["encoding"] = encoding
    elif encoding != "text/plain":
        expected = "text/plain, b64, gz+b64, or gz for !!binary content"
        raise _refuse(f"{place}.encoding", expected, repr(given))
    try:
        host_config.decode(file)
    except (ValueError, OSError, EOFError, zlib.error) as error:
        raise _refuse(f"{place}.content", given, "other data") from error


def _read_path(place: str, given: str) -> str:
    if not given.startswith("/") or given.endswith("/") or not given.isprintable():
        raise _refuse(place, "the absolute path of a file", repr(given))
    path = posixpath.normpath("/" + given.lstrip("/"))
    if path == host_config.DAEMON:
        return path

    # With every setting on, so that a file that works stays so when one changes.
    everything = software.Software("any", True, True, True)
    ours = [*cloud_config.list_files(everything), *automation.list_files()]
    ours += image_cleanup.list_files()
    overlaps = any(posixpath.commonpath([path, own]) in (path, own) for own in ours)
    if overlaps or _OUR_PATHS.fullmatch(path):
        raise _refuse(place, "a path that azure-swarm does not use", repr(given))
    return path


def _read_daemon(place: str, file: dict[str, Any]) -> dict[str, Any]:
    """Return the keys of the user's daemon.json."""
    if "append" in file:
        reason = "the content is merged with azure-swarm's daemon.json"
        raise FileError(f"{place}.append must be omitted because {reason}")
    try:
        daemon: dict[str, Any] = json.loads(host_config.decode(file))
    except ValueError as error:
        found = f"a syntax error in its line {getattr(error, 'lineno', 1)}"
        raise _refuse(f"{place}.content", "JSON", found) from error

    _require_type(f"{place}.content", daemon, dict)
    for key, value in daemon.items():
        if reason := _REFUSED_DAEMON_KEYS.get(key, ""):
            raise FileError(f"{key} in daemon.json must be omitted because {reason}")
        if key in _DAEMON_TYPES:
            _require_type(f"{key} in daemon.json", value, _DAEMON_TYPES[key])
    for name, runtime in daemon.get("runtimes", {}).items():
        _require_type(f"runtimes.{name} in daemon.json", runtime, dict)
    return daemon


def _require_type(place: str, value: object, kind: type) -> None:
    if not isinstance(value, kind):
        raise _refuse(place, _TYPE_NAMES[kind], _name_type(value))


def _name_type(value: object) -> str:
    return _TYPE_NAMES.get(type(value), "an unquoted number")


def _show_key(key: object) -> str:
    """Return an unknown key for a message, or the pasted character that it has."""
    suspect = characters.find_suspect(str(key))
    return f"one with {characters.describe(suspect)}" if suspect else repr(key)


def _refuse(place: str, expected: str, found: str) -> FileError:
    return FileError(f"{place} must be {expected}; got {found}")
