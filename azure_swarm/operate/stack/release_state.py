"""Pure functions that read and edit the release record and services in an exported state.

An `export` is one cluster's portion of the Pulumi state, with its secrets decrypted.
"""

import collections
import copy
import dataclasses
from collections.abc import Mapping
from typing import Any

from azure_swarm import operate
from azure_swarm.engine_api import ApiObject, Service, comparison
from azure_swarm.migrations import format_4
from azure_swarm.operate.stack import state
from azure_swarm.releases import record, storage, versions

Entry = dict[str, Any]

SERVICE = "swarm:index:Service"
_UNFINISHED = "Its rollback has not finished."
_CONFIG = "swarm:index:Config"


def require_known_format(export: Any) -> None:
    """Raise a `ToolError` if a later version of azure-swarm has written any release record."""
    for entry in state.list_current(export, storage.TYPE):
        try:
            storage.require_known_format(entry.get("outputs") or {})
        except storage.FormatError as error:
            raise operate.ToolError(str(error)) from error


def find_outputs(export: Any) -> Mapping[str, Any]:
    """Return the Pulumi outputs that store the release record.

    Raise a `ToolError` if their format is unknown.
    """
    require_known_format(export)
    entries = state.list_current(export, storage.TYPE)
    return (entries[0].get("outputs") or {}) if entries else {}


def read_record(export: Any) -> record.Record:
    """Return the release record, which may be empty. An unknown format raises a `ToolError`."""
    outputs = state.reveal(find_outputs(export))
    return storage.decode(format_4.upgrade_record(outputs))


def drop_history(whole_export: Any) -> Any:
    """Return a copy of a state without the contents of its release records."""
    result = copy.deepcopy(whole_export)
    for entry in state.list_current(result, storage.TYPE):
        entry.pop("outputs", None)
    return result


def index_services(export: Any) -> dict[str, Entry]:
    """Return the state entries of all but the built-in services, by name in dependency order."""
    entries = {}
    for entry in state.list_current(export, SERVICE):
        name = entry["inputs"]["name"]
        if record.get_application(name) not in record.BUILT_IN:
            entries[name] = entry
    return entries


def index_dependencies(export: Any) -> dict[str, set[str]]:
    """Map each service to the services that Pulumi deploys before it, directly or indirectly.

    A resource also waits for its parent's dependencies, and for the services in a component
    that it depends on.
    """
    entries = state.list_entries(export)
    parents = {entry["urn"]: entry.get("parent") for entry in entries}
    earlier: dict[str, set[str]] = collections.defaultdict(set)
    contained: dict[str, set[str]] = collections.defaultdict(set)
    found = {}
    # The state lists each resource after its parent and its dependencies.
    for entry in entries:
        if entry.get("delete"):
            continue
        urn = entry["urn"]
        earlier[urn] |= earlier[entry.get("parent", "")]
        for needed in entry.get("dependencies") or ():
            earlier[urn] |= earlier[needed] | contained[needed]
        if entry["type"] == SERVICE:
            name = entry["inputs"]["name"]
            found[name] = earlier[urn]
            while urn:
                contained[urn].add(name)
                urn = parents.get(urn)
    return found


def list_pending(whole_export: Any) -> list[str]:
    """List the services that an update was changing when it was killed."""
    deployment = whole_export["deployment"]
    created = {
        entry["urn"]
        for entry in deployment.get("resources") or ()
        if not entry.get("pendingReplacement")
    }
    # Plain Pulumi keeps a pending creation even after a later update has created the service.
    entries = [
        operation["resource"]
        for operation in deployment.get("pending_operations") or ()
        if operation["type"] != "creating"
        or operation["resource"]["urn"] not in created
    ]
    return [entry["inputs"]["name"] for entry in entries if entry["type"] == SERVICE]


def is_rolling_back(service: Entry) -> bool:
    """True if the rollback of a service has started, but not finished."""
    return _UNFINISHED in (service.get("initErrors") or ())


def read_versions(
    export: Any,
    stored: record.Record,
    live: Mapping[str, ApiObject],
) -> dict[str, versions.Version]:
    """Return the image and configuration of each service in the Pulumi state.

    For a service whose running spec is in `live`, that spec supplies the image, commands,
    environment variables and configs.
    """
    configs = {
        entry.get("id", ""): state.reveal(entry["inputs"])
        for entry in state.list_entries(export)
        if entry["type"] == _CONFIG
    }
    sources = _index_sources(export)
    found = {}
    for name, entry in index_services(export).items():
        # After a failed update, only the outputs describe the swarm.
        stated = state.reveal({**entry["inputs"], **entry.get("outputs", {})}["spec"])
        spec = _merge_live(stated, live[name]) if name in live else stated
        secret_parts = _list_secret_parts(entry, stored.services.get(name))
        version = versions.make_version(spec, configs, secret_parts)

        source = sources.get(version.image.partition("@")[2], Service(stated).image)
        recorded = stored.find_build(name, version.image)
        found[name] = dataclasses.replace(
            version, source=recorded.source or source, untracked=recorded.untracked
        )
    return found


def list_last_built(
    export: Any, stored: record.Record, name: str
) -> list[versions.Version]:
    """List a service's version in the newest release, if the last `up` built or copied its image.

    The next `up` would deploy this version again, unless the service is recorded as rolled
    back.
    """
    version = stored.releases[-1].services.get(name)
    if version is None:
        return []
    source = _index_sources(export).get(version.image.partition("@")[2])
    return [dataclasses.replace(version, source=source)] if source else []


def _merge_live(stated: ApiObject, live: ApiObject) -> ApiObject:
    """Overlay a running service's image and restorable parts on its stored spec."""
    container = dict(Service(stated).container)
    actual = comparison.normalize(container, Service(live).container, "ContainerSpec")
    container |= {field: actual.get(field) for field in versions.RESTORED_FIELDS}
    container["Image"] = Service(live).image
    stated = versions.replace_backend_ports(stated, Service(live).backend_ports)
    return Service(stated).copy_with("ContainerSpec", container)


def _list_secret_parts(entry: Entry, recorded: versions.Version | None) -> set[str]:
    spec = entry["inputs"]["spec"]
    texts = state.list_secret_texts(spec)

    def is_secret(value: Any) -> bool:
        return value in texts or not Service(spec).is_readable

    parts = versions.list_secret_parts(state.reveal(spec), {}, is_secret)
    if recorded:
        # The state does not show which configs contain secret values.
        parts |= recorded.hashes.keys() - recorded.values.keys()
    return parts


def _index_sources(export: Any) -> dict[str, str]:
    """Map each image digest in the state to its build's source, or to what was copied."""
    builds = [
        one.get("outputs") or {} for one in state.list_ours(export, "ContainerImage")
    ]
    by_content = {build.get("content"): build.get("source") for build in builds}
    sources = {}
    for entry in state.list_entries(export):
        outputs = entry.get("outputs") or {}
        if entry["type"] == "docker:index/registryImage:RegistryImage":
            content = (entry["inputs"].get("triggers") or {}).get("content", "")
            sources[outputs.get("sha256Digest", "")] = (
                by_content.get(content) or content
            )
        elif entry["type"] == "swarm:index:ImageCopy":
            copied = state.reveal(outputs)
            is_mirror = copied.get("repository", "").startswith("mirror/")
            digest = copied.get("digest", "")
            sources[digest] = copied["source"] if is_mirror else digest
    return sources


class Edit:
    """An editable copy of a stack's Pulumi state, in which only one cluster's resources change."""

    def __init__(self, whole_export: Any, export: Any) -> None:
        self.result: dict[str, Any] = copy.deepcopy(whole_export)
        self._own = {entry["urn"] for entry in state.list_entries(export)}

    @property
    def cluster(self) -> Any:
        """A view of the cluster's entries in the copy."""
        entries = state.list_entries(self.result)
        own = [entry for entry in entries if entry["urn"] in self._own]
        return {"deployment": {"resources": own}}

    def set_record(self, source: record.Record) -> None:
        """Store the release record, and add its Pulumi component if the state is missing it."""
        # After an interrupted move of the component, the state also has the old one.
        swarm, *_ = state.list_ours(self.cluster, "SwarmCluster")
        if not state.list_current(self.cluster, storage.TYPE):
            name = storage.make_name(state.get_name(swarm["urn"]))
            urn = f"{swarm['urn'].rpartition('::')[0]}${storage.TYPE}::{name}"
            entry = {
                "urn": urn,
                "custom": False,
                "type": storage.TYPE,
                "parent": swarm["urn"],
            }
            state.list_entries(self.result).append(entry)
            self._own.add(urn)
        for entry in state.list_current(self.cluster, storage.TYPE):
            entry["outputs"] = storage.encode(source, state.make_secret)

    def set_service(self, name: str, spec: ApiObject) -> None:
        """Replace a service's spec in the state, and mark its rollback as unfinished."""
        entry = index_services(self.cluster)[name]
        entry["initErrors"] = [_UNFINISHED]
        entry["inputs"]["spec"] = spec

    def set_exported_image(self, name: str, image: str) -> None:
        """Change a service's image in the stack outputs, which `status` and other stacks read."""
        (root,) = state.list_current(self.cluster, "pulumi:pulumi:Stack")
        application, _, key = name.partition("_")
        services = root["outputs"]["stacks"].setdefault(application, {})
        services[key] = image
        # The registry has several addresses, and an image may have the cluster's prefix.
        urn = index_services(self.cluster)[name]["urn"]
        built = root["outputs"]["images"]
        for alias in built.keys() & {name, state.get_name(urn)}:
            built[alias] = f"{built[alias].partition('/')[0]}/{image.partition('/')[2]}"

    def find_config(self, content: Mapping[str, Any]) -> Entry | None:
        """Return the outputs of the swarm config with this content, or None if there is none."""
        for entry in state.list_current(self.cluster, _CONFIG):
            if versions.select_content(state.reveal(entry["inputs"])) == content:
                return dict(entry["outputs"])
        return None

    def add_config(self, service: str, config: Entry, outputs: Entry) -> None:
        """Add a recreated swarm config to the state, so that `up` deletes it once it is unused."""
        user = index_services(self.cluster)[service]
        content = versions.select_content(config)
        name = storage.make_config_name(state.get_name(user["parent"]), content)
        urn = f"{user['urn'].rpartition(SERVICE)[0]}{_CONFIG}::{name}"
        inputs = {**config, "data": state.make_secret(config["data"])}
        shared = ("custom", "parent", "provider", "deletedWith", "dependencies")
        entry = {key: user[key] for key in shared if key in user}
        entry |= {"urn": urn, "type": _CONFIG, "id": outputs["configId"]}
        entry |= {"inputs": inputs, "outputs": inputs | outputs}

        entries = state.list_entries(self.result)
        entries.insert(entries.index(user), entry)
        user["dependencies"] = [*user.get("dependencies", ()), urn]
        self._own.add(urn)
