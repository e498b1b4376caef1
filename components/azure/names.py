"""Names of Azure resources.

They are derived, not random, so the next run finds what an interrupted one created.

Names with the stack's name in them must not change with it, or `pulumi stack rename`
would replace everything. So the resources that have one ignore its changes.
"""

import hashlib
import re

import pulumi

from azure_swarm.arm import catalogue

_LONGEST_READABLE = 24
# A vault's name has at most 24 characters, with its prefix and the hash.
VAULT_READABLE = 10
_HASH_DIGITS = 12
_LONGEST_GROUP = 90
_PLAIN_PROJECT = re.compile(r"[a-z][a-z0-9-]*")
_PLAIN_PART = re.compile(r"[a-z0-9]+")
# In OpenSSH's format, the data of every key begin with the length of the name of its type.
_REAL_KEY = re.compile(r"\S+ AAAA")
_SUBSCRIPTION = re.compile(r"/subscriptions/([^/]+)/")


def make_fresh_name(
    name: str,
    ca_public_key: pulumi.Input[str],
) -> pulumi.Output[str]:
    """Return a name that is another one whenever the environment is created again.

    Azure keeps the names of deleted key vaults and workspaces for weeks. The key of the
    SSH authority is as old as the environment. Mocks have no real one, so the name
    stays as it is.
    """

    def derive(key: str) -> str:
        if not _REAL_KEY.match(key or ""):
            return name
        return f"{name}-{_hash([key])}"

    return pulumi.Output.from_input(ca_public_key).apply(derive)


def make_global_name(
    prefix: str,
    logical_name: pulumi.Input[str],
    group: pulumi.CustomResource,
    longest: int = _LONGEST_READABLE,
) -> pulumi.Output[str]:
    """Return letters and digits that are unique to subscription, project, stack and name.

    The organization is in it, too, but with a backend of their own, all users have the
    same one. The subscription is read from the id of the resource group, so a preview
    of a new group does not know the name.
    """
    organization = pulumi.get_organization()
    stack = [pulumi.get_project(), pulumi.get_stack()]

    def derive(group_id: str, name: str) -> str:
        owner = organization
        # Mocks and the sandbox have no subscription of their own.
        found = _SUBSCRIPTION.match(group_id)
        if found is not None and found[1] != catalogue.SUBSCRIPTION:
            owner += f"/{found[1]}"
        return derive_name(prefix, [owner, *stack, name], longest)

    return pulumi.Output.all(group.id, logical_name).apply(lambda known: derive(*known))


def derive_name(prefix: str, parts: list[str], longest: int = _LONGEST_READABLE) -> str:
    """Join the readable letters of the parts, without the first, and a hash of all of them."""
    joined = "".join(parts[1:])
    readable = re.sub(r"[^a-z0-9]", "", joined.lower())
    return f"{prefix}{readable[:longest]}{_hash(parts)}"


def make_group_name(logical_name: str) -> str:
    """Return the name of a resource group after project, stack and logical name."""
    return derive_group_name(pulumi.get_project(), pulumi.get_stack(), logical_name)


def derive_group_name(project: str, stack: str, logical_name: str) -> str:
    """Join the parts by '-'. Add a hash if Azure refuses that, or it is ambiguous.

    Pulumi accepts longer names than Azure's 90 characters, and '.' and '_'. Azure
    ignores case. Only the project may contain '-': otherwise `a-b` with stack `c` would
    share a group with `a` and stack `b-c`.
    """
    parts = [project, stack, logical_name]
    name = "-".join(parts)
    plain = all(_PLAIN_PART.fullmatch(part) for part in (stack, logical_name))
    if plain and _PLAIN_PROJECT.fullmatch(project) and len(name) <= _LONGEST_GROUP:
        return name
    readable = re.sub(r"[^a-z0-9]+", "-", name.lower()).strip("-")
    room = _LONGEST_GROUP - _HASH_DIGITS - 1
    return f"{readable[:room]}-{_hash(parts)}"


def make_repository(stack: str, service: str) -> str:
    """Return the repository of a service's image. Registries accept lower case only."""
    name = f"{stack}/{service}"
    readable = "/".join(
        re.sub(r"[^a-z0-9]+", "-", part.lower()).strip("-") for part in (stack, service)
    )
    return name if name == readable else f"{readable}-{_hash([stack, service])}"


def _hash(parts: list[str]) -> str:
    return hashlib.sha256("/".join(parts).encode()).hexdigest()[:_HASH_DIGITS]
