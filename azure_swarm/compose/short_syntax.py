"""Reads short syntaxes: ports, volumes, image references and command lines.

Examples are `8080:80` and `data:/data:ro`. Each is read as Docker's own parser reads it.
"""

import ipaddress
import re
from typing import Any

from azure_swarm.compose import errors, secret_texts

_PROTOCOLS = ("tcp", "udp", "sctp")
_LONGEST_NUMBER = 20
_MAXIMUM_PORTS = 70_000
_RANGE = re.compile("([0-9]{1,5})-([0-9]{1,5})")
_PORT_EXAMPLE = "a port such as 8080:80"

PROPAGATIONS = ("rprivate", "private", "rshared", "shared", "rslave", "slave")

_NAME_PART = r"[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*"
_DOMAIN_PART = r"(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])"
_IMAGE = re.compile(
    rf"((?:{_DOMAIN_PART}(?:\.{_DOMAIN_PART})*|\[[a-fA-F0-9:]+\])(?::[0-9]+)?)"
    rf"/({_NAME_PART}(?:/{_NAME_PART})*)"
    r"(?::([A-Za-z0-9_][A-Za-z0-9_.-]{0,127}))?"
    r"(?:@([A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}))?$"
)
_IMAGE_ID = re.compile(r"[a-f0-9]{64}$")
_DIGEST_LENGTHS = {"sha256": 64, "sha384": 96, "sha512": 128}
_HUB = "docker.io"
_OFFICIAL = "library/"
_LONGEST_IMAGE_NAME = 255
_LONGEST_IMAGE = 1000
_IMAGE_EXAMPLE = "an image reference such as nginx:1.27"

_WORD_PART = re.compile(
    r"""
    (?P<blank>[ \t\r\n]+)
    | "(?P<double>(?:[^"\\]|\\.)*)"
    | '(?P<single>[^']*)'
    | \\(?P<escaped>.)
    | (?P<plain>[^ \t\r\n"'\\]+)
    """,
    re.VERBOSE | re.DOTALL,
)
_ESCAPE = re.compile(r"\\(.)", re.DOTALL)


def read_ports(text: str) -> list[dict[str, Any]]:
    """Return the ports that one entry publishes, sorted by target as Docker sorts them.

    A port with a host address has it as `host_ip`. A swarm publishes on every address,
    so that deserves a warning.
    """
    host, _, container = text.rpartition(":")
    address, _, published = host.rpartition(":")

    in_brackets = address.startswith("[") and address.endswith("]")
    host_ip = address[1:-1] if in_brackets else address
    if ":" in host_ip and not in_brackets:
        raise errors.expected("a port whose IPv6 address is in brackets", text)
    try:
        on_every_address = not host_ip or ipaddress.ip_address(host_ip).is_unspecified
    except ValueError as error:
        raise errors.expected("a port whose address is an IP address", text) from error

    target, _, protocol = container.partition("/")
    protocol = protocol.split("/")[0].lower() or "tcp"
    if protocol not in _PROTOCOLS:
        protocols = ", ".join(_PROTOCOLS)
        raise errors.expected(f"a port with one of the protocols {protocols}", text)

    targets = read_range(target, text)
    # A port that is not published on a number of its own gets one from the swarm.
    host_ports = list(read_range(published, text)) if published else [0] * len(targets)
    if len(targets) not in (1, len(host_ports)):
        raise errors.expected("a port whose ranges have the same length", text)

    ports = []
    for index, host_port in enumerate(host_ports):
        port: dict[str, Any] = {
            "mode": "ingress",
            "target": targets[index % len(targets)],
            "protocol": protocol,
        }
        if host_port:
            port["published"] = host_port
        if not on_every_address:
            port["host_ip"] = host_ip
        ports.append(port)
    return sorted(ports, key=lambda port: f"{port['target']}/{port['protocol']}")


def read_range(numbers: str, text: str = "") -> range:
    """Return the ports of `8080` or `8080-8082`.

    A refusal shows `text`, the whole entry, if one is given.
    """
    first, dash, last = numbers.partition("-")
    text = text or numbers
    start = _read_number(first, text)
    end = start
    if dash:
        # Docker ignores what follows a second dash.
        last, _, _ = last.partition("-")
        end = _read_number(last, text)
    if start > end:
        raise errors.expected("a port whose range is in ascending order", text)
    return range(start, end + 1)


def _read_number(number: str, text: str) -> int:
    is_number = number.isascii() and number.isdigit()
    if is_number and len(number) <= _LONGEST_NUMBER and int(number) < 2**16:
        return int(number)
    raise errors.expected(_PORT_EXAMPLE, text)


def check_port_count(services: Any) -> None:
    """Refuse services that publish more ports than a host has.

    A few short ranges could fill the memory.
    """
    if not isinstance(services, dict):
        return

    count = 0
    for name, service in services.items():
        entries = service.get("ports") if isinstance(service, dict) else None
        if not isinstance(entries, list):
            continue
        for entry in entries:
            ranges = _RANGE.findall(entry) if isinstance(entry, str) else ()
            lengths = [int(last) - int(first) + 1 for first, last in ranges]
            count += max(lengths, default=1)
        if count > _MAXIMUM_PORTS:
            text = (
                f"must not bring the file's ports to more than {_MAXIMUM_PORTS}, "
                "counting each port of a range."
            )
            raise errors.Refusal(text, ("services", name, "ports"))


def read_volume(text: str) -> dict[str, Any]:
    """Return the long form of `source:target:options`.

    Options that Docker ignores are listed under `ignored`.
    """
    if not text:
        raise errors.expected("a volume such as data:/data", text)
    if len(text.encode()) <= 2:
        return {"type": "volume", "target": text}

    parts = [""]
    for character in text:
        # The colon after a single letter belongs to a Windows drive.
        if character == ":" and not (len(parts[-1]) == 1 and parts[-1].isalpha()):
            parts.append("")
        else:
            parts[-1] += character
    if "" in parts:
        raise errors.expected("a volume with no empty part between colons", text)
    if len(parts) > 3:
        raise errors.expected("a volume with at most three parts", text)
    if len(parts) == 1:
        return {"type": "volume", "target": text}

    source, target = parts[:2]
    has_drive = source[1:2] == ":" and source[0].isalpha()
    is_path = has_drive or source.startswith((".", "/", "~", "\\\\"))
    volume: dict[str, Any] = {
        "type": "bind" if is_path else "volume",
        "source": source,
        "target": target,
    }
    if len(parts) == 2:
        return volume

    for option in parts[2].split(","):
        if option in ("ro", "rw"):
            volume["read_only"] = option == "ro"
        elif option == "nocopy":
            volume["volume"] = {"nocopy": True}
        elif option in PROPAGATIONS:
            volume["bind"] = {"propagation": option}
        else:
            volume.setdefault("ignored", []).append(option)
    return volume


def mounts_windows_path(volume: dict[str, Any]) -> bool:
    """True for a bind mount from a drive or a network share of Windows."""
    source = volume.get("source", "")
    is_windows = source[1:3] in (":\\", ":/") or source.startswith("\\\\")
    return volume.get("type") == "bind" and is_windows and not source.startswith("/")


def shorten_image(image: str) -> str:
    """Return an image reference as the client sends it. Refuse any other text.

    For example, `docker.io/library/nginx` becomes `nginx:latest`.
    """
    if _IMAGE_ID.match(image):
        wanted = "the name of an image, since nodes pull it from a registry"
        raise errors.expected(wanted, image)
    if len(image) > _LONGEST_IMAGE:
        wanted = f"an image reference of at most {_LONGEST_IMAGE} characters"
        raise errors.expected(wanted, image)

    # Add the registry, which is Docker Hub by default.
    first, slash, rest = image.partition("/")
    has_capitals = first != first.lower()
    if not slash:
        full = f"{_HUB}/{_OFFICIAL}{image}"
    elif first in (_HUB, f"index.{_HUB}"):
        full = f"{_HUB}/{rest}" if "/" in rest else f"{_HUB}/{_OFFICIAL}{rest}"
    elif first == "localhost" or re.search("[.:]", first) or has_capitals:
        full = image
    else:
        full = f"{_HUB}/{image}"

    match = _IMAGE.match(full)
    if match is None or len(match[2]) > _LONGEST_IMAGE_NAME:
        raise errors.expected(_IMAGE_EXAMPLE, image)
    domain, name, tag, digest = match.groups()
    if digest:
        algorithm, _, value = digest.partition(":")
        length = _DIGEST_LENGTHS.get(algorithm)
        if len(value) != length or value != value.lower():
            raise errors.expected(_IMAGE_EXAMPLE, image)

    if domain != _HUB:
        name = f"{domain}/{name}"
    elif name.count("/") == 1:
        name = name.removeprefix(_OFFICIAL)

    if tag:
        name += f":{tag}"
    elif not digest:
        name += ":latest"
    if digest:
        name += f"@{digest}"
    return name


def split_command(text: str, comments: bool) -> list[str]:
    """Return the words of a command line, as Docker splits it.

    Unlike in a shell, a backslash in double quotes always vanishes, and nothing is
    expanded. With `comments`, `#` at the start of a word drops the rest of the line, as
    with `docker stack deploy`.
    """
    words: list[str] = []
    word: str | None = None
    position = 0
    while position < len(text):
        if comments and text[position] == "#" and word is None:
            end = text.find("\n", position)
            position = len(text) if end < 0 else end + 1
            continue

        match = _WORD_PART.match(text, position)
        if match is None:
            raise errors.expected("a command line with closed quotes", text)
        position = match.end()
        if match["blank"] is None:
            part = match[str(match.lastgroup)]
            if match["double"]:
                part = _ESCAPE.sub(r"\1", part)
            word = (word or "") + part
        elif word is not None:
            words.append(word)
            word = None

    if word is not None:
        words.append(word)
    return secret_texts.inherit_words(words, text)
