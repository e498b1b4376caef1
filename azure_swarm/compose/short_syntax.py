"""The short syntaxes: ports (`8080:80`), volumes (`data:/data:ro`), image references and command lines.

Each is read as Docker's own parser reads it.
"""

import ipaddress
import re
from typing import Any

from azure_swarm.compose import errors

_PROTOCOLS = ("tcp", "udp", "sctp")
_LONGEST_NUMBER = 20
_MAXIMUM_PORTS = 70_000
_RANGE = re.compile("([0-9]{1,5})-([0-9]{1,5})")
_PORT_EXAMPLE = "a port such as 8080:80"

PROPAGATIONS = ("rprivate", "private", "rshared", "shared", "rslave", "slave")

_NAME_PART = r"[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*"
_DOMAIN_PART = r"(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])"
_IMAGE = re.compile(
    rf"((?:{_DOMAIN_PART}(?:\.{_DOMAIN_PART})*|\[[a-fA-F0-9:]+\])(?::[0-9]+)?)/({_NAME_PART}(?:/{_NAME_PART})*)"
    r"(?::([A-Za-z0-9_][A-Za-z0-9_.-]{0,127}))?"
    r"(?:@([A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}))?$"
)
_IMAGE_ID = re.compile(r"[a-f0-9]{64}$")
_DIGEST_LENGTHS = {"sha256": 64, "sha384": 96, "sha512": 128}
_HUB = "docker.io"
_OFFICIAL = "library/"
_LONGEST_IMAGE_NAME = 255
_LONGEST_IMAGE = 1000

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
    *address, published, target = (
        text.rsplit(":", 2) if text.count(":") > 1 else ["", *text.split(":")][-2:]
    )
    host_ip = _read_address(":".join(address), text)
    target, _, protocol = target.partition("/")
    protocol = protocol.split("/")[0].lower() or "tcp"
    if protocol not in _PROTOCOLS:
        raise errors.expected(
            f"a port with one of the protocols {', '.join(_PROTOCOLS)}", text
        )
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
        port |= {"published": host_port} if host_port else {}
        ports.append(port | ({"host_ip": host_ip} if host_ip else {}))
    return sorted(ports, key=lambda port: f"{port['target']}/{port['protocol']}")


def _read_address(address: str, text: str) -> str:
    """Return a host address without its brackets, or nothing if it stands for every address."""
    bare = (
        address[1:-1] if address.startswith("[") and address.endswith("]") else address
    )
    if not bare:
        return ""
    if ":" in bare and bare == address:
        raise errors.expected("a port whose IPv6 address is in brackets", text)
    try:
        return "" if ipaddress.ip_address(bare).is_unspecified else bare
    except ValueError as error:
        raise errors.expected("a port whose address is an IP address", text) from error


def read_range(numbers: str, text: str = "") -> range:
    """Return the ports of `8080` or `8080-8082`. A message shows `text`, which has them."""
    first, dash, last = numbers.partition("-")
    text = text or numbers
    start = _read_number(first, text)
    end = _read_number(last.split("-")[0], text) if dash else start
    if start > end:
        raise errors.expected("a port whose range does not go down", text)
    return range(start, end + 1)


def _read_number(number: str, text: str) -> int:
    if not (
        number.isascii()
        and number.isdigit()
        and len(number) <= _LONGEST_NUMBER
        and int(number) < 2**16
    ):
        raise errors.expected(_PORT_EXAMPLE, text)
    return int(number)


def check_port_count(services: Any) -> None:
    """Refuse services that publish more ports than a host has.

    A few short ranges could fill the memory.
    """
    count = 0
    for name, service in services.items() if isinstance(services, dict) else ():
        entries = service.get("ports") if isinstance(service, dict) else None
        for entry in entries if isinstance(entries, list) else ():
            ranges = _RANGE.findall(entry) if isinstance(entry, str) else ()
            count += max(
                (int(last) - int(first) + 1 for first, last in ranges), default=1
            )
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
        # A colon after a single letter belongs to a Windows drive.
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
    source, target, options = [*parts, ""][:3]
    drive = source[1:2] == ":" and source[0].isalpha()
    kind = "bind" if drive or source.startswith((".", "/", "~", "\\\\")) else "volume"
    return {"type": kind, "source": source, "target": target} | _read_volume_options(
        options
    )


def _read_volume_options(options: str) -> dict[str, Any]:
    fields: dict[str, Any] = {}
    for option in options.split(",") if options else []:
        if option in ("ro", "rw"):
            fields["read_only"] = option == "ro"
        elif option == "nocopy":
            fields["volume"] = {"nocopy": True}
        elif option in PROPAGATIONS:
            fields["bind"] = {"propagation": option}
        else:
            fields.setdefault("ignored", []).append(option)
    return fields


def shorten_image(image: str) -> str:
    """Return an image reference as the client sends it: `docker.io/library/nginx` is `nginx:latest`.

    Refuse what is not a reference.
    """
    if _IMAGE_ID.match(image):
        raise errors.expected(
            "the name of an image, since nodes pull it from a registry", image
        )
    if len(image) > _LONGEST_IMAGE:
        raise errors.expected(
            f"an image reference of at most {_LONGEST_IMAGE} characters", image
        )
    match = _IMAGE.match(_add_domain(image))
    if match is None or len(match[2]) > _LONGEST_IMAGE_NAME or not _is_digest(match[4]):
        raise errors.expected("an image reference such as nginx:1.27", image)
    domain, name, tag, digest = match.groups()
    if domain != _HUB:
        name = f"{domain}/{name}"
    elif name.count("/") == 1:
        name = name.removeprefix(_OFFICIAL)
    if digest:
        return f"{name}:{tag}@{digest}" if tag else f"{name}@{digest}"
    return f"{name}:{tag or 'latest'}"


def _add_domain(image: str) -> str:
    first, slash, name = image.partition("/")
    if not slash:
        return f"{_HUB}/{_OFFICIAL}{image}"
    if first in (_HUB, f"index.{_HUB}"):
        return f"{_HUB}/{name}" if "/" in name else f"{_HUB}/{_OFFICIAL}{name}"
    is_domain = (
        first == "localhost" or re.search("[.:]", first) or first != first.lower()
    )
    return image if is_domain else f"{_HUB}/{image}"


def _is_digest(digest: str | None) -> bool:
    if digest is None:
        return True
    algorithm, _, value = digest.partition(":")
    return len(value) == _DIGEST_LENGTHS.get(algorithm) and value == value.lower()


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
            word = (word or "") + (
                _ESCAPE.sub(r"\1", part) if match["double"] else part
            )
        elif word is not None:
            words.append(word)
            word = None
    return words if word is None else [*words, word]
