"""Files as editors, Windows and spreadsheets save them, and as people paste them.

Each form gives the same result, or a message that names the line and the character.
"""

import pytest

from azure_swarm import compose

_YAML = "services:\n  a:\n    image: x\n    environment:\n      A: café\n      B: 2\n"
_ENV = "# Values\nA=café\nB=2\n"
_VALUES = {"A": "café", "B": "2"}
_SAVED = {
    "UTF-8 with a mark": lambda text: text.encode("utf-8-sig"),
    "UTF-16": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "UTF-16, big-endian": lambda text: f"\ufeff{text}".encode("utf-16-be"),
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "CR": lambda text: text.replace("\n", "\r").encode(),
    "no last line end": lambda text: text.rstrip().encode(),
}
_SPACE = "U+00A0 (no-break space)"
_NO_WIDTH = "U+200B (zero width space)"
_QUOTE = "U+201C (left double quotation mark)"
_STAYS = "which is kept as part of the value. If it was pasted by mistake, type the value again."
_LITERAL = "since docker stack deploy takes each line literally."
_NAME = "the line must be NAME=value; got"
_NOT_UTF_8 = "the file must be UTF-8 text; save it in that encoding."
_STACK = compose.Dialect.STACK
_SPEC = compose.Dialect.SPEC


def _read(folder, data, dialect=None):
    """Return the variables of the service, or else the messages."""
    (folder / "c.yaml").write_bytes(data)
    try:
        project = compose.load(
            [folder / "c.yaml"], "st", environment={}, dialect=dialect
        )
    except compose.ComposeError as error:
        return str(error).removeprefix(f"{folder}/")
    messages = "\n".join(map(str, project.notices)).replace(f"{folder}/", "")
    return messages or project.services["a"]["environment"]


def _read_env_file(folder, data, dialect):
    (folder / "a.env").write_bytes(data)
    return _read(folder, b"services: {a: {image: x, env_file: a.env}}", dialect)


@pytest.mark.parametrize("form", _SAVED)
def test_a_compose_file_means_the_same_however_it_is_saved(tmp_path, form):
    assert _read(tmp_path, _SAVED[form](_YAML)) == _VALUES


@pytest.mark.parametrize("dialect", compose.Dialect)
@pytest.mark.parametrize("form", _SAVED)
def test_an_env_file_means_the_same_however_it_is_saved(tmp_path, form, dialect):
    assert _read_env_file(tmp_path, _SAVED[form](_ENV), dialect) == _VALUES


def test_another_encoding_is_refused_with_the_line(tmp_path):
    of_yaml = _read(tmp_path, _YAML.encode("cp1252"))
    of_env = _read_env_file(tmp_path, _ENV.encode("cp1252"), _SPEC)

    assert of_yaml == f"c.yaml:5: {_NOT_UTF_8}"
    assert of_env == f"a.env:2: {_NOT_UTF_8}"


def test_a_damaged_file_in_utf_16_is_refused_with_the_line(tmp_path):
    data = _ENV.encode("utf-16") + b"C=10\n"

    assert _read_env_file(tmp_path, data, _SPEC) == f"a.env:4: {_NOT_UTF_8}"


@pytest.mark.parametrize("data", [b"A\0", b"\0A=12\n", b"A\0=12\n"])
def test_a_null_byte_is_not_taken_for_utf_16(tmp_path, data):
    message = _read_env_file(tmp_path, data, _SPEC)

    assert message == f"a.env:1: {_NAME} U+0000 (control character) in the name."


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (
            "    image",
            "\timage",
            "3: not YAML: the line is indented with a tab; use spaces.",
        ),
        (
            "      B",
            "  \tB",
            "6: not YAML: the line is indented with a tab; use spaces.",
        ),
        (
            "services",
            "```yaml\nservices",
            "1: not YAML: the line is a code fence of Markdown; remove it.",
        ),
        (
            "2\n",
            "2\n```\n",
            "7: not YAML: the line is a code fence of Markdown; remove it.",
        ),
        (
            "image: x",
            "image:\xa0x",
            "4: not YAML: mapping values are not allowed in this context; "
            f"line 3 has {_SPACE}.",
        ),
        ("café", "@a", "5: not YAML: a value that starts with '@' must be in quotes."),
        ("café", "\x1b[0m", "5: not YAML: the line has U+001B (control character)."),
        (
            "image",
            "image\u200b",
            "3: services.a.'image\\u200b' is not a key of a service, "
            f"since it has {_NO_WIDTH}; type the line again.",
        ),
        (
            "      B",
            "\xa0\xa0 B",
            "6: '\\xa0\\xa0 B' is not a key of a compose file, "
            f"since it has {_SPACE}; type the line again.",
        ),
        (
            "A:",
            "A\u200b:",
            f"5: services.a.environment.'A\\u200b' has {_NO_WIDTH}, {_STAYS}",
        ),
        ("café", "café\xa0", f"5: services.a.environment.A has {_SPACE}, {_STAYS}"),
        (
            "café",
            "\u201ca\u201d",
            f"5: services.a.environment.A has {_QUOTE}, {_STAYS}",
        ),
        (
            "café",
            "run \u2013help",
            f"5: services.a.environment.A has U+2013 (en dash), {_STAYS}",
        ),
    ],
)
def test_a_message_names_the_character_in_a_compose_file(tmp_path, old, new, message):
    assert _read(tmp_path, _YAML.replace(old, new).encode()) == f"c.yaml:{message}"


@pytest.mark.parametrize(
    ("written", "value"),
    [
        (
            "Bob\u2019s \u201cbar\u201d \u2013 open",
            "Bob\u2019s \u201cbar\u201d \u2013 open",
        ),
        ('"1\\u00a0km" # \u201cnear\u201d', "1\xa0km"),
    ],
)
def test_prose_escapes_and_comments_are_no_warning(tmp_path, written, value):
    found = _read(tmp_path, _YAML.replace("café", written).encode())

    assert found == {"A": value, "B": "2"}


@pytest.mark.parametrize("dialect", compose.Dialect)
@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("B=\u201c2\u201d", f"B has {_QUOTE}, {_STAYS}"),
        ("B=2\u200b", f"B has {_NO_WIDTH}, {_STAYS}"),
        ("\u200bB=2", f"{_NAME} {_NO_WIDTH} in the name."),
        ("B;2", f"{_NAME} ';' in the name."),
        ("B\t2", f"{_NAME} a tab in the name."),
        ('"B=2"', f"{_NAME} '\"' in the name."),
        ("```", f"{_NAME} '`' in the name."),
    ],
)
def test_a_message_names_the_character_in_an_env_file(tmp_path, line, message, dialect):
    data = _ENV.replace("B=2", line).encode()

    assert _read_env_file(tmp_path, data, dialect) == f"a.env:3: {message}"


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ('B="2"', f"B keeps its quotes, {_LITERAL}"),
        ("B=2  ", f"B keeps the whitespace around it, {_LITERAL}"),
        ("B=2 # two", f"B keeps the comment after it, {_LITERAL}"),
        ("export B=2", f"{_NAME} a space in the name."),
        ("B = 2", f"{_NAME} a space in the name."),
    ],
)
def test_what_only_docker_compose_removes_is_named(tmp_path, line, message):
    data = _ENV.replace("B=2", line).encode()

    assert _read_env_file(tmp_path, data, _SPEC) == _VALUES
    assert _read_env_file(tmp_path, data, _STACK) == f"a.env:3: {message}"
