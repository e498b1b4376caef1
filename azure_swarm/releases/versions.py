"""Describes, compares and restores a service's image and configuration.

A service spec is split into parts: fields or groups of fields that are compared separately.
Each part has a name that messages can show, such as `command`, `variable DEBUG` or `mounts`.
"""

import base64
import collections
import dataclasses
import hashlib
import json
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from azure_swarm import values
from azure_swarm.engine_api import ApiObject, Service, comparison, databases, routing

Parts = Mapping[str, Any]
"""Values by the name of their part. None stands for a part that is absent."""
Configs = Mapping[str, Mapping[str, Any]]
"""The inputs of `Config` resources, by the id or reference that specs use."""

PINNED_DIGEST = "IMAGE_DIGEST=pinned"
"""A service with this variable gets the digest of its image as the value."""

BACKEND_PORT = "backend port"
HEALTH_CHECK = "health check"
_VARIABLE = "variable "
_CONFIG = "config "
_COMMANDS = {"Command": "entrypoint", "Args": "command", "Healthcheck": HEALTH_CHECK}
RESTORED_FIELDS = (*_COMMANDS, "Env", "Configs", "Image")
"""The fields of a ContainerSpec that a rollback changes."""
_OTHER_PARTS = {
    "TaskTemplate.ContainerSpec.Mounts": "mounts",
    "TaskTemplate.ContainerSpec.Secrets": "secrets",
    "TaskTemplate.Networks": "networks",
    "TaskTemplate.Placement": "placement",
    "TaskTemplate.Resources": "resources",
    "EndpointSpec": "ports",
    "Labels": "labels",
    "Mode": "replicas",
    "": "other options",
}
_IGNORED_PATHS = (
    *(f"TaskTemplate.ContainerSpec.{field}" for field in RESTORED_FIELDS),
    *(f"TaskTemplate.ContainerSpec.Sysctls.{key}" for key in comparison.KEEPALIVE),
    "Labels.com.docker.stack.image",
    f"Labels.{routing.PORTS_LABEL}",
    "TaskTemplate.ForceUpdate",
)
_HASH_DIGITS = 16
_ALIAS = "|"
_NAMED_HOST = re.compile(r"//[a-z][\w.-]*:\d+")


@dataclasses.dataclass(frozen=True)
class Version:
    """A service's image and configuration. The swarm's release list has only the image."""

    image: str
    source: str = ""
    """The origin of the image: a build's content hash, a promoted digest, or a tag.

    If the build context has files that are not source code, or the image is promoted, the hash
    of the source code alone follows after a space. Either hash may be followed by aliases, each
    after a `|`: the hashes that a stored record may have for the same files.
    """
    hashes: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The hash of every part."""
    values: Parts = dataclasses.field(default_factory=dict, repr=False)
    """The parts that a rollback can restore. Parts with secret values are left out."""
    backend_ports: str = ""
    """The ports that its routes lead to; empty if it has no routes, or they are unknown."""
    port_parts: Sequence[str] = dataclasses.field(default=(), compare=False)
    """The parts that set a backend port, such as `variable PORT`."""
    is_retriable: bool = False
    """Whether a hold rejects this version only until the next promotion."""
    untracked: Sequence[str] = dataclasses.field(default=(), compare=False)
    """The folders that its build has read and git does not track, from the project's folder."""

    @property
    def digest(self) -> str:
        """The digest of the image; empty if only its tag is known."""
        return self.image.partition("@")[2]

    @property
    def code(self) -> str:
        """The hash of the image's source code, or its tag; empty if only its digest is known."""
        last = self.source.rpartition(" ")[2]
        return "" if last.startswith("sha256:") else last

    def is_same(self, other: Version) -> bool:
        """True if two versions have the same image, and no recorded spec field differs."""
        return is_same_image(self.image, other.image) and not self.list_changes(other)

    def differs_from(self, target: Version) -> bool:
        """True if a rollback to a target would change this version."""
        return not self.is_same(self.roll_back(target))

    def has_source(self, source: str) -> bool:
        """True if this version's image came from the given build hash, tag or digest."""
        tag = self.source.partition("@")[0]
        known = {*_split(self.source), tag, self.digest, f"{tag}@{self.digest}"}
        return not known.isdisjoint(_split(source))

    def has_content(self, source: str) -> bool:
        """True if this version's image came from an identical build context or image reference.

        Unlike `has_source`, this also compares untracked files, compose files and stack files.
        """
        return is_same_hash(self.source.partition(" ")[0], source.partition(" ")[0])

    def add_aliases(self, other: Version) -> Version:
        """Return this version with the hashes that another has for the same source code.

        A rollback that has the hash of a whole context then outlasts edits that no build reads.
        """
        newest = other.code.partition(_ALIAS)[0]
        if is_same_hash(self.code, newest) or not is_same_hash(self.code, other.code):
            return self
        others = self.source.split()[:-1] or [self.source]
        code = join_aliases([newest, self.code])
        return dataclasses.replace(self, source=" ".join([*others, code]))

    def list_changes(self, other: Version) -> list[str]:
        """List the spec fields that differ; empty if either version has only its image recorded."""
        if not self.hashes or not other.hashes:
            return []
        parts = sorted({*self.hashes, *other.hashes})
        changed = [
            part for part in parts if self.hashes.get(part) != other.hashes.get(part)
        ]
        if routing.match_ports(self.backend_ports, other.backend_ports):
            changed.append(BACKEND_PORT)
        return changed

    def list_edits(self, other: Version) -> list[str]:
        """List the changes that can be a user's fix of another version.

        The start interval and the start period of a health check also depend on the hosts' engine
        and the previous state, so they fix nothing.
        """
        changes = self.list_changes(other)
        if self.can_restore(HEALTH_CHECK) and other.can_restore(HEALTH_CHECK):
            checks = [version.values.get(HEALTH_CHECK, {}) for version in (self, other)]
            if _differ_only_in_start(*checks):
                return [part for part in changes if part != HEALTH_CHECK]
        return changes

    def list_changed_values(self, other: Version) -> set[str]:
        """List the commands, variables and configs that differ."""
        return set(self.list_changes(other)) - {*_OTHER_PARTS.values(), BACKEND_PORT}

    def list_changed_variables(self, other: Version) -> set[str]:
        """List the parts that are environment variables, and differ."""
        return {part for part in self.list_changes(other) if part.startswith(_VARIABLE)}

    def list_lost_variables(self, earlier: Version) -> list[str]:
        """List the variables that an earlier version has, and this version does not have."""
        lost = earlier.hashes.keys() - self.hashes.keys() if self.hashes else ()
        return sorted(
            part.removeprefix(_VARIABLE) for part in lost if part.startswith(_VARIABLE)
        )

    def renew_ids(self, lost: Version, recreated: Version) -> Version:
        """Return this version with the networks and secrets that a new swarm has recreated.

        Their hashes contain IDs, so they would otherwise count as changed.
        """
        renewed = {
            part: recreated.hashes[part]
            for part in {"networks", "secrets"}
            & self.hashes.keys()
            & recreated.hashes.keys()
            if self.hashes[part] == lost.hashes.get(part)
        }
        return dataclasses.replace(self, hashes={**self.hashes, **renewed})

    def take_values(self, other: Version) -> Version:
        """Return this version's image with the configuration of another version."""
        return dataclasses.replace(
            self,
            hashes=other.hashes,
            values=other.values,
            backend_ports=other.backend_ports,
        )

    def can_restore(self, part: str) -> bool:
        """True if a rollback can restore a spec field: its value was recorded, or it was unset."""
        return part in self.values or part not in self.hashes

    def list_restorable(self, other: Version) -> Parts:
        """Return the parts to set when rolling back to this version.

        Only values that differ in the `other` version are included. None means removal.
        """
        known = {**self.values, BACKEND_PORT: self.backend_ports}
        changed = self.list_changes(other)
        kept = {
            part
            for part in changed
            if not (self.can_restore(part) and other.can_restore(part))
        }
        if _has_only_longer_start(other, self):
            # Restoring the short period would restart a database, and could end its recovery.
            kept.add(HEALTH_CHECK)
        if kept & {*self.port_parts, *other.port_parts}:
            kept.add(BACKEND_PORT)
        return {part: known.get(part) for part in changed if part not in kept}

    def roll_back(self, target: Version, parts: Parts | None = None) -> Version:
        """Return the version that results from rolling this version back to a target.

        Spec fields that cannot be restored, such as mounts, keep their current values. If
        `parts` is given, only those fields are restored.
        """
        if parts is None:
            parts = target.list_restorable(self)
        hashes = {part: target.hashes.get(part) for part in parts}
        return dataclasses.replace(
            target,
            hashes=_drop_absent({**self.hashes, **hashes}),
            values=_drop_absent({**self.values, **parts, BACKEND_PORT: None}),
            backend_ports=parts.get(BACKEND_PORT, self.backend_ports),
            port_parts=self.port_parts,
        )


def join_aliases(hashes: Sequence[str]) -> str:
    """Return the part of a `Version.source` for hashes that describe the same files."""
    return _ALIAS.join(dict.fromkeys(_split(" ".join(hashes))))


def is_same_hash(text: str, other: str) -> bool:
    """True if two parts of a `Version.source` are equal, or have an alias in common."""
    return not set(text.split(_ALIAS)).isdisjoint(other.split(_ALIAS))


def _split(source: str) -> list[str]:
    return source.replace(_ALIAS, " ").split()


def _differ_only_in_start(check: ApiObject, other: ApiObject) -> bool:
    """True if either health check has a start that a default may set, and the rest is equal."""
    fields = {*check, *other} - {"StartInterval", "StartPeriod"}
    has_default = any(
        "StartInterval" in one or one.get("StartPeriod") == databases.START_PERIOD
        for one in (check, other)
    )
    return has_default and all(check.get(field) == other.get(field) for field in fields)


def _has_only_longer_start(version: Version, earlier: Version) -> bool:
    """True if a version's health check is the earlier one with a database's start period."""
    check = version.values.get(HEALTH_CHECK, {})
    is_long = check.get("StartPeriod") == databases.START_PERIOD
    return is_long and _differ_only_in_start(
        check, earlier.values.get(HEALTH_CHECK, {})
    )


def list_distinct(candidates: Sequence[Version]) -> list[Version]:
    """List versions in their order, without repetitions."""
    return [
        one for index, one in enumerate(candidates) if one not in candidates[:index]
    ]


def is_same_image(image: str, other: str) -> bool:
    """True if two images are equal, or one is a tag and the other adds its digest."""
    is_pinned = comparison.is_pinned(image, other) or comparison.is_pinned(other, image)
    return image == other or is_pinned


def make_version(
    spec: ApiObject,
    configs: Configs,
    secret_parts: Collection[str],
) -> Version:
    """Summarize a ServiceSpec as its image, its fields' hashes, and the values for a rollback.

    Values that `secret_parts` names are not stored. The image's `source` is left empty.
    """
    spec = _normalize(spec)
    parts = _normalize(split(spec, configs))
    restorable = {}
    for part, value in parts.items():
        is_external = part.startswith(_CONFIG) and "content" not in value
        if part not in secret_parts and not is_external:
            restorable[part] = value

    others: dict[str, dict[str, Any]] = collections.defaultdict(dict)
    for path, value in comparison.read_given(spec).items():
        if not path.startswith(_IGNORED_PATHS):
            prefix = next(prefix for prefix in _OTHER_PARTS if path.startswith(prefix))
            others[_OTHER_PARTS[prefix]][path] = value

    hashes = {part: make_hash(value) for part, value in (parts | others).items()}
    service = Service(spec)
    ports = service.backend_ports
    numbers = routing.list_numbers(ports)
    port_parts = [
        key for key in parts if ports and numbers & list_numbers(get_text(parts[key]))
    ]
    return Version(service.image, "", hashes, restorable, ports, port_parts)


def get_text(part: Any) -> str:
    """Return the text of a command, variable or config. It is empty for a health check."""
    if not isinstance(part, Mapping):
        return str(part or "")
    return base64.b64decode(part.get("content", {}).get("data", "")).decode("latin-1")


def list_numbers(text: str) -> set[str]:
    """List the numbers in a part's text that may tell a server which port to listen on."""
    return set(re.findall(r"\b\d+\b", _NAMED_HOST.sub("", text)))


def list_secret_parts(
    spec: ApiObject,
    configs: Configs,
    is_secret: Callable[[Any], bool],
) -> set[str]:
    """List the commands, variables and configs of a ServiceSpec that contain a secret."""
    parts = split(spec, configs)
    return {part for part in parts if values.contains(parts[part], is_secret)}


def select_content(config: Mapping[str, Any]) -> dict[str, Any]:
    """Return the inputs of a `Config` that identify its object on the swarm."""
    return {
        key: config[key] for key in ("name", "data", "templating") if config.get(key)
    }


def make_hash(value: Any) -> str:
    """Return a short hash of a JSON value."""
    text = json.dumps(value, sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()[:_HASH_DIGITS]


def list_contents(parts: Parts) -> list[Mapping[str, Any]]:
    """List the contents of the swarm configs among the values that a rollback restores."""
    configs = [parts[part] for part in parts if part.startswith(_CONFIG)]
    return [config["content"] for config in configs if config and "content" in config]


def replace_parts(
    spec: ApiObject,
    parts: Parts,
    identify: Callable[[Mapping[str, Any]], Mapping[str, Any]],
) -> dict[str, Any]:
    """Return a copy of a ServiceSpec with the given restorable parts replaced.

    `identify` returns the ConfigID and ConfigName of the config with a given content.
    """
    service = Service(replace_backend_ports(spec, parts.get(BACKEND_PORT, "")))
    variables = [one for one in service.environment if _name_variable(one) not in parts]
    configs = [one for one in service.configs if _name_config(one) not in parts]
    for part, value in _drop_absent(parts).items():
        if part.startswith(_VARIABLE):
            variables.append(value)
        elif part.startswith(_CONFIG):
            configs.append({"File": value["file"], **identify(value["content"])})

    container = {**service.container, "Env": variables or None}
    container["Configs"] = configs or None
    container |= {key: parts[part] for key, part in _COMMANDS.items() if part in parts}
    return service.copy_with("ContainerSpec", _drop_absent(container))


def replace_backend_ports(spec: ApiObject, ports: str) -> ApiObject:
    """Return a ServiceSpec with other backend ports; unchanged if `ports` is empty."""
    labels = {**Service(spec).labels, routing.PORTS_LABEL: ports}
    return {**spec, "Labels": labels} if ports else spec


def replace_image(spec: ApiObject, image: str) -> dict[str, Any]:
    """Return a copy of a ServiceSpec with a new image, updating its `IMAGE_DIGEST` variable."""
    service = Service(spec)
    container = {**service.container, "Image": image}
    old = make_digest_variable(service.image)
    new = make_digest_variable(image)
    if old in service.environment:
        container["Env"] = [
            new if entry == old else entry for entry in container["Env"]
        ]
    return service.copy_with("ContainerSpec", container)


def make_digest_variable(image: str) -> str:
    """Return the environment entry `IMAGE_DIGEST=<digest>` for an image."""
    return f"IMAGE_DIGEST={image.partition('@')[2]}"


def split(spec: ApiObject, configs: Configs) -> dict[str, Any]:
    """Return a ServiceSpec's commands, variables and configs, by names such as `variable DEBUG`."""
    service = Service(spec)
    parts = {
        part: service.container.get(key) or None for key, part in _COMMANDS.items()
    }
    for entry in service.environment:
        if entry not in (PINNED_DIGEST, make_digest_variable(service.image)):
            parts[_name_variable(entry)] = entry
    for mount in service.configs:
        config = configs.get(mount.get("ConfigID"))
        value = {"file": mount.get("File")}
        if config and "File" in mount:
            value["content"] = select_content(config)
        else:
            value["name"] = mount.get("ConfigName")
        parts[_name_config(mount)] = value
    return _drop_absent(parts)


def _name_variable(entry: Any) -> str:
    return _VARIABLE + comparison.KEYED["Env"](entry)


def _name_config(mount: Any) -> str:
    return _CONFIG + comparison.KEYED["Configs"](mount)


def _drop_absent(entries: Mapping[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in entries.items() if value is not None}


def _normalize(value: Any) -> Any:
    """Return a copy with whole floats converted to integers, which Pulumi passes as floats."""
    if isinstance(value, Mapping):
        return {key: _normalize(item) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [_normalize(item) for item in value]
    return int(value) if isinstance(value, float) and value.is_integer() else value
