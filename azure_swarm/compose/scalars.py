"""Scalars, durations, sizes and processor shares, as Go and Docker read and print them.

`environment: {A: 1e3, B: 0777, C: yes}` means A=1000, B=511 and C=yes. Files written
for `docker stack deploy` rely on that.
"""

import contextlib
import datetime
import decimal
import fractions
import functools
import math
import re
from typing import Any

from azure_swarm.compose import errors

_NULLS = frozenset(("", "~", "null", "Null", "NULL"))
_WORDS: dict[str, bool | float] = {
    **dict.fromkeys(("true", "True", "TRUE"), True),
    **dict.fromkeys(("false", "False", "FALSE"), False),
    **dict.fromkeys((".inf", ".Inf", ".INF"), math.inf),
    **dict.fromkeys(("+.inf", "+.Inf", "+.INF"), math.inf),
    **dict.fromkeys(("-.inf", "-.Inf", "-.INF"), -math.inf),
    **dict.fromkeys((".nan", ".NaN", ".NAN"), math.nan),
}
_INTEGER = re.compile(
    r"([-+]?)(?:0[xX]([0-9a-fA-F]+)|0[bB]([01]+)|0[oO]?([0-7]+)|([1-9][0-9]*|0))$"
)
_FLOAT = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$")
_TIMESTAMP = re.compile(
    r"(\d{4})-(\d{1,2})-(\d{1,2})"
    r"(?:(?:[Tt]|[ ])(\d{1,2}):(\d{1,2}):(\d{1,2})"
    r"(?:\.(\d{1,9}))?(Z|[-+]\d{2}:\d{2})?)?$"
)
_FIRST_OF_NUMBER = frozenset("0123456789+-.")
_MAXIMUM_UNSIGNED = 2**64
# 64 binary digits with a sign and a prefix. A number with more leading zeros becomes a float.
_LONGEST_INTEGER = 100

_SECOND = 10**9
_UNITS = {
    "ns": 1,
    "us": 10**3,
    "µs": 10**3,
    "μs": 10**3,
    "ms": 10**6,
    "s": _SECOND,
    "m": 60 * _SECOND,
    "h": 3600 * _SECOND,
    "d": 24 * 3600 * _SECOND,
    "w": 7 * 24 * 3600 * _SECOND,
}
_DURATION_PART = re.compile(
    r"([0-9]{0,19})(?:\.([0-9]{0,300}))?(ns|us|µs|μs|ms|s|m|h|d|w)(?![a-zµμ])"
)
_SIZE = re.compile(r"(.*?[0-9.]) ?([a-zA-Z]*)$")
_SIZE_UNITS = {"": 1, "b": 1} | {
    letter + ending: 1024 << (10 * power)
    for power, letter in enumerate("kmgtp")
    for ending in ("", "b", "ib")
}
_LONGEST_SIZE = 100
_SIZE_EXAMPLE = "a size such as 50M"
# The exponent has three digits at most: Fraction writes 1e999999999 out digit by digit.
_CPUS = re.compile(r"[-+]?[0-9./]+([eE][-+]?[0-9]{1,3})?$")
_LARGEST = 2**63 - 1


class Timestamp(str):
    """An unquoted date, as Go prints it. It is accepted only where any scalar is."""


@functools.lru_cache(maxsize=4096)
def resolve(text: str) -> Any:
    """Return the value of an unquoted scalar."""
    if text in _NULLS:
        return None
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in _FIRST_OF_NUMBER:
        return text

    timestamp = _resolve_timestamp(text)
    if timestamp is not None:
        return timestamp

    digits = text.replace("_", "")
    number = _resolve_integer(digits)
    if number is not None:
        return number
    value = float(digits) if _FLOAT.match(digits) else math.inf
    return text if math.isinf(value) else value


def _resolve_integer(text: str) -> int | None:
    """Return the whole number in a text, if it has one that fits into 64 bits."""
    if len(text) > _LONGEST_INTEGER:
        return None
    match = _INTEGER.match(text)
    if match is None:
        return None

    sign, hexadecimal, binary, octal, plain = match.groups()
    if hexadecimal:
        number = int(hexadecimal, 16)
    elif binary:
        number = int(binary, 2)
    elif octal:
        number = int(octal, 8)
    else:
        number = int(plain, 10)

    if sign == "-":
        return -number if number <= _MAXIMUM_UNSIGNED // 2 else None
    return number if number < _MAXIMUM_UNSIGNED else None


def _resolve_timestamp(text: str) -> Timestamp | None:
    if len(text) < 8 or text[4] != "-":
        return None
    match = _TIMESTAMP.match(text)
    if match is None:
        return None

    *numbers, fraction, zone = match.groups()
    # Go's layouts have a zone after a time that follows a T, and none after one that
    # follows a blank.
    has_time = numbers[3] is not None
    needs_zone = " " not in text
    has_zone = zone is not None
    if has_time and has_zone != needs_zone:
        return None

    year, month, day, hour, minute, second = (int(number or 0) for number in numbers)
    try:
        moment = datetime.datetime(year, month, day, hour, minute, second)
    except ValueError:
        return None

    time = moment.isoformat(" ")
    if decimals := (fraction or "").rstrip("0"):
        time += f".{decimals}"
    offset = "+0000"
    if zone not in (None, "Z", "-00:00"):
        offset = zone.replace(":", "")
    name = "UTC" if offset == "+0000" else offset
    return Timestamp(f"{time} {offset} {name}")


def format_scalar(value: Any) -> str:
    """Return a scalar as Go's `%v` prints it; None becomes the empty string.

    A float has the fewest digits that identify it, and an exponent from 1e6 on and below 1e-4.
    """
    if value is None:
        return ""
    if isinstance(value, bool):
        return "true" if value else "false"
    if not isinstance(value, float):
        return str(value)
    if math.isnan(value):
        return "NaN"
    if math.isinf(value):
        return "+Inf" if value > 0 else "-Inf"

    number = decimal.Decimal(repr(value)).normalize()
    mantissa, exponent = f"{number:e}".lower().split("e")
    if -4 <= int(exponent) < 6 or value == 0:
        return f"{number:f}"
    sign = exponent[0]
    digits = exponent[1:]
    return f"{mantissa}e{sign}{digits:0>2}"


def read_duration(text: str) -> int:
    """Return the nanoseconds of `1m30s`, `1.5h` or `0`."""
    unsigned = text[1:] if text.startswith(("-", "+")) else text
    if unsigned == "0":
        return 0

    total = 0
    position = 0
    while match := _DURATION_PART.match(unsigned, position):
        whole, decimals, symbol = match.groups()
        if not (whole or decimals):
            break
        unit = _UNITS[symbol]
        if whole:
            total += int(whole) * unit
        if decimals:
            # Go truncates the decimals in floating point, and so must this.
            scale = unit / 10 ** len(decimals)
            total += int(int(decimals) * scale)
        position = match.end()

    if not unsigned or position < len(unsigned) or total > _LARGEST:
        raise errors.expected("a duration such as 1m30s", text)
    return -total if text.startswith("-") else total


def read_size(text: str) -> int:
    """Return the bytes of `50M`, `1.5g`, `20 mb` or `4096`; a kilobyte has 1024."""
    match = _SIZE.match(text) if len(text) <= _LONGEST_SIZE else None
    if match is None:
        raise errors.expected(_SIZE_EXAMPLE, text)

    digits, unit = match.groups()
    factor = _SIZE_UNITS.get(unit.lower())
    number = None
    # Go's ParseFloat refuses blanks and underscores; float() accepts them.
    if digits == digits.strip() and "_" not in digits:
        with contextlib.suppress(ValueError):
            number = float(digits)

    if factor is None or number is None or number < 0:
        raise errors.expected(_SIZE_EXAMPLE, text)
    if number * factor > _LARGEST:
        raise errors.expected("a size that fits into 63 bits", text)
    return int(number * factor)


def read_cpus(text: str) -> int:
    """Return the billionths of a processor for a decimal number or a fraction."""
    nano = None
    if _CPUS.match(text):
        with contextlib.suppress(ValueError, ZeroDivisionError):
            nano = fractions.Fraction(text) * 10**9

    if nano is None:
        raise errors.expected("a number of CPUs such as '0.5'", text)
    if nano.denominator != 1:
        raise errors.expected("a number of CPUs with at most nine decimals", text)
    if abs(nano.numerator) > _LARGEST:
        raise errors.expected("a number of CPUs that fits into 63 bits", text)
    return nano.numerator
