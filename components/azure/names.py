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


def make_fresh_name(name: str, ca_public_key: pulumi.Input[str]) -> pulumi.Output[str]:
    """Return a name that is another one whenever the environment is created again.

    Azure keeps the names of deleted key vaults and workspaces for weeks. The key of the
    SSH authority is as old as the environment. Mocks have no real one, so the name
    stays as it is.
    """
    known_key = pulumi.Output.from_input(ca_public_key)
    return known_key.apply(
        lambda key: f"{name}-{_hash([key])}" if _REAL_KEY.match(key or "") else name
    )


def make_global_name(
    prefix: str,
    logical_name: pulumi.Input[str],
    group: pulumi.CustomResource,
    longest: int = _LONGEST_READABLE,
) -> pulumi.Output[str]:
    """Return a name of letters and digits that is unique to subscription, project, stack and logical name.

    The organization is in it, too, but with a backend of their own, all users have the
    same one. The subscription is read from the id of the resource group, so a preview
    of a new group does not know the name.
    """
    owner = pulumi.get_organization()
    stack = [pulumi.get_project(), pulumi.get_stack()]
    return pulumi.Output.all(group.id, logical_name).apply(
        lambda known: derive_name(
            prefix, [_add_subscription(owner, known[0]), *stack, known[1]], longest
        )
    )


def _add_subscription(owner: str, group_id: str) -> str:
    """Return the owner with the subscription in an id. Mocks and the sandbox have none."""
    found = _SUBSCRIPTION.match(group_id)
    return (
        owner
        if found is None or found[1] == catalogue.SUBSCRIPTION
        else f"{owner}/{found[1]}"
    )


def derive_name(prefix: str, parts: list[str], longest: int = _LONGEST_READABLE) -> str:
    """Join the readable letters of the parts, without the first, and a hash of all of them."""
    readable = re.sub(r"[^a-z0-9]", "", "".join(parts[1:]).lower())[:longest]
    return f"{prefix}{readable}{_hash(parts)}"


def make_group_name(logical_name: str) -> str:
    """Return the name of a resource group after project, stack and logical name."""
    return derive_group_name(pulumi.get_project(), pulumi.get_stack(), logical_name)


def derive_group_name(project: str, stack: str, logical_name: str) -> str:
    """Join the parts by '-', with a hash at the end if Azure refuses the name or another stack could have it.

    Pulumi accepts longer names than Azure's 90 characters, and '.' and '_'. Azure
    ignores case. Only the project may contain '-': otherwise `a-b` with stack `c` would
    share a group with `a` and stack `b-c`.
    """
    parts = [project, stack, logical_name]
    name = "-".join(parts)
    plain = _PLAIN_PROJECT.fullmatch(project) and all(
        _PLAIN_PART.fullmatch(part) for part in parts[1:]
    )
    if plain and len(name) <= _LONGEST_GROUP:
        return name
    readable = re.sub(r"[^a-z0-9]+", "-", name.lower()).strip("-")[
        : _LONGEST_GROUP - _HASH_DIGITS - 1
    ]
    return f"{readable}-{_hash(parts)}"


def make_repository(stack: str, service: str) -> str:
    """Return the repository of a service's image. Registries accept lower case only."""
    name = f"{stack}/{service}"
    readable = "/".join(
        re.sub(r"[^a-z0-9]+", "-", part.lower()).strip("-") for part in (stack, service)
    )
    return name if name == readable else f"{readable}-{_hash([stack, service])}"


def _hash(parts: list[str]) -> str:
    return hashlib.sha256("/".join(parts).encode()).hexdigest()[:_HASH_DIGITS]
