"""A quote from a task's log shows the error, but no secret."""

import base64

import pytest

from azure_swarm.engine_api import log_quotes, names


def make_task(**container):
    return {"Spec": {"ContainerSpec": container}}


def quote(lines):
    return log_quotes.quote("\n".join(lines), make_task(), log_quotes.Secrets(), 100)


def add_file(secrets, name, content):
    """Record a secret or config, and return its name on the swarm."""
    inputs = {"name": name, "data": base64.b64encode(content.encode()).decode()}
    secrets.add_file(inputs)
    return names.name_content(inputs)


@pytest.mark.parametrize(
    ("secret", "log", "shown"),
    [
        ("KEY=hush-hush", "bad key hush-hush", "bad key [secret]"),
        ("URL=db://app:hush-hush@db", "denied: hush-hush", "denied: [secret]"),
        ("URL=db://app:hush%2Fhush@db", "denied: hush/hush", "denied: [secret]"),
        ("username=app,password=hush-hush", "hush-hush is wrong", "[secret] is wrong"),
        ("DB=Host=db;Password=hush-hush;Pooling=no", "hush-hush!", "[secret]!"),
        ("hush/hush\n", "db://app:hush%2Fhush@db", "db://app:[secret]@db"),
        ('hush"hush', '{"key": "hush\\"hush"}', '{"key": "[secret]"}'),
        ("A=1\r\nSMTP='hush-hush'\r\n", "got hush-hush", "got [secret]"),
        ('{"id": 7, "client_secret": "hush hush"}', "got hush hush", "got [secret]"),
        (
            "URL=db://app:k7@hush-tail@db",
            'no host "hush-tail@db"',
            'no host "[secret]@db"',
        ),
        ("URL=db://app:hush-head/x1@db", "bad port 'hush-head'", "bad port '[secret]'"),
        ("mysql -h db -phushhush < a.sql", "+ mysql -phushhush", "+ mysql -p[secret]"),
        ("requirepass hush-hush # prod", ">>> hush-hush", ">>> [secret]"),
        ("DB_NAME=notes", "no notes_note in notes", "no notes_note in [secret]"),
        ("DEBUG=1", "exit code 1", "exit code 1"),
    ],
)
def test_a_secret_is_hidden_as_programs_log_it(secret, log, shown):
    assert log_quotes.hide(log, [secret]) == shown


def test_only_the_values_that_are_known_to_be_plain_are_shown():
    task = make_task(
        Env=["REGION=northern", "DSN=hush-one"],
        Args=["serve", "--token=hush-two"],
        Healthcheck={"Test": ["CMD", "check", "hush-three"]},
    )
    secrets = log_quotes.Secrets(plain={"REGION=northern", "serve", "check"})

    hidden = secrets.hide("serve northern hush-one hush-two check hush-three", task)

    assert hidden == "serve northern [secret] [secret] check [secret]"


@pytest.mark.parametrize("name", ["notes_key", "notes_" + "k" * 58])
def test_the_secret_files_of_the_task_are_hidden(name):
    secrets = log_quotes.Secrets()
    mounted = add_file(secrets, name, "hush-hush\n")
    add_file(secrets, "shop_environment", "production")
    task = make_task(Secrets=[{"SecretName": mounted}])

    assert secrets.hide("hush-hush in production", task) == "[secret] in production"


def test_a_mounted_script_is_quoted_without_its_password():
    secrets = log_quotes.Secrets()
    script = "connect(host, password='hush-hush')"
    task = make_task(Configs=[{"ConfigName": add_file(secrets, "notes_a", script)}])

    assert secrets.hide(script, task) == "connect(host, password='[secret]')"


def test_a_secret_at_the_end_of_a_long_line_is_not_cut_in_half():
    padding = "." * (log_quotes.LONGEST_LINE - len("[secret]"))
    task = make_task(Env=["KEY=hush-hush-hush"])

    lines = log_quotes.quote(f"{padding}hush-hush-hush!", task, log_quotes.Secrets(), 1)

    assert lines == [f"{padding}[secret]"]


@pytest.mark.parametrize(
    ("error", "call"),
    [
        ("app.rb:3:in `fetch': key not found (KeyError)", "\tfrom a.rb:9:in `load'"),
        ("key not found: 'URL'", "/gems/rails/boot.rb:9:in 'Kernel#load'"),
        ("TypeError: x is undefined", "    at load (node:internal/loader:9:1)"),
        ("PHP Fatal error: Uncaught Error", "#3 /app/boot.php(9): load()"),
    ],
)
def test_a_stack_trace_is_shortened_below_its_error(error, call):
    lines = quote([error, *[call] * 80, "Exiting"])

    kept = call.expandtabs()
    assert lines == [error, kept, kept, "    ... 78 more calls", "Exiting"]


def test_a_python_traceback_stays_whole_because_it_ends_with_its_error():
    call = ['  File "app.py", line 1, in <module>', "    from jobs import queue"]
    lines = ["Traceback (most recent call last):", *call * 30, "KeyError: 'URL'"]

    assert quote(lines) == lines


@pytest.mark.parametrize(
    ("error", "rest"),
    [
        ("panic: runtime error: index out of range [1]", "\t/app/main.go:9 +0x1d"),
        ("thread 'main' panicked at src/main.rs:2:5:", "  12: core::ops::call_once"),
        ("Error: connect ECONNREFUSED 10.0.1.3:5432", "  errno: -111,"),
        ("Error [ERR_MODULE_NOT_FOUND]: Cannot find package", "  code: 'ERR',"),
        (
            "app.rb:3:in `fetch': key not found (KeyError)",
            "I, [2027] INFO -- : Exiting",
        ),
        ("Caused by: java.net.ConnectException: refused", "INFO Stopping service"),
        (
            "** (RuntimeError) DATABASE_URL is missing",
            "    (elixir 1.17) lib/a.ex:9: A.b/1",
        ),
        (
            "django.core.exceptions.ImproperlyConfigured: DATABASE_URL is not set",
            "gunicorn.errors.HaltServer: <HaltServer 'Worker failed to boot.' 3>",
        ),
        ("KeyError: 'URL'", "[INFO] Worker exiting (pid: 7)"),
    ],
)
def test_an_error_above_the_quoted_lines_is_quoted_too(error, rest):
    log = "\n".join(["Starting", error, "its message", *[rest] * 40])

    lines = log_quotes.quote(log, make_task(), log_quotes.Secrets(), 2)

    assert lines == [error, "its message", "...", *[rest.expandtabs()] * 2]


def test_an_earlier_error_is_not_quoted_above_the_last():
    log = "ValueError: handled\none\ntwo\nKeyError: 'URL'"

    lines = log_quotes.quote(log, make_task(), log_quotes.Secrets(), 2)

    assert lines == ["two", "KeyError: 'URL'"]
