"""Where variables get their values, and the warnings about those that get none."""

import pytest

from azure_swarm import compose

_LOSS = (
    "loses the text after a $, which is read as a variable that is not set. "
    "Write $$, or put the value in single quotes."
)


@pytest.fixture
def convert(tmp_path):
    """Return the variables of one service, and the warnings."""

    def convert(keys, dotenv, dialect=compose.Dialect.SPEC, **given):
        file = tmp_path / "c.yaml"
        file.write_text(f"services:\n  a:\n    image: x\n    {keys}\n")
        (tmp_path / ".env").write_text(dotenv)
        project = compose.load([file], "st", environment=given, dialect=dialect)
        warnings = compose.convert(project).warnings
        return (
            project.services["a"].get("environment"),
            [str(warning).removeprefix(f"{tmp_path}/") for warning in warnings],
        )

    return convert


@pytest.mark.parametrize("dialect", compose.Dialect)
def test_dotenv_gives_the_values_that_the_caller_does_not(convert, dialect):
    keys = "environment: [A=$A, 'URL=${URL}', HOST, BARE]"
    dotenv = "A=1\nHOST=dev\nURL=http://${HOST}\nBARE=2\n"

    assert convert(keys, dotenv, dialect, HOST="prod") == (
        {"A": "1", "URL": "http://prod", "HOST": "prod", "BARE": "2"},
        [],
    )


@pytest.mark.parametrize("dialect", compose.Dialect)
def test_dotenv_does_not_fill_a_variable_that_is_written_as_empty(convert, dialect):
    keys = "env_file: .env\n    environment: {DEBUG: ''}"

    assert convert(keys, "DEBUG=1\n", dialect) == ({"DEBUG": ""}, [])


@pytest.mark.parametrize("dialect", compose.Dialect)
def test_every_unset_variable_without_a_default_is_named(convert, dialect):
    keys = "environment: {A: '${ONE}.$TWO', B: '${THREE:-3}', C: $EMPTY, D: , E: }"

    _, warnings = convert(keys, "EMPTY=\n", dialect)

    assert warnings == [
        "c.yaml:4: services.a.environment passes on variables that are not set: D, E.",
        "c.yaml:4: services.a.environment.A uses the variable ONE, which is not set. "
        "Other variables that are not set: TWO.",
    ]


@pytest.mark.parametrize(
    ("keys", "dialect"),
    [
        ("environment: [PASS=$PASS]", compose.Dialect.SPEC),
        ("environment: [PASS=$PASS]", compose.Dialect.STACK),
        ("env_file: .env", compose.Dialect.SPEC),
    ],
)
def test_a_value_that_is_cut_at_a_dollar_sign_is_named(convert, keys, dialect):
    found = convert(keys, "# Login\nPASS=top$ecret9\n", dialect)

    assert found == ({"PASS": "top"}, [f".env:2: PASS {_LOSS}"])


@pytest.mark.parametrize("written", ["top$$ecret9", "'top$ecret9'"])
def test_the_advice_keeps_the_dollar_sign(convert, written):
    found = convert("env_file: .env", f"PASS={written}\n")

    assert found == ({"PASS": "top$ecret9"}, [])


def test_a_variable_in_braces_is_no_part_of_a_password(convert):
    _, warnings = convert("env_file: .env", "URL=http://${HOST}/\n")

    assert warnings == [".env:1: URL uses the variable HOST, which is not set."]


@pytest.mark.parametrize(
    ("keys", "dialect", "given", "value"),
    [
        ("env_file: .env", compose.Dialect.STACK, {}, "top$ecret9"),
        ("environment: [PASS]", compose.Dialect.SPEC, {"PASS": "x"}, "x"),
        ("env_file: .env\n    environment: [PASS=x]", compose.Dialect.SPEC, {}, "x"),
    ],
)
def test_a_cut_value_that_nobody_gets_is_no_warning(
    convert, keys, dialect, given, value
):
    found = convert(keys, "PASS=top$ecret9\n", dialect, **given)

    assert found == ({"PASS": value}, [])


def test_a_broken_dotenv_does_not_stop_a_file_for_docker_stack_deploy(convert):
    found = convert("env_file: .env", "PASS='abc\n", compose.Dialect.STACK)

    assert found == (
        {"PASS": "'abc"},
        [".env:1: a quote must be closed; the rest of the file sets no variables."],
    )


def test_the_dotenv_of_an_included_file_has_warnings_too(tmp_path):
    (tmp_path / "db").mkdir()
    (tmp_path / "db/.env").write_text("PASS=top$ecret9\n")
    (tmp_path / "db/c.yaml").write_text("services: {a: {image: x, user: $PASS}}")
    (tmp_path / "c.yaml").write_text("include: [db/c.yaml]")

    project = compose.load([tmp_path / "c.yaml"], "st", environment={})

    assert list(map(str, project.notices)) == [f"{tmp_path}/db/.env:1: PASS {_LOSS}"]


@pytest.mark.parametrize("dialect", compose.Dialect)
@pytest.mark.parametrize("line", ["MY PASS=s3cret", "PASS s3cret", "PASS=s3cret${"])
def test_no_message_shows_a_value(convert, dialect, line):
    try:
        _, messages = convert("env_file: .env", line, dialect)
    except compose.FileError as error:
        messages = [str(error)]

    [message] = messages
    assert ".env:1: " in message
    assert "s3cret" not in message
