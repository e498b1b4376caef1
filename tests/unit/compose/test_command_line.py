"""The output and exit status of `python -m azure_swarm.compose`."""

import json
import os
import pathlib
import subprocess
import sys

import pytest

from tests import variations

pytestmark = pytest.mark.slow

_ROOT = pathlib.Path(__file__).parents[3]


@pytest.fixture
def files(tmp_path):
    (tmp_path / "data.txt").write_text("data")
    (tmp_path / "a.yaml").write_text(
        "services: {web: {image: 'nginx:${TAG-1}', ports: ['80:80', '81:81'], "
        "secrets: [s], restart: always}}\n"
        "secrets: {s: {file: data.txt}}\n"
    )
    (tmp_path / "same.yaml").write_text(
        "secrets: {s: {file: data.txt}}\n"
        "services: {web: {deploy: {replicas: 1, restart_policy: {condition: any}}, "
        "secrets: [{source: s}],\n"
        "  ports: [{target: 81, published: 81}, '80:80/tcp'], image: "
        "'docker.io/library/nginx:1'}}\n"
    )
    (tmp_path / "b.yaml").write_text(
        "services: {web: {image: 'nginx:2', ipc: host}, new: {image: nginx}}\n"
    )
    (tmp_path / "bad.yaml").write_text("services:\n  web: {image: Nginx}\n")
    return tmp_path


def _run(directory, *arguments, **variables):
    environment = {"PYTHONPATH": str(_ROOT), "PATH": os.defpath, **variables}
    return subprocess.run(
        [sys.executable, "-m", "azure_swarm.compose", *arguments],
        cwd=directory,
        env=environment,
        capture_output=True,
        text=True,
    )


def test_convert_prints_specs_without_the_data_of_secrets(files):
    done = _run(files, "convert", "a.yaml", "--stack", "shop", TAG="7")

    printed = json.loads(done.stdout)
    assert list(printed) == ["services", "networks", "configs", "secrets", "volumes"]
    assert (
        printed["services"]["web"]["TaskTemplate"]["ContainerSpec"]["Image"]
        == "nginx:7"
    )
    assert printed["services"]["web"]["TaskTemplate"]["Networks"] == [
        {"Target": "net:shop_default", "Aliases": ["web"]}
    ]
    assert printed["secrets"]["s"] == {
        "Name": "shop_s",
        "Labels": {"com.docker.stack.namespace": "shop"},
    }
    assert done.returncode == 0


@pytest.mark.parametrize("command", [("convert", "--stack", "shop"), ("check",)])
@pytest.mark.parametrize(
    ("text", "reading"),
    variations.sample(
        [
            ("version: '3.8'\n", ""),
            ("", ""),
            (
                "version: '3.8'\ninclude: []\n",
                "c.yaml: read as docker compose reads it, "
                "since docker stack deploy does not support include.\n",
            ),
        ],
        every=2,
    ),
)
def test_a_command_names_the_dialect_only_if_the_version_suggests_another(
    files, command, text, reading
):
    (files / "c.yaml").write_text(text + "services: {a: {image: nginx}}\n")

    assert _run(files, *command, "c.yaml").stderr == reading
    assert _run(files, *command, "c.yaml", "--dialect", "spec").stderr == ""


def test_convert_ends_quietly_if_nobody_reads_on(files):
    (files / "c.yaml").write_text(
        f"services: {{a: {{image: nginx, labels: {{a: {'x' * 100_000}}}}}}}\n"
    )
    command = (
        f"{sys.executable} -m azure_swarm.compose convert --stack shop --dialect spec "
        "c.yaml | head -c 1"
    )

    done = subprocess.run(
        command,
        shell=True,
        cwd=files,
        env={"PYTHONPATH": str(_ROOT), "PATH": os.defpath},
        capture_output=True,
    )

    assert (done.stdout, done.stderr) == (b"{", b"")


def test_variables_of_the_shell_override_those_of_a_file(files):
    (files / "x.env").write_text("TAG='8'\nOTHER=1\n")

    of_file = _run(files, "convert", "a.yaml", "--stack", "shop", "--env-file", "x.env")
    of_caller = _run(
        files, "convert", "a.yaml", "--stack", "shop", "--env-file", "x.env", TAG="9"
    )

    assert '"nginx:8"' in of_file.stdout
    assert '"nginx:9"' in of_caller.stdout


def test_as_deployed_ignores_variables_of_the_shell(files):
    of_shell = _run(files, "convert", "a.yaml", "--stack", "shop", TAG="9")
    deployed = _run(
        files, "convert", "a.yaml", "--stack", "shop", "--as-deployed", TAG="9"
    )

    assert '"nginx:9"' in of_shell.stdout
    assert '"nginx:1"' in deployed.stdout


def test_as_deployed_has_the_variables_of_dotenv_and_of_the_settings(files):
    (files / ".env").write_text("TAG=8\n")
    (files / "Pulumi.prod.yaml").write_text("config: {azure-swarm:variables: {TAG: 7}}")
    command = ("convert", "a.yaml", "--stack", "shop", "--as-deployed")

    of_dotenv = _run(files, *command, TAG="9")
    of_settings = _run(files, *command, "--variables", "Pulumi.prod.yaml", TAG="9")

    assert '"nginx:8"' in of_dotenv.stdout
    assert '"nginx:7"' in of_settings.stdout


def test_check_needs_no_key_for_the_encrypted_settings(files):
    (files / "c.yaml").write_text(
        "services: {a: {image: 'x:${TAG:-1}', environment: ['A=${A:?}'], secrets: [s]}}\n"
        "secrets: {s: {file: absent.txt}}"
    )
    settings = "config: {x:secrets: {s: {secure: v1}}, x:variables: {%s: {secure: v1}}}"
    (files / "good").write_text(settings % "A")
    (files / "bad").write_text(settings % "A: a, TAG")

    good = _run(files, "check", "c.yaml", "--variables", "good")
    bad = _run(files, "check", "c.yaml", "--variables", "bad")

    assert (good.returncode, good.stdout) == (0, "")
    assert bad.stdout == (
        "c.yaml:1: services.a.image must not use the variable TAG, "
        "which is a secret or an output, since a preview must know and show this value. "
        "Give the variable a plain value.\n"
    )


@pytest.mark.parametrize(
    ("option", "text", "message"),
    [
        ("--env-file", "A='1", "x:1: a quote must be closed."),
        ("--env-file", "A=${B}", "x:1: A uses the variable B, which is not set."),
        (
            "--variables",
            "A: 1",
            "x: --variables must name a stack's settings, with the section config.",
        ),
        (
            "--variables",
            "config:\n  variables: {A: {B: c}}",
            "x:2: config.variables.A must be a string or a number; got a mapping.",
        ),
    ],
)
def test_check_names_mistakes_in_a_file_with_variables(files, option, text, message):
    (files / "x").write_text(text)

    done = _run(files, "check", "a.yaml", option, "x")

    assert (done.stdout, done.stderr) == (f"{message}\n", "")


def test_check_escapes_what_the_terminal_cannot_show(files):
    (files / "c.yaml").write_text("services: {a: {image: é}}")

    done = _run(files, "check", "c.yaml", PYTHONIOENCODING="ascii")

    assert done.stdout.endswith("got '\\xe9'.\n")


@pytest.mark.parametrize("other", [("--env-file", "x.env"), ("--profile", "debug")])
def test_as_deployed_conflicts_with_options_that_the_program_lacks(files, other):
    done = _run(files, "check", "a.yaml", "--as-deployed", *other)

    assert done.returncode == 2
    assert (
        f"--as-deployed: conflicts with {other[0]}, which a deployment does not support."
        in done.stderr
    )


def test_convert_refuses_with_status_1(files):
    done = _run(files, "convert", "bad.yaml", "--stack", "shop")

    assert done.stderr == (
        "bad.yaml:2: services.web.image must be an image reference such as "
        "nginx:1.27; got 'Nginx'.\n"
    )
    assert (done.returncode, done.stdout) == (1, "")


def test_check_prints_keys_without_effect(files):
    done = _run(files, "check", "b.yaml")

    assert (
        done.stdout
        == "b.yaml:1: services.web.ipc has no effect: a swarm service has no such setting.\n"
    )
    assert done.returncode == 0


def test_check_refuses_with_status_1(files):
    assert _run(files, "check", "bad.yaml").returncode == 1
    assert _run(files, "check", "b.yaml", "--strict").returncode == 1


def test_check_prints_warnings_first_and_marks_harmless_notes(files):
    (files / "c.yaml").write_text(
        "services: {web: {image: a, expose: [80], ipc: host}}"
    )

    lines = _run(files, "check", "c.yaml").stdout.splitlines()
    strict = _run(files, "check", "c.yaml", "--strict")

    assert [line.partition(" has")[0] for line in lines] == [
        "c.yaml:1: services.web.ipc",
        "note: c.yaml:1: services.web.expose",
    ]
    assert (strict.returncode, len(strict.stdout.splitlines())) == (1, 2)


def test_check_prints_json(files):
    good = json.loads(_run(files, "check", "b.yaml", "--json").stdout)
    bad = json.loads(_run(files, "check", "bad.yaml", "--json").stdout)

    notice = {"file": "b.yaml", "line": 1, "service": "web", "key": "ipc"}
    assert good == {
        "refused": [],
        "warnings": [
            {**notice, "reason": good["warnings"][0]["reason"], "is_harmless": False}
        ],
    }
    reason = "must be an image reference such as nginx:1.27; got 'Nginx'."
    refused = {
        "file": "bad.yaml",
        "line": 2,
        "key": "services.web.image",
        "reason": reason,
    }
    assert bad == {"refused": [refused], "warnings": []}


def test_check_prints_all_refusals_and_that_of_convert_first(files):
    text = (
        "services:\n  web: {image: Nginx, ports: [x]}\n  db: {image: nginx, networks: "
        "[back], user: 1}\n"
    )
    (files / "worse.yaml").write_text(text)

    checked = _run(files, "check", "worse.yaml", "--dialect", "stack")
    converted = _run(
        files, "convert", "worse.yaml", "--dialect", "stack", "--stack", "shop"
    )

    assert checked.stdout.splitlines() == [
        "worse.yaml:2: services.web.ports[0] must be a port such as 8080:80; got 'x'.",
        "worse.yaml:3: services.db.user must be a string; got 1.",
        "worse.yaml:2: services.web.image must be an image reference such as "
        "nginx:1.27; got 'Nginx'.",
        "worse.yaml:3: services.db.networks.back must be declared under the top-level "
        "networks; it is not.",
    ]
    assert converted.stderr == checked.stdout.splitlines(keepends=True)[0]
    assert checked.returncode == 1


def test_a_key_that_needs_a_newer_engine_is_a_warning(files):
    (files / "new.yaml").write_text(
        "services: {web: {image: nginx, volumes: [{type: image, source: nginx, target: /f}]}}"
    )
    sentence = "services.web.volumes[0].type needs Docker Engine 28 or newer; Debian 13 has 26.1."

    checked = _run(files, "check", "new.yaml", "--strict")
    converted = _run(files, "convert", "new.yaml", "--stack", "shop")
    as_json = json.loads(_run(files, "check", "new.yaml", "--json").stdout)

    assert (checked.returncode, checked.stdout) == (0, f"new.yaml:1: {sentence}\n")
    assert (converted.returncode, converted.stderr) == (0, f"new.yaml:1: {sentence}\n")
    assert [(warning["key"], warning["engine"]) for warning in as_json["warnings"]] == [
        ("volumes[0].type", 28)
    ]


def test_check_refuses_what_the_engine_could_not_start(files):
    (files / "ipv6.yaml").write_text(
        "services: {a: {image: x, networks: [n]}}\n"
        "networks: {n: {ipam: {config: [{subnet: 10.3.0.0/24}, {subnet: 'fd00::/64'}]}}}"
    )

    checked = _run(files, "check", "ipv6.yaml", "--engine", "28")

    assert checked.returncode == 1
    assert "must be an IPv4 subnet, since a swarm of Docker 28" in checked.stdout


def test_the_version_of_the_engine_can_be_set(files):
    (files / "new.yaml").write_text(
        "services: {web: {image: nginx, healthcheck: {test: [CMD, x], start_interval: 1s}}}"
    )

    assert _run(files, "check", "new.yaml", "--engine", "24.0.9").stdout != ""
    assert _run(files, "check", "new.yaml", "--engine", "25").stdout == ""
    refused = _run(files, "check", "new.yaml", "--engine", "new")
    assert refused.returncode == 2
    assert (
        "--engine: must be a version of Docker Engine such as 28.5.1; got 'new'."
        in refused.stderr
    )


def test_diff_of_files_with_the_same_meaning_is_empty(files):
    done = _run(files, "diff", "a.yaml", "same.yaml")

    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_diff_prints_paths_with_old_and_new_value(files):
    done = _run(files, "diff", "a.yaml", "b.yaml")

    assert done.returncode == 1
    lines = done.stdout.splitlines()
    assert "secrets.s: declared -> (absent)" in lines
    assert "services.new: (absent) -> declared" in lines
    assert "services.web.TaskTemplate.ContainerSpec.Image: nginx:1 -> nginx:2" in lines
    assert (
        "services.web.EndpointSpec.Ports[80:80/tcp].TargetPort: 80 -> (absent)" in lines
    )


def test_diff_hides_the_data_of_secrets(files):
    (files / "other.txt").write_text("hush")
    (files / "other.yaml").write_text(
        (files / "a.yaml").read_text().replace("data.txt", "other.txt")
    )

    text = _run(files, "diff", "a.yaml", "other.yaml")
    as_json = _run(files, "diff", "a.yaml", "other.yaml", "--json")

    assert text.stdout == "secrets.s.Data: (hidden) -> (hidden)\n"
    assert json.loads(as_json.stdout) == [
        {"path": "secrets.s.Data", "old": "(hidden)", "new": "(hidden)"}
    ]


@pytest.mark.parametrize(
    ("section", "old", "new", "status"),
    [
        ("secrets", "key", "/run/secrets/key", 0),
        ("configs", "etc/key", "/etc/key", 0),
        ("secrets", "key", "/key", 1),
    ],
)
def test_diff_compares_targets_by_their_file(files, section, old, new, status):
    for name, target in (("old.yaml", old), ("new.yaml", new)):
        service = {"image": "x", section: [{"source": "key", "target": target}]}
        document = {"services": {"a": service}, section: {"key": {"external": True}}}
        (files / name).write_text(json.dumps(document))

    assert _run(files, "diff", "old.yaml", "new.yaml").returncode == status


def test_diff_refuses_with_status_2(files):
    assert _run(files, "diff", "a.yaml", "bad.yaml").returncode == 2


@pytest.mark.parametrize("command", ["convert", "check", "diff"])
def test_every_command_has_help(files, command):
    done = _run(files, command, "--help")

    assert done.returncode == 0
    assert "--dialect {stack,spec}" in done.stdout


@pytest.mark.parametrize(
    "name", variations.first(["Bad Name", "Shop", "1shop", "a" * 32, ""])
)
def test_an_invalid_stack_name_is_refused(files, name):
    done = _run(files, "convert", "a.yaml", "--stack", name)

    expected = "at most 31 lowercase letters, digits and -, starting with a letter"
    assert done.returncode == 2
    assert f"--stack: must be {expected}; got {name!r}." in done.stderr


def test_an_unknown_profile_is_refused(files):
    (files / "p.yaml").write_text(
        "services: {a: {image: x}, b: {image: x, profiles: [one]}, c: {image: x, profiles: [two]}}"
    )

    done = _run(
        files,
        "convert",
        "p.yaml",
        "--stack",
        "shop",
        "--profile",
        "one",
        "--profile",
        "nope",
    )
    checked = _run(files, "check", "p.yaml", "--profile", "nope", "--json")

    sentence = "p.yaml: --profile must be one of one, two, *; got 'nope'.\n"
    assert (done.returncode, done.stdout, done.stderr) == (1, "", sentence)
    assert checked.returncode == 1
    reason = "--profile must be one of one, two, *; got 'nope'."
    assert json.loads(checked.stdout)["refused"] == [
        {"file": "p.yaml", "line": None, "key": None, "reason": reason}
    ]


def test_a_profile_is_refused_if_no_service_has_one(files):
    done = _run(files, "convert", "b.yaml", "--stack", "shop", "--profile", "nope")

    assert (done.returncode, done.stderr) == (
        1,
        "b.yaml: --profile must not be set, since no service has one; got 'nope'.\n",
    )


def test_a_missing_file_has_neither_line_nor_key(files):
    done = _run(files, "check", "gone.yaml", "--json")

    reason = "the file cannot be read: No such file or directory."
    assert json.loads(done.stdout)["refused"] == [
        {"file": "gone.yaml", "line": None, "key": None, "reason": reason}
    ]
    assert _run(files, "check", "gone.yaml").stdout == f"gone.yaml: {reason}\n"


def test_diff_prints_its_refusals_as_json(files):
    done = _run(files, "diff", "gone.yaml", "bad.yaml", "--json")

    refused = json.loads(done.stdout)["refused"]
    assert [
        (refusal["file"], refusal["line"], refusal["key"]) for refusal in refused
    ] == [
        ("gone.yaml", None, None),
        ("bad.yaml", 2, "services.web.image"),
    ]
    assert (done.returncode, done.stderr) == (2, "")


def test_diff_prints_the_refusals_of_both_files(files):
    done = _run(files, "diff", "gone.yaml", "bad.yaml")

    assert done.stderr.splitlines() == [
        "gone.yaml: the file cannot be read: No such file or directory.",
        "bad.yaml:2: services.web.image must be an image reference such as "
        "nginx:1.27; got 'Nginx'.",
    ]
    assert (done.returncode, done.stdout) == (2, "")


def test_a_stacks_settings_stand_for_env_files(tmp_path):
    (tmp_path / "compose.yaml").write_text(
        "services: {web: {image: 'web:${TAG:?}', env_file: [.env, web.env]}}"
    )
    (tmp_path / "web.env").write_text("A=file")
    (tmp_path / "Pulumi.prod.yaml").write_text(
        "config: {a:variables: {A: stack}, a:envFiles: {.env: {secure: x}}}"
    )
    options = ["--stack", "a", "--variables", "Pulumi.prod.yaml"]

    done = _run(tmp_path, "convert", "compose.yaml", *options, A="shell")

    web = json.loads(done.stdout)["services"]["web"]
    assert web["TaskTemplate"]["ContainerSpec"]["Env"] == ["A=stack"]
    assert "cannot decrypt" in done.stderr
