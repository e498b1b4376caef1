"""Checks a router's rule, writes it in Traefik 3's words, and finds what it serves."""

import contextlib
import dataclasses
import functools
import ipaddress
import itertools
import json
import re
import unicodedata
from collections.abc import Iterable, Mapping

from azure_swarm.compose import errors
from azure_swarm.sites import options

_Places = set[tuple[str, str]]

_MATCHERS = (
    "Host HostRegexp Path PathPrefix PathRegexp Method ClientIP "
    "Header HeaderRegexp Query QueryRegexp"
)
_SPELLINGS = {name.lower(): name for name in _MATCHERS.split()} | {
    "hostheader": "Host",
    "headers": "Header",
    "headersregexp": "HeaderRegexp",
}
_STRING = r'`[^`]*`|"(?:[^"\\]|\\.)*"'
_CALL = rf"(\w+)\s*\(\s*((?:(?:{_STRING})\s*,\s*)*(?:{_STRING}))\s*,?\s*\)"
_TOKEN = re.compile(rf"{_CALL}|&&|\|\||\S")
# Traefik 2's `{name}` and `{name:pattern}`, but not the `\p{Greek}` of a pattern.
_PLACEHOLDER = re.compile(
    r"(?<!\\[pPx])\{[A-Za-z_][\w-]*(?::((?:[^{}]|\{[^{}]*\})*))?\}"
)
_LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
_HOST_NAME = re.compile(rf"(?=.{{1,253}}$)(\*\.)?({_LABEL}\.)*(?![0-9]+$){_LABEL}")
_MOST_TOKENS = 250
_ANYWHERE = ("", "")
_EXAMPLE = "must be a rule such as Host(`example.org`) && PathPrefix(`/api`)"


@dataclasses.dataclass(frozen=True)
class Rule:
    """A rule in Traefik 3's syntax."""

    text: str
    places: list[tuple[str, str]]
    """The host names that it serves, each with a path. Both are empty unless literal."""


def read(text: str, syntax: str) -> Rule:
    """Read a rule of Traefik 2 or 3. `syntax` is the router's `ruleSyntax`."""
    tokens = list(_TOKEN.finditer(text))
    if len(tokens) > _MOST_TOKENS:
        problem = f"must have at most {_MOST_TOKENS} parts; got {len(tokens)}."
        raise errors.Refusal(problem)
    parser = _Parser(tokens, syntax)
    written, places = parser.read_alternatives()
    if parser.tokens:
        raise parser.refuse("&& or ||")
    return Rule(written, sorted(places))


@functools.cache
def list_places(text: str) -> _Places:
    """List the host names and paths of a `Rule`'s text, which may exceed a label's limits."""
    _, places = _Parser(list(_TOKEN.finditer(text)), "").read_alternatives()
    return places


def replace_hosts(text: str, others: Mapping[str, str]) -> str:
    """Return a rule that treats other host names as a `Rule`'s text treats their keys.

    Refuse a pattern that only Go can read.
    """

    def replace(token: re.Match[str]) -> str:
        name, listed = token.groups()
        if name not in ("Host", "HostRegexp"):
            return token[0]
        pattern = _unquote(listed)
        if name == "Host":
            pattern = "^" + re.escape(pattern).replace(r"\*", "[^.]+") + "$"
        # Python would take a class such as [[:alpha:]] for something else.
        if "[:" not in pattern:
            with contextlib.suppress(re.error):
                matches = re.compile(pattern).search
                return match_hosts(others[key] for key in others if matches(key))
        raise errors.expected("a HostRegexp that Python can read, too", pattern)

    return _TOKEN.sub(replace, text)


def match_hosts(hosts: Iterable[str]) -> str:
    """Return the rule for any of some host names."""
    calls = [_write("Host", host) for host in hosts] or [_write("Host", "none.invalid")]
    return f"({' || '.join(calls)})"


def is_address(host: str) -> bool:
    """True if a host is an IP address."""
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return "%" not in host


def can_certify(host: str) -> bool:
    """True if an authority can be asked to certify a host by a request to it."""
    return "." in host and "*" not in host and not is_address(host)


@dataclasses.dataclass
class _Parser:
    """Consumes tokens. Each step returns its text and the places that it serves."""

    tokens: list[re.Match[str]]
    syntax: str

    def read_alternatives(self) -> tuple[str, _Places]:
        text, places = self._read_conditions()
        while self._take("||"):
            other_text, others = self._read_conditions()
            text += f" || {other_text}"
            places |= others
        return text, places

    def _read_conditions(self) -> tuple[str, _Places]:
        text, places = self._read_operand()
        while self._take("&&"):
            other_text, others = self._read_operand()
            text += f" && {other_text}"
            places = _intersect(places, others)
        return text, places

    def _read_operand(self) -> tuple[str, _Places]:
        if self._take("!"):
            text, _ = self._read_operand()
            return f"!{text}", {_ANYWHERE}
        if self._take("("):
            text, places = self.read_alternatives()
            if not self._take(")"):
                raise self.refuse("a closing parenthesis")
            return f"({text})", places
        if not self.tokens or not self.tokens[0][1]:
            raise self.refuse("a matcher with values in backticks")

        name, listed = self.tokens.pop(0).groups()
        if name.lower() not in _SPELLINGS:
            known = _MATCHERS.replace(" ", ", ")
            shown = errors.show(name)
            raise errors.Refusal(f"must use the matchers {known}; got {shown}.")
        values = [_unquote(string) for string in re.findall(_STRING, listed)]
        return _translate(_SPELLINGS[name.lower()], values, self.syntax)

    def _take(self, symbol: str) -> bool:
        found = bool(self.tokens) and self.tokens[0][0] == symbol
        if found:
            del self.tokens[0]
        return found

    def refuse(self, missing: str) -> errors.Refusal:
        # A rule may compare a header with a secret, so the message only has a position.
        place = f"character {self.tokens[0].start() + 1}" if self.tokens else "its end"
        return errors.Refusal(f"{_EXAMPLE}; it is missing {missing} at {place}.")


def _intersect(places: _Places, others: _Places) -> _Places:
    """Return the places of two conditions that both hold: any host, the longer path."""
    both = set()
    for (host, path), (other_host, other_path) in itertools.product(places, others):
        both.add((host or other_host, max(path, other_path, key=len)))
    return both


def _unquote(string: str) -> str:
    if string.startswith("`"):
        return string[1:-1]
    try:
        return str(json.loads(string))
    except ValueError as error:
        raise errors.Refusal(f"{_EXAMPLE}; it has an unknown escape.") from error


def _translate(name: str, values: list[str], syntax: str) -> tuple[str, _Places]:
    """Write one matcher. Traefik 2 took several values where 3 takes several matchers."""
    if name == "Query" and "=" in values[0]:
        pairs = [_write(name, *value.split("=", 1)) for value in values]
        return f"({' && '.join(pairs)})", {_ANYWHERE}
    if name.startswith(("Header", "Query")):
        if len(values) > 2 or (name.startswith("Header") and len(values) < 2):
            text = f"must give {name} a name and a value; got {len(values)} values."
            raise errors.Refusal(text)
        return _write(name, *values), {_ANYWHERE}

    calls = []
    places = set()
    for value in values:
        has_placeholder = _PLACEHOLDER.search(value)
        place = _ANYWHERE
        if name in ("Path", "PathPrefix") and not value.startswith("/"):
            text = f"must have paths that begin with /; got {errors.show(value)}."
            raise errors.Refusal(text)
        if name == "HostRegexp" and (has_placeholder or syntax == "v2"):
            call = _write(name, f"(?i)^{_make_pattern(value, '[^.]+')}$")
        elif name in ("Path", "PathPrefix") and has_placeholder:
            end = "$" if name == "Path" else ""
            call = _write("PathRegexp", f"^{_make_pattern(value, '[^/]+')}{end}")
        elif name == "Host":
            host = _read_host(value)
            call = _write(name, host)
            place = (host, "")
        else:
            call = _write(name, value)
            if name in ("Path", "PathPrefix") and value != "/":
                place = ("", value)
        calls.append(call)
        places.add(place)
    text = " || ".join(calls)
    return (f"({text})" if len(calls) > 1 else text), places


def _write(name: str, *values: str) -> str:
    """Return a matcher with its values. Refuse values that Traefik would refuse."""
    if not all(values):
        raise errors.Refusal(f"must give {name} values that are not empty.")
    if name.endswith("Regexp"):
        options.check_pattern(values[-1])
    if name == "ClientIP":
        options.check_range(values[0])
    quoted = [json.dumps(value) if "`" in value else f"`{value}`" for value in values]
    return f"{name}({', '.join(quoted)})"


def _make_pattern(template: str, default: str) -> str:
    """Return the regular expression for a template of Traefik 2."""
    pattern = ""
    for index, part in enumerate(_PLACEHOLDER.split(template)):
        is_literal = index % 2 == 0
        pattern += re.escape(part) if is_literal else f"(?:{part or default})"
    return pattern


def _read_host(value: str) -> str:
    """Return a host as clients send it: in lower case and in ASCII."""
    if is_address(value):
        return value.lower()
    labels = []
    # Python's codec `idna` would turn ß into ss, which is another name today.
    for label in unicodedata.normalize("NFKC", value).lower().split("."):
        if not label.isascii():
            label = "xn--" + label.encode("punycode").decode()
        labels.append(label)
    host = ".".join(labels)
    # `shop.acme.com.` is a full name, but `shop.` lacks a variable with the domain.
    if host.count(".") > 1:
        host = host.removesuffix(".")
    if not _HOST_NAME.fullmatch(host):
        text = f"must have host names such as example.org; got {errors.show(value)}."
        raise errors.Refusal(text)
    return host
