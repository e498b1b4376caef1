"""Makes the `ContainerSpec` of a service: command, environment, mounts, configs and secrets, health check."""

from typing import Any

from azure_swarm.compose import errors, model, short_syntax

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


def present(fields: dict[str, Any]) -> dict[str, Any]:
    """Leave out None: for the fields in which an empty value has a meaning."""
    return {field: value for field, value in fields.items() if value is not None}


def filled(fields: dict[str, Any]) -> dict[str, Any]:
    """Leave out what is empty, zero or false: for the fields in which that means the same as no value."""
    return {field: value for field, value in fields.items() if value}


def make_container(project: model.Project, name: str) -> dict[str, Any]:
    """Return the `ContainerSpec` of a service."""
    service = project.services[name]
    dropped = _normalize_capabilities(service.get("cap_drop", []))
    added = _normalize_capabilities(service.get("cap_add", []))
    secrets = _make_references(project, name, "secrets", "Secret")
    configs = _make_references(project, name, "configs", "Config")
    hosts = (entry.partition(":") for entry in service.get("extra_hosts", []))
    variables = service.get("environment", {}).items()
    optional = {
        "Command": service.get("entrypoint"),
        "Args": service.get("command"),
        "Hostname": service.get("hostname"),
        "Hosts": [f"{address} {host}" for host, colon, address in hosts if colon],
        "Env": sorted(
            variable if value is None else f"{variable}={value}"
            for variable, value in variables
        ),
        "Dir": service.get("working_dir"),
        "User": service.get("user"),
        "Groups": service.get("group_add"),
        "Mounts": _make_mounts(project, name),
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
        "Ulimits": _make_ulimits(project, name),
        "OomScoreAdj": service.get("oom_score_adj"),
    }
    dns = {
        "Nameservers": service.get("dns"),
        "Search": service.get("dns_search"),
        "Options": service.get("dns_opt"),
    }
    with_meaning = {
        "StopGracePeriod": service.get("stop_grace_period"),
        "Init": service.get("init"),
        "DNSConfig": filled(dns) if present(dns) else None,
        "Healthcheck": _make_healthcheck(service.get("healthcheck")),
    }
    return {
        "Image": short_syntax.shorten_image(service["image"])
        if service.get("image")
        else "",
        "Labels": project.make_labels(service.get("labels")),
        "Privileges": _make_privileges(project, name),
        **filled(optional),
        **present(with_meaning),
    }


def _normalize_capabilities(names: list[str]) -> set[str]:
    """Return capabilities as the engine compares them: with prefix, and `ALL` alone for every one."""
    upper = {name.strip().upper() for name in names}
    if "ALL" in upper:
        return {"ALL"}
    return {
        name if name.startswith("CAP_") else f"CAP_{name}" for name in upper - {"RESET"}
    }


def _make_ulimits(project: model.Project, name: str) -> list[dict[str, Any]]:
    ulimits = []
    for key, limits in sorted(project.services[name].get("ulimits", {}).items()):
        if len(limits) < 2:
            missing = "hard" if "soft" in limits else "soft"
            raise project.refuse(
                ("services", name, "ulimits", key),
                f"must have the key {missing}, which is missing.",
            )
        ulimits.append({"Name": key, "Soft": limits["soft"], "Hard": limits["hard"]})
    return ulimits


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
    source = filled(
        {
            "Config": spec.get("config"),
            "File": spec.get("file"),
            "Registry": spec.get("registry"),
        }
    )
    if len(source) > 1:
        text = f"must have one of config, file and registry; got {len(source)} of them."
        raise project.refuse(("services", name, "credential_spec"), text)
    if "Config" in source:
        source["Config"] = f"config:{project.object_name('configs', source['Config'])}"
    return {"CredentialSpec": source} if source else {}


def _make_references(
    project: model.Project, name: str, section: str, kind: str
) -> list[dict[str, Any]]:
    """Return the references to secrets or configs, sorted by the objects' names as Docker sorts them."""
    references: list[dict[str, Any]] = []
    targets = set()
    for index, reference in enumerate(project.services[name].get(section, [])):
        path = ("services", name, section, index)
        source = reference.get("source", "")
        file = {
            "Name": reference.get("target") or source,
            "UID": reference.get("uid") or "0",
            "GID": reference.get("gid") or "0",
            "Mode": reference.get("mode", _READABLE_BY_ALL),
        }
        references.append(
            {"File": file, **_make_reference(project, path, section, kind, source)}
        )
        if file["Name"] in targets:
            text = (
                "must have a target of its own; another entry has "
                f"{errors.show(file['Name'])} too."
            )
            raise project.refuse(path, text)
        targets.add(file["Name"])
    credentials = project.services[name].get("credential_spec", {}).get("config")
    if kind == "Config" and credentials:
        # The container's runtime reads this config; it is not mounted.
        path_of_spec = ("services", name, "credential_spec", "config")
        references.append(
            {
                "Runtime": {},
                **_make_reference(project, path_of_spec, section, kind, credentials),
            }
        )
    return sorted(
        references,
        key=lambda item: (item[f"{kind}Name"], item.get("File", {}).get("Name", "")),
    )


def _make_reference(
    project: model.Project, path: errors.Path, section: str, kind: str, key: str
) -> dict[str, Any]:
    if key not in getattr(project, section):
        raise project.refuse(
            path,
            f"must be declared under the top-level {section}; {errors.show(key)} is not.",
        )
    name = project.object_name(section, key)
    return {f"{kind}ID": f"{kind.lower()}:{name}", f"{kind}Name": name}


def _make_mounts(project: model.Project, name: str) -> list[dict[str, Any]]:
    """Return a `Mount` for every volume of a service, in the file's order."""
    mounts = []
    for index, volume in enumerate(project.services[name].get("volumes", [])):
        try:
            mounts.append(_make_mount(project, volume))
        except errors.Refusal as refusal:
            raise project.refuse(
                ("services", name, "volumes", index, *refusal.path), refusal.text
            ) from refusal
    return mounts


def _make_mount(project: model.Project, volume: dict[str, Any]) -> dict[str, Any]:
    kind = volume.get("type") or "volume"
    source = volume.get("source")
    if kind not in _MOUNT_OPTIONS:
        raise errors.expected(
            f"a volume of one of the types {', '.join(sorted(_MOUNT_OPTIONS))}", kind
        )
    for key in ("bind", "volume", "tmpfs", "image"):
        if volume.get(key) and key != _MOUNT_OPTIONS[kind]:
            raise errors.Refusal(
                f"must not be set for a volume of type {kind}.", (key,)
            )
    if kind == "tmpfs" and source:
        raise errors.Refusal("must not be set for a volume of type tmpfs.", ("source",))
    if kind not in ("tmpfs", "volume") and not source:
        raise errors.Refusal(f"must have a source, since its type is {kind}.")
    declaration: dict[str, Any] = {}
    if source and (
        kind == "volume" or (kind == "cluster" and not source.startswith("group:"))
    ):
        if source not in project.volumes:
            raise errors.Refusal(
                f"must be declared under the top-level volumes; {errors.show(source)} is not."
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

    `declaration` is that of a volume, empty for one without a name.
    """
    options = volume.get(_MOUNT_OPTIONS[kind], {})
    if kind in ("bind", "npipe"):
        return (
            {"BindOptions": filled({"Propagation": options.get("propagation")})}
            if "bind" in volume
            else {}
        )
    if kind == "tmpfs":
        fields = {"SizeBytes": options.get("size"), "Mode": options.get("mode")}
        return {"TmpfsOptions": filled(fields)} if "tmpfs" in volume else {}
    if kind == "image":
        return (
            {"ImageOptions": {"Subpath": options["subpath"]}}
            if options.get("subpath")
            else {}
        )
    if kind == "cluster":
        return {"ClusterOptions": {}}
    if not volume.get("source"):
        return {}
    fields = filled(
        {"NoCopy": options.get("nocopy"), "Subpath": options.get("subpath")}
    )
    if not declaration.get("external"):
        fields["Labels"] = project.make_labels(declaration.get("labels"))
        driver = {
            "Name": declaration.get("driver"),
            "Options": declaration.get("driver_opts"),
        }
        if driver["Name"] or driver["Options"] is not None:
            fields["DriverConfig"] = filled(driver)
    return {"VolumeOptions": fields}
