"""Recognizes the environment variables that put an application into debug or development mode."""

import re
from collections.abc import Mapping

_SWITCHED_OFF = {"1": "0", "true": "false", "on": "off", "yes": "no"}
_DEBUG_VARIABLE = re.compile(r"(\w+_)?DEBUG")
_MODE_VARIABLE = re.compile(r"\w*(ENV|ENVIRONMENT|PROFILES_ACTIVE|SETTINGS_MODULE)")
DEVELOPMENT = re.compile(
    r"(?i)(?<![a-z])(development|develop|dev|local|debug)(?![a-z])"
)


def choose_replacements(variables: Mapping[str, str | None]) -> dict[str, str]:
    """Return a production value for each debug setting, such as `false` for `DEBUG=true`."""
    replacements = {}
    for name, value in variables.items():
        if not value:
            continue
        match_case = str.title if value[0].isupper() else str.lower
        # A path, as in VIRTUAL_ENV=/usr/local, does not select a mode.
        is_mode = _MODE_VARIABLE.fullmatch(name) and "/" not in value
        if _DEBUG_VARIABLE.fullmatch(name) and value.lower() in _SWITCHED_OFF:
            replacements[name] = match_case(_SWITCHED_OFF[value.lower()])
        elif is_mode and DEVELOPMENT.search(value):
            replacements[name] = DEVELOPMENT.sub(match_case("production"), value)
    return replacements
