"""Files with variables: `.env`, and the `env_file` of services.

The Compose Specification's files have quotes, escapes, comments and variables, exactly
as compose-go reads them:

    PLAIN=value # comment
    DOUBLE="a\\n${PLAIN}"
    SINGLE='literal ${TEXT}'
    export ALSO=this

`docker stack deploy` takes each line literally. In both, a line with a name alone takes
the caller's value, or is left out.

Values may be passwords, so each is a `SecretText`, and no message shows a part of one.
"""

import collections
import pathlib
import re
from collections.abc import Iterator, Mapping, MutableMapping
from typing import Any

from azure_swarm.compose import (
    characters,
    documents,
    env_sources,
    errors,
    interpolation,
    model,
    secret_texts,
)

ABSENT = "AZURE_SWARM_ABSENT_ENV_FILES"
"""The variable with the paths of env files that a test does without, one a line."""

_FILE_NAME = re.compile(r"\.env(\.\w+)*|.+\.env")
_BLANK = r"\t\v\f\r \x85\xa0"
_BETWEEN = re.compile(r"(?:\s|#[^\n]*)*")
_NAME = re.compile(
    rf"(?:export(?=\s)[{_BLANK}]*)?([\w.\-\[\]{_BLANK}]*)([=:\n]|\Z)[{_BLANK}]*"
)
_LITERAL_ENTRY = re.compile(r"^[^\S\n]*([^\s#=][^\s=]*)=.*", re.MULTILINE)
_NOT_IN_NAME = re.compile(r"[^\w.\-\[\]]")
_VALUE = re.compile(
    r"""(["'])(?P<quoted>(?:\\.|(?!\1)[^\\])*)\1"""
    r"""|(?P<plain>(?!["'])(?:(?! #)[^\n])*)[^\n]*""",
    re.DOTALL,
)
_ESCAPE = re.compile(r'\\(?:([abfnrtv$"\\])|0([0-3][0-7]{2})|0([0-9]{0,3}))')
_ESCAPES = {
    "a": "\a",
    "b": "\b",
    "f": "\f",
    "n": "\n",
    "r": "\r",
    "t": "\t",
    "v": "\v",
    '"': '"',
    "\\": "\\",
    "$": "$$",
}
# What `docker stack deploy` keeps in a value, and Docker Compose does not.
_KEPT = {
    "its quotes": re.compile(r"""^(["']).*\1$"""),
    "its doubled dollar signs": re.compile(r"\$\$"),
    "the comment after it": re.compile(" # "),
    "the whitespace around it": re.compile(r"^\s|\s$"),
}


def resolve(
    service_name: str,
    service: dict[str, Any],
    options: model.Options,
    dialect: model.Dialect,
) -> tuple[list[env_sources.Use], list[model.Notice]]:
    """Replace a service's `env_file` by the files' variables; return uses and warnings.

    The service's own variables override them. A variable without a value takes the one
    in `options`.
    """
    environment = options.environment
    own = {
        name: environment.get(name) if value is None else value
        for name, value in service.get("environment", {}).items()
    }
    with_value = {name: value for name, value in own.items() if value is not None}
    known = interpolation.chain(environment, with_value)

    variables: dict[str, str] = {}
    uses: list[env_sources.Use] = []
    notices = []
    for index, entry in enumerate(service.pop("env_file", [])):
        file = pathlib.Path(entry["path"])
        is_raw = entry.get("format") == "raw"
        use = env_sources.Use(
            file,
            options.stored.exists(file),
            service_name,
            is_literal=is_raw or dialect is model.Dialect.STACK,
            overridden=set(own),
        )
        if not use.exists:
            if entry.get("required", True) and not is_excused(file, environment):
                text = f"must name a file that exists; {file.name} does not."
                raise errors.Refusal(text, ("env_file", index), ("env_file", str(file)))
        elif use.is_literal:
            content = options.stored.read(file)
            warnings = read_literal(file, use.values, environment, content)
            # Whoever asks for the raw format means every character.
            notices += [] if is_raw else warnings
        else:
            layers = collections.ChainMap(use.values, variables)
            notices += read_dotenv(file, layers, known, options.stored.read(file))

        variables |= use.values
        for earlier in uses:
            earlier.overridden.update(use.values)
        uses.append(use)

    if merged := variables | own:
        service["environment"] = merged
    return uses, [notice for notice in notices if notice.key not in own]


def is_excused(file: pathlib.Path, environment: Mapping[str, str]) -> bool:
    """True if the caller reads the compose files without this required env file."""
    return str(file) in environment.get(ABSENT, "").split("\n")


def list_mounted(project: model.Project) -> Iterator[env_sources.Use]:
    """List the other env files that services mount, which the loader does not read."""
    known = {use.file for use in project.env_uses}
    for service in project.services.values():
        for volume in service.get("volumes", ()):
            if isinstance(volume.get("source"), model.LocalPath):
                file = pathlib.Path(volume["source"])
                is_folder = project.tree.is_folder(file)
                if _FILE_NAME.fullmatch(file.name) and not (is_folder or file in known):
                    yield env_sources.Use(file, project.options.stored.exists(file))


def override(project: model.Project, variables: Mapping[str, str]) -> None:
    """Give the entries of each service's `env_file` the values that `variables` has."""
    for use in project.env_uses:
        environment = project.services.get(use.service, {}).get("environment", {})
        for name in use.list_supplied():
            # A later compose file may have replaced the entry.
            is_current = environment.get(name) == use.values[name]
            if is_current and name in variables and variables[name] != use.values[name]:
                environment[name] = variables[name]


def read_literal(
    file: pathlib.Path,
    variables: MutableMapping[str, str],
    environment: Mapping[str, str],
    content: bytes,
) -> list[model.Notice]:
    """Add `NAME=value` lines to `variables` as they are; return warnings."""
    notices = []
    for number, line in enumerate(decode(file, content).split("\n"), 1):
        stripped = line.removesuffix("\r").lstrip()
        if not stripped or stripped.startswith("#"):
            continue

        name, separator, value = stripped.partition("=")
        if not name or any(character.isspace() for character in name):
            raise errors.FileError(file, f"{_explain_name(name)}.", number)
        if separator:
            variables[name] = secret_texts.SecretText(value)
        elif name in environment:
            variables[name] = environment[name]

        if _NOT_IN_NAME.search(name):
            notices.append(model.Notice(str(file), number, "", "", _explain_name(name)))
            continue
        reasons = [
            f"keeps {kept}, since docker stack deploy takes each line literally"
            for kept, pattern in _KEPT.items()
            if pattern.search(value)
        ]
        # A password's hash also has dollar signs, but they do not name known variables.
        names_entry = {*variables, *environment} & set(re.findall(r"\$(\w+)", value))
        if names_entry or re.search(r"\$\{\w.*\}", value):
            reasons.append(
                "keeps its variables unexpanded, since docker stack deploy takes each line "
                "literally. Write the full value, or remove 'version' from the compose file, "
                "which changes how every line is read"
            )
        if character := characters.find_pasted(value):
            reasons = [characters.explain_pasted(character)]
        for reason in reasons:
            notices.append(model.Notice(str(file), number, "", name, reason))
    return notices


def read_dotenv(
    file: pathlib.Path,
    variables: MutableMapping[str, str],
    environment: Mapping[str, str],
    content: bytes | None = None,
) -> list[model.Notice]:
    """Add the variables of a file to `variables`; return warnings about their values.

    Its values may use those of `environment`, of earlier files and of lines above.
    With `content`, the file is not opened.
    """
    text = decode(file, documents.read_bytes(file) if content is None else content)
    known = interpolation.chain(environment, variables)
    notices: list[model.Notice] = []
    position = 0
    while True:
        start = _BETWEEN.match(text, position).end()  # type: ignore[union-attr]
        if start == len(text):
            return notices
        line = text.count("\n", 0, start) + 1

        named = _NAME.match(text, start)
        name = named[1].rstrip() if named else ""
        if named is None or not name or " " in name:
            found, _, _ = text[start:].partition("=")
            sentence = _explain_name(found.removeprefix("export "))
            raise errors.FileError(file, f"{sentence}.", line)
        position = named.end()
        if _NOT_IN_NAME.search(name):
            notices.append(model.Notice(str(file), line, "", "", _explain_name(name)))
        if named[2] not in ("=", ":"):
            if name in known:
                variables[name] = known[name]
            continue

        match = _VALUE.match(text, position)
        if match is None:
            raise errors.FileError(file, "a quote must be closed.", line)
        position = match.end()
        try:
            value, reasons = _read_value(match, known)
        except errors.Refusal as refusal:
            text = f"{name} {refusal.text}"
            raise errors.FileError(file, text, line, (), refusal.missing) from refusal
        variables[name] = secret_texts.SecretText(value)
        for reason, unset in reasons:
            notices.append(
                model.Notice(str(file), line, "", name, reason, unset_variable=unset)
            )


def _read_value(
    match: re.Match[str], known: Mapping[str, str]
) -> tuple[str, list[tuple[str, str]]]:
    """Return the value that `_VALUE` has matched, and why it may not be what was meant.

    Each reason comes with the unset variable that it names, if any.
    """
    reasons = []
    quote = match[1]
    if quote:
        written = match["quoted"].replace(f"\\{quote}", quote)
    else:
        written = match["plain"].rstrip()
    if character := characters.find_pasted(written):
        reasons.append((characters.explain_pasted(character), ""))
    if quote == "'":
        return written, reasons
    if quote == '"':
        written = _ESCAPE.sub(_unescape, written)

    unset: list[str] = []
    value = interpolation.replace_variables(written, known, unset.append)
    for name in unset:
        # Without braces, the name is most likely the rest of a password.
        if f"${{{name}}}" in written:
            reasons.append((interpolation.describe_unset(name), name))
        else:
            reason = (
                "loses the text after a $, which is read as a variable that is not set. "
                "Write $$, or put the value in single quotes"
            )
            reasons.append((reason, ""))
    return value, reasons


def _explain_name(name: str) -> str:
    """Say what is wrong with the name in a line, which may be a stray part of a value."""
    wrong = _NOT_IN_NAME.search(name)
    found = f"{characters.describe(wrong[0])} in the name" if wrong else "no name"
    return f"the line must be NAME=value; got {found}"


def _unescape(match: re.Match[str]) -> str:
    """Return what an escape stands for."""
    character, octal, other = match.groups()
    if character:
        return _ESCAPES[character]
    if octal:
        return chr(int(octal, 8))
    # The escape begins with 0 but is not a character in octal digits. It loses the 0.
    return f"\\{other}"


def locate_dotenv_entries(text: str) -> Iterator[tuple[str, slice]]:
    """Yield the name and position of each assignment, up to the first invalid line."""
    position = 0
    while True:
        start = _BETWEEN.match(text, position).end()  # type: ignore[union-attr]
        named = _NAME.match(text, start)
        if named is None or not named[1]:
            return
        position = named.end()
        if named[2] in ("=", ":"):
            value = _VALUE.match(text, position)
            if value is None:
                return
            position = value.end()
            yield named[1].rstrip(), slice(start, position)


def locate_literal_entries(text: str) -> Iterator[tuple[str, slice]]:
    """Yield the name and position of each assignment in a file that is read literally."""
    for line in _LITERAL_ENTRY.finditer(text):
        yield line[1], slice(*line.span())


def decode(file: pathlib.Path, content: bytes) -> str:
    """Return the text of an env file. Raise a `FileError`."""
    text = characters.decode(content, file)
    # Some spreadsheets on a Mac end lines with a carriage return alone.
    return text if "\n" in text else text.replace("\r", "\n")
