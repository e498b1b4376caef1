"""Names of hosts: `<logical name>-<generation>`, and how Docker spells them. Pure."""

import hashlib
import json
import re
from collections.abc import Iterable, Mapping

_DIGITS = 6
_GENERATION = re.compile(rf"-[0-9a-f]{{{_DIGITS}}}$")


def add_generation(name: str, facts: Mapping[str, object]) -> str:
    """Append the generation: a short hash of the facts that a host cannot change.

    The facts must be plain values, since a preview has to know the names of a host's
    resources. Two generations of one host collide with a chance of one in 16 million.
    """
    text = json.dumps(facts, sort_keys=True, separators=(",", ":"))
    digest = hashlib.sha256(text.encode()).hexdigest()
    return f"{name}-{digest[:_DIGITS]}"


def strip_generation(host: str) -> str:
    """Return the logical name of a host."""
    return _GENERATION.sub("", host)


def matches(hostname: str, host: str) -> bool:
    """True if a Docker hostname belongs to a host.

    Either may lack the domain: `m2` matches `m2.example.org`. Docker reports the
    machine's own hostname, which mostly has no domain.
    """
    reported = hostname.lower().split(".")
    expected = host.lower().split(".")
    shared = min(len(reported), len(expected))
    return reported[:shared] == expected[:shared]


def matches_any(hostname: str, hosts: Iterable[str]) -> bool:
    """True if a Docker hostname belongs to one of the hosts."""
    return any(matches(hostname, host) for host in hosts)
