"""The stored form of the release record: the outputs of a component in Pulumi's state.

The output `data` is JSON, and Pulumi encrypts it. Releases share most versions and
values, so each is stored once, under its hash.
"""

import dataclasses
import json
import re
from collections.abc import Callable, Mapping
from typing import Any

import azure_swarm
from azure_swarm.releases import deployed_files, origins, record, versions

TYPE = "azure-swarm:components:ReleaseRecord"
FORMAT = 5
"""Raise this for a change that an installed version must not ignore, since it skips unknown fields.

Every version refuses a higher format, and reads the lower ones through `migrations`.
"""


class FormatError(Exception):
    """The record has a format that only a later version knows."""


def parse_release(version: str) -> list[int]:
    """Return the major, minor and patch numbers, ignoring a suffix such as `rc1`."""
    return [int(number) for number in re.findall(r"\d+", version)[:3]]


def make_name(swarm: str) -> str:
    """Return the name of the component that has the record of a `SwarmCluster`."""
    return f"{swarm}-releases"


def make_config_name(parent: str, content: Mapping[str, Any]) -> str:
    """Return the name of the resource for a config that only a rollback still needs."""
    return f"{parent}-restored-{versions.make_hash(content)}"


def encode(source: record.Record, make_secret: Callable[[str], Any]) -> dict[str, Any]:
    """Serialize the release record as Pulumi outputs, with its contents in one secret."""
    stored_versions = {}
    stored_values = {}

    def store(item: Any) -> Any:
        if not isinstance(item, versions.Version):
            return vars(item)
        for part, value in item.values.items():
            stored_values[item.hashes[part]] = value
        fields = {**vars(item), "values": sorted(item.values)}
        key = versions.make_hash(fields)
        stored_versions[key] = fields
        return key

    data = json.loads(json.dumps(source, default=store))
    data |= {"versions": stored_versions, "values": stored_values}
    return {
        "format": FORMAT,
        "writtenBy": azure_swarm.__version__,
        "declared": list(source.declared),
        "data": make_secret(json.dumps(data, sort_keys=True, separators=(",", ":"))),
    }


def require_known_format(outputs: Mapping[str, Any]) -> None:
    """If the release record's format is unknown, raise a `FormatError` with upgrade advice."""
    found = int(outputs.get("format", FORMAT))
    if found > FORMAT:
        raise FormatError(
            f"The release record of this stack has format {found}, but this version of "
            f"azure-swarm only supports formats up to {FORMAT}. Install azure-swarm "
            f"{outputs.get('writtenBy')} or later. If a colleague has upgraded the "
            "project, pull their change of requirements.txt."
        )


def decode(outputs: Mapping[str, Any]) -> record.Record:
    """Parse the release record from decrypted Pulumi outputs; it is empty if they have none.

    Raise a `FormatError` if its format is unknown.
    """
    require_known_format(outputs)
    if "data" not in outputs:
        return record.Record()

    data = json.loads(outputs["data"])
    known = {}
    for key, fields in data["versions"].items():
        hashes = fields["hashes"]
        values = {part: data["values"][hashes[part]] for part in fields["values"]}
        known[key] = make(versions.Version, {**fields, "values": values})

    for holder in (data, *data["releases"]):
        holder["services"] = {
            name: known[key] for name, key in holder["services"].items()
        }
    data["unreleased"] = {name: known[key] for name, key in data["unreleased"].items()}
    for name, keys in data["attempted"].items():
        data["attempted"][name] = [known[key] for key in keys]
    for release in data["releases"]:
        release["origin"] = make(origins.Origin, release["origin"])
        release["applications"] = _make_origins(release)
    for name, hold in data["holds"].items():
        rejected = [known[key] for key in hold["rejected"]]
        hold |= {"target": known[hold["target"]], "rejected": rejected}
        data["holds"][name] = make(record.Hold, hold)
    data["releases"] = [make(record.Release, release) for release in data["releases"]]
    if data["promotion"]:
        data["promotion"] = make_promotion(data["promotion"])
    for name, files in data["files"].items():
        files["origin"] = make(origins.Origin, files["origin"])
        data["files"][name] = make(deployed_files.DeployedFiles, files)
    return make(record.Record, data)


def make_promotion(fields: Mapping[str, Any]) -> record.Promotion:
    """Return a promotion from its stored fields."""
    return make(record.Promotion, {**fields, "applications": _make_origins(fields)})


def _make_origins(holder: Mapping[str, Any]) -> record.Origins:
    stored = holder.get("applications", {})
    return {name: make(origins.Origin, fields) for name, fields in stored.items()}


def make[T](kind: type[T], fields: Mapping[str, Any]) -> T:
    """Return a dataclass from stored fields, ignoring those that a later version added."""
    assert dataclasses.is_dataclass(kind)
    names = {field.name for field in dataclasses.fields(kind)}
    return kind(**{name: fields[name] for name in names & fields.keys()})
