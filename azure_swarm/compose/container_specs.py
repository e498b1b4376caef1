"""Makes the `ContainerSpec` of a service.

It has the command, the environment, mounts, configs and secrets, and the health check.
"""

import base64
import json
from typing import Any

from azure_swarm.compose import (
    errors,
    model,
    readers,
    secret_texts,
    sections,
    short_syntax,
)

_READABLE_BY_ALL = 0o444
_MOUNT_OPTIONS = {
    "volume": "volume",
    "bind": "bind",
    "npipe": "bind",
    "tmpfs": "tmpfs",
    "cluster": "",
    "image": "image",
}
"""The types of mounts, and the key that holds the options of each."""
# The modes that stand for the names of profiles.
_SECCOMP = {"unconfined": "unconfined", "builtin": "default"}
_APPARMOR = {"unconfined": "disabled", "docker-default": "default"}


def present(fields: dict[str, Any]) -> dict[str, Any]:
    """Leave out None. Use it for fields in which an empty value has a meaning."""
    return {field: value for field, value in fields.items() if value is not None}


def filled(fields: dict[str, Any]) -> dict[str, Any]:
    """Leave out what is empty, zero or false. Use it where that means no value."""
    return {field: value for field, value in fields.items() if value}


def make_container(project: model.Project, name: str) -> dict[str, Any]:
    """Return the `ContainerSpec` of a service."""
    service = project.services[name]
    dropped = _normalize_capabilities(service.get("cap_drop", []))
    added = _normalize_capabilities(service.get("cap_add", []))
    secrets = _make_references(project, name, "secrets", "Secret")
    configs = _make_references(project, name, "configs", "Config")

    variables = []
    for variable, value in service.get("environment", {}).items():
        entry = variable if value is None else f"{variable}={value}"
        variables.append(secret_texts.inherit(entry, value))

    hosts = []
    for entry in service.get("extra_hosts", []):
        host, colon, address = entry.partition(":")
        if colon:
            hosts.append(f"{address} {host}")

    mounts = []
    for index, volume in enumerate(service.get("volumes", [])):
        try:
            mounts.append(make_mount(project, volume))
        except errors.Refusal as refusal:
            path = ("services", name, "volumes", index, *refusal.path)
            raise project.refuse(path, refusal.text) from refusal

    ulimits = []
    for key, limits in sorted(service.get("ulimits", {}).items()):
        if len(limits) < 2:
            missing = "hard" if "soft" in limits else "soft"
            text = f"must have the key {missing}, which is missing."
            raise project.refuse(("services", name, "ulimits", key), text)
        ulimits.append({"Name": key, "Soft": limits["soft"], "Hard": limits["hard"]})

    optional = {
        **_make_command(project, name),
        "Hostname": service.get("hostname"),
        "Hosts": hosts,
        "Env": sorted(variables),
        "Dir": service.get("working_dir"),
        "User": service.get("user"),
        "Groups": service.get("group_add"),
        "Mounts": mounts,
        "StopSignal": service.get("stop_signal"),
        "TTY": service.get("tty"),
        "OpenStdin": service.get("stdin_open"),
        "ReadOnly": service.get("read_only"),
        "Secrets": secrets,
        "Configs": configs,
        "Isolation": service.get("isolation"),
        "Sysctls": service.get("sysctls"),
        "CapabilityAdd": sorted(added),
        "CapabilityDrop": sorted(dropped - added),
        "Ulimits": ulimits,
        "OomScoreAdj": service.get("oom_score_adj"),
    }
    dns = {
        "Nameservers": service.get("dns"),
        "Search": service.get("dns_search"),
        "Options": service.get("dns_opt"),
    }
    kept_if_empty = {
        "StopGracePeriod": service.get("stop_grace_period"),
        "Init": service.get("init"),
        "DNSConfig": filled(dns) if present(dns) else None,
        "Healthcheck": _make_healthcheck(service.get("healthcheck")),
    }
    image = service.get("image")
    return {
        "Image": short_syntax.shorten_image(image) if image else "",
        "Labels": project.make_labels(service.get("labels")),
        "Privileges": _make_privileges(project, name),
        **filled(optional),
        **present(kept_if_empty),
    }


def _make_command(project: model.Project, name: str) -> dict[str, Any]:
    """Return `Command`, which replaces the image's entrypoint unless empty, and `Args`."""
    entrypoint = project.services[name].get("entrypoint")
    command = project.services[name].get("command")
    if entrypoint == []:
        if command and project.dialect is model.Dialect.SPEC:
            return {"Command": command}
        reason = "the image's entrypoint runs if this is empty; name the program here"
        project.ignore(("services", name, "entrypoint"), reason)
    return {"Command": entrypoint, "Args": command}


def _normalize_capabilities(names: list[str]) -> set[str]:
    """Return capabilities as the engine compares them: with prefix, or `ALL` alone."""
    upper = {name.strip().upper() for name in names}
    if "ALL" in upper:
        return {"ALL"}
    upper.discard("RESET")
    return {name if name.startswith("CAP_") else f"CAP_{name}" for name in upper}


def _make_healthcheck(check: dict[str, Any] | None) -> dict[str, Any] | None:
    if check is None:
        return None
    if check.get("disable"):
        return {"Test": ["NONE"]}
    return filled(
        {
            "Test": check.get("test"),
            "Interval": check.get("interval"),
            "Timeout": check.get("timeout"),
            "StartPeriod": check.get("start_period"),
            "StartInterval": check.get("start_interval"),
            "Retries": check.get("retries"),
        }
    )


def _make_privileges(project: model.Project, name: str) -> dict[str, Any]:
    spec = project.services[name].get("credential_spec", {})
    sources = {
        "Config": spec.get("config"),
        "File": spec.get("file"),
        "Registry": spec.get("registry"),
    }
    source = filled(sources)
    if len(source) > 1:
        text = f"must have one of config, file and registry; got {len(source)} of them."
        raise project.refuse(("services", name, "credential_spec"), text)
    if "Config" in source:
        config = project.object_name("configs", source["Config"])
        source["Config"] = f"config:{config}"
    privileges = {"CredentialSpec": source}

    for index, option in enumerate(project.services[name].get("security_opt", [])):
        try:
            _add_security_option(project, privileges, option)
        except errors.Refusal as refusal:
            # `docker stack deploy` drops every option, so a stack may run without one.
            reason = f"it {refusal.text}".removesuffix(".")
            project.ignore(("services", name, "security_opt", index), reason)
    return filled(privileges)


def _add_security_option(
    project: model.Project,
    privileges: dict[str, Any],
    option: Any,
) -> None:
    """Add an entry of `security_opt` to `Privileges`, or raise a `Refusal`."""
    text = readers.text(option)
    kind, _, value = text.partition("=" if "=" in text else ":")
    field, _, label = value.partition(":")

    if kind == "no-new-privileges":
        privileges["NoNewPrivileges"] = value in ("", "1") or readers.boolean(value)
    elif kind == "seccomp":
        privileges["Seccomp"] = _make_seccomp(project, value)
    elif kind == "apparmor":
        if value not in _APPARMOR:
            raise errors.expected("a profile that a swarm supports: unconfined", value)
        privileges["AppArmor"] = {"Mode": _APPARMOR[value]}
    elif kind == "label" and value == "disable":
        privileges.setdefault("SELinuxContext", {})["Disable"] = True
    elif kind == "label" and field in ("user", "role", "type", "level"):
        privileges.setdefault("SELinuxContext", {})[field.title()] = label
    else:
        wanted = "an option that a swarm supports: no-new-privileges, seccomp, apparmor or label"
        raise errors.expected(wanted, text)


def _make_seccomp(project: model.Project, profile: str) -> dict[str, str]:
    """Return `Seccomp` for the name of a profile, or for the path of its file."""
    if profile in _SECCOMP:
        return {"Mode": _SECCOMP[profile]}

    file = project.directory / profile
    sections.check_inside(file, project.directory, project.options, profile)
    try:
        rules = json.loads(project.tree.read(file))
    except (OSError, ValueError) as error:
        wanted = "unconfined, or a readable file with a profile in JSON"
        raise errors.expected(wanted, profile) from error
    compact = json.dumps(rules, separators=(",", ":"))
    return {"Mode": "custom", "Profile": base64.b64encode(compact.encode()).decode()}


def _make_references(
    project: model.Project,
    name: str,
    section: str,
    kind: str,
) -> list[dict[str, Any]]:
    """Return a service's references to secrets or configs, sorted as Docker does."""
    service = project.services[name]
    references: list[dict[str, Any]] = []
    targets = set()
    for index, reference in enumerate(service.get(section, [])):
        path: errors.Path = ("services", name, section, index)
        source = reference.get("source", "")
        target = reference.get("target") or source
        identity = _identify_object(project, path, section, kind, source)
        if target in targets:
            text = f"must have a unique target; another entry has {errors.show(target)} too."
            raise project.refuse(path, text)
        targets.add(target)

        file = {
            "Name": target,
            "UID": reference.get("uid") or "0",
            "GID": reference.get("gid") or "0",
            "Mode": reference.get("mode", _READABLE_BY_ALL),
        }
        references.append({"File": file, **identity})

    credentials = service.get("credential_spec", {}).get("config")
    if kind == "Config" and credentials:
        # The container's runtime reads this config; it is not mounted.
        path = ("services", name, "credential_spec", "config")
        identity = _identify_object(project, path, section, kind, credentials)
        references.append({"Runtime": {}, **identity})

    return sorted(
        references,
        key=lambda item: (item[f"{kind}Name"], item.get("File", {}).get("Name", "")),
    )


def _identify_object(
    project: model.Project,
    path: errors.Path,
    section: str,
    kind: str,
    key: str,
) -> dict[str, Any]:
    """Return the ID and the name by which a service refers to a secret or config."""
    project.require_declared(path, section, key)
    name = project.object_name(section, key)
    return {
        f"{kind}ID": f"{kind.lower()}:{name}",
        f"{kind}Name": name,
    }


def make_mount(
    project: model.Project,
    volume: dict[str, Any],
) -> dict[str, Any]:
    """Return the `Mount` for one entry of a service's `volumes`."""
    kind = volume.get("type") or "volume"
    source = volume.get("source")
    if kind not in _MOUNT_OPTIONS:
        kinds = ", ".join(sorted(_MOUNT_OPTIONS))
        raise errors.expected(f"a volume of one of the types {kinds}", kind)
    for key in ("bind", "volume", "tmpfs", "image"):
        if volume.get(key) and key != _MOUNT_OPTIONS[kind]:
            text = f"must not be set for a volume of type {kind}."
            raise errors.Refusal(text, (key,))
    if kind == "tmpfs" and source:
        raise errors.Refusal("must not be set for a volume of type tmpfs.", ("source",))
    if kind not in ("tmpfs", "volume") and not source:
        raise errors.Refusal(f"must have a source, since its type is {kind}.")

    declaration: dict[str, Any] = {}
    is_group = kind == "cluster" and source and source.startswith("group:")
    if source and kind in ("volume", "cluster") and not is_group:
        if source not in project.volumes:
            raise errors.Refusal(
                "must be declared under the top-level volumes; "
                f"{errors.show(source)} is not."
            )
        declaration = project.volumes[source]
        source = project.object_name("volumes", source)

    mount = {
        "Type": kind,
        "Source": source,
        "Target": volume.get("target"),
        "ReadOnly": volume.get("read_only"),
        "Consistency": volume.get("consistency"),
    }
    return filled(mount) | _make_mount_options(project, kind, volume, declaration)


def _make_mount_options(
    project: model.Project,
    kind: str,
    volume: dict[str, Any],
    declaration: dict[str, Any],
) -> dict[str, Any]:
    """Return the options of a mount.

    `declaration` is the volume's top-level entry, or empty if the volume has no name.
    """
    options = volume.get(_MOUNT_OPTIONS[kind], {})
    if kind in ("bind", "npipe"):
        fields = {"Propagation": options.get("propagation")}
        return {"BindOptions": filled(fields)} if "bind" in volume else {}
    if kind == "tmpfs":
        fields = {
            "SizeBytes": options.get("size"),
            "Mode": options.get("mode"),
            "Options": [["exec"]] if volume.get("exec") else None,
        }
        has_options = "tmpfs" in volume or volume.get("exec")
        return {"TmpfsOptions": filled(fields)} if has_options else {}
    if kind == "image":
        subpath = options.get("subpath")
        return {"ImageOptions": {"Subpath": subpath}} if subpath else {}
    if kind == "cluster":
        return {"ClusterOptions": {}}
    if not volume.get("source"):
        return {}

    optional = {
        "NoCopy": options.get("nocopy"),
        "Subpath": options.get("subpath"),
    }
    fields = filled(optional)
    if not declaration.get("external"):
        fields["Labels"] = project.make_labels(declaration.get("labels"))
        driver = {
            "Name": declaration.get("driver"),
            "Options": declaration.get("driver_opts"),
        }
        if driver["Name"] or driver["Options"] is not None:
            fields["DriverConfig"] = filled(driver)
    return {"VolumeOptions": fields}
