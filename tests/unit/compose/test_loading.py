"""Loading: the choice of the dialect, strictness, paths, variables and hints in refusals."""

import contextlib
import pathlib

import pytest

from azure_swarm import compose

_PLAIN = "services: {a: {image: nginx}}\n"


def _load(directory, text, **options):
    file = directory / "compose.yaml"
    file.write_text(text)
    return compose.load([file], "st", environment={}, **options)  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("text", "dialect"),
    [
        (_PLAIN, compose.Dialect.SPEC),
        ("name: st\n" + _PLAIN, compose.Dialect.SPEC),
        ("version: '2.4'\n" + _PLAIN, compose.Dialect.SPEC),
        ("version: '3.8'\n" + _PLAIN, compose.Dialect.STACK),
        ("version: 3\nname: st\n" + _PLAIN, compose.Dialect.STACK),
        (
            "version: '3.0'\nservices: {a: {image: nginx, init: true}}\n",
            compose.Dialect.STACK,
        ),
        (
            "version: '3.8'\nservices: {a: {image: nginx, tty: 'yes'}}\n",
            compose.Dialect.STACK,
        ),
        (
            "version: '3.8'\nservices: {a: {image: nginx, build: .}}\n",
            compose.Dialect.SPEC,
        ),
        (
            "version: '3.8'\nservices: {a: {image: nginx, profiles: [x]}}\n",
            compose.Dialect.SPEC,
        ),
        (
            "version: '3.8'\nservices: {a: {image: nginx, ports: !override []}}\n",
            compose.Dialect.SPEC,
        ),
    ],
)
def test_the_words_of_a_file_decide_the_dialect(tmp_path, text, dialect):
    assert _load(tmp_path, text).dialect is dialect


def test_strict_refuses_keys_without_effect(tmp_path):
    with pytest.raises(compose.StrictError) as refused:
        _load(tmp_path, "services: {a: {image: nginx, ipc: host}}\n", strict=True)

    assert str(refused.value) == (
        f"{tmp_path}/compose.yaml:1: services.a.ipc has no effect: "
        "a swarm service has no such setting."
    )


@pytest.mark.parametrize(
    "text",
    [
        "services: {a: {image: nginx, env_file: ../x.env}}\n",
        "services: {a: {image: nginx, env_file: a/../../x.env}}\n",
        "services: {a: {image: nginx, env_file: link.env}}\n",
        _PLAIN + "secrets: {s: {file: /etc/passwd}}\n",
        _PLAIN + "configs: {c: {file: ../x.env}}\n",
        "services: {a: {build: ..}}\n",
        "services: {a: {build: {context: app, dockerfile: ../../Dockerfile}}}\n",
        "include: [../x.yaml]\n",
        "include: [{path: inside.yaml, env_file: ../x.env}]\n",
        "include: [{path: inside.yaml, project_directory: ..}]\n",
        "services: {a: {extends: {service: a, file: ../x.yaml}}}\n",
    ],
)
def test_paths_may_not_leave_the_project(tmp_path, text):
    (tmp_path / "x.env").write_text("A=1\n")
    project = tmp_path / "project"
    project.mkdir()
    (project / "inside.yaml").write_text(_PLAIN)
    (project / "link.env").symlink_to(tmp_path / "x.env")

    with pytest.raises(
        compose.KeyRefused,
        match=f"must be a path inside {project}, unless the setting composeAllowOutside",
    ):
        compose.convert(_load(project, text))


def test_paths_may_leave_the_project_if_the_caller_allows_it(tmp_path):
    (tmp_path / "x.env").write_text("A=1\n")
    project = tmp_path / "project"
    project.mkdir()

    loaded = _load(
        project,
        "services: {a: {image: nginx, env_file: ../x.env}}\n",
        allow_outside=True,
    )

    assert loaded.services["a"]["environment"] == {"A": "1"}


def test_variables_of_the_process_are_not_used(tmp_path, monkeypatch):
    monkeypatch.setenv("FROM_OUTSIDE", "x")

    loaded = _load(
        tmp_path,
        "services: {a: {image: nginx, environment: {A: '${FROM_OUTSIDE}', FROM_OUTSIDE: }}}\n",
    )

    assert loaded.services["a"]["environment"] == {"A": "", "FROM_OUTSIDE": None}


def test_an_empty_list_of_files_is_refused():
    with pytest.raises(
        compose.ComposeError, match="At least one compose file must be given; got none"
    ):
        compose.load([], "st", environment={})


def test_a_missing_file_is_refused(tmp_path):
    with pytest.raises(
        compose.FileError,
        match=r"x\.yaml: the file cannot be read: No such file or directory\.",
    ):
        compose.load([tmp_path / "x.yaml"], "st", environment={})


@pytest.mark.parametrize("name", compose.__all__)
def test_every_public_name_exists(name):
    assert hasattr(compose, name)


@pytest.mark.parametrize("dialect", compose.Dialect)
@pytest.mark.parametrize(
    ("service", "key", "got"),
    [
        ("image: 'nginx:${TAG}'", "image", "'nginx:'"),
        ("image: 'nginx:$TAG'", "image", "'nginx:'"),
        ("image: nginx, stop_grace_period: '${TAG}'", "stop_grace_period", "''"),
    ],
)
def test_a_refusal_names_the_unset_variable(tmp_path, dialect, service, key, got):
    with pytest.raises(compose.KeyRefused) as refused:
        compose.convert(
            _load(tmp_path, f"services: {{a: {{{service}}}}}\n", dialect=dialect)
        )

    assert refused.value.key == f"services.a.{key}"
    assert refused.value.text.endswith(f"got {got}, since the variable TAG is not set.")


@pytest.mark.parametrize("image", ["'nginx:'", "'nginx:$${TAG}'", "'nginx:${TAG:-}'"])
def test_a_refusal_names_no_variable_if_all_are_set(tmp_path, image):
    with pytest.raises(compose.KeyRefused) as refused:
        compose.convert(
            _load(
                tmp_path,
                f"services: {{a: {{image: {image}}}}}\n",
                dialect=compose.Dialect.STACK,
            )
        )

    assert "variable" not in refused.value.text


@pytest.mark.parametrize("dialect", compose.Dialect)
@pytest.mark.parametrize(
    ("key", "hint"),
    [
        ("replica", "; did you mean deploy.replicas?"),
        ("replicas", "; did you mean deploy.replicas?"),
        ("restart_polcy", "; did you mean deploy.restart_policy?"),
        ("start_period", "; did you mean healthcheck.start_period?"),
        ("imagee", "; did you mean image?"),
        ("zzzzzz", "."),
    ],
)
def test_an_unknown_key_has_a_hint_at_a_similar_one(tmp_path, dialect, key, hint):
    with pytest.raises(compose.KeyRefused) as refused:
        _load(tmp_path, f"services: {{a: {{image: x, {key}: 1}}}}\n", dialect=dialect)

    assert refused.value.text == f"is not a key of a service{hint}"


@pytest.mark.parametrize(
    "text",
    ["services: $UNSET\n", "services: {a: {image: x}}\nx-a: &a '<<'\nx-b: {*a : 1}\n"],
)
def test_a_variable_as_a_section_and_an_alias_as_a_key_are_no_crash(tmp_path, text):
    with contextlib.suppress(compose.ComposeError):
        _load(tmp_path, text, dialect=compose.Dialect.SPEC)


def test_override_replaces_a_whole_section(tmp_path):
    base = tmp_path / "base.yaml"
    over = tmp_path / "over.yaml"
    base.write_text("services: {a: {image: x}}\n")
    over.write_text("services: !override {b: {image: x}}\n")

    project = compose.load(
        [base, over], "st", environment={}, dialect=compose.Dialect.SPEC
    )

    assert list(project.services) == ["b"]


def test_there_are_no_notices_about_what_nobody_extends(tmp_path):
    base = (
        "services: {b: {image: x, expose: [1]}, c: {image: x, privileged: true}}\n"
        "networks: {n: {enable_ipv4: true}}\n"
    )
    (tmp_path / "base.yaml").write_text(base)

    project = _load(
        tmp_path, "services: {a: {extends: {file: base.yaml, service: b}}}\n"
    )

    assert [(notice.service, notice.key) for notice in project.notices] == [
        ("b", "expose")
    ]


def test_services_at_the_top_level_are_told_where_they_belong(tmp_path):
    with pytest.raises(
        compose.KeyRefused,
        match=r"web is not a key of a compose file; services belong under services\.",
    ):
        _load(tmp_path, "web: {image: x}\n")


@pytest.fixture
def siblings(tmp_path, monkeypatch):
    """An application with every kind of path, and beside it the current folder."""
    app = tmp_path / "app"
    app.mkdir()
    (app / "compose.yaml").write_text(
        "include: [more.yaml]\n"
        "services:\n"
        "  a: {build: {args: [A]}, env_file: a.env, volumes: ['./a.env:/a:ro']}\n"
        "  b: {extends: {file: more.yaml, service: c}, secrets: [s]}\n"
        "secrets: {s: {file: a.env}}\n"
    )
    (app / "more.yaml").write_text("services: {c: {build: .}}\n")
    (app / "Dockerfile").write_text("FROM scratch\n")
    (app / "a.env").write_text("B=2\n")
    (app / ".dockerignore").write_text("*.env\n")
    (app / ".env").write_text("A=1\n")
    (tmp_path / "infra/deep").mkdir(parents=True)
    (tmp_path / "infra/to-app").symlink_to(app)
    (tmp_path / "to-deep").symlink_to(tmp_path / "infra/deep")
    monkeypatch.chdir(tmp_path / "infra")
    return tmp_path


def _convert(file):
    project = compose.load([pathlib.Path(file)], "st", environment={})
    compose.attach_local_files(project)
    return compose.convert(project)


@pytest.mark.parametrize(
    "folder", ["../app", "deep/../../app", "to-app/../app", "../to-deep/../../app"]
)
def test_a_file_means_the_same_if_it_is_named_through_parents(siblings, folder):
    assert _convert(f"{folder}/compose.yaml") == _convert(siblings / "app/compose.yaml")


def test_a_linked_folder_keeps_the_name_of_the_link(siblings):
    spec = _convert("../infra/to-app/compose.yaml")

    assert spec.builds["a"].context == siblings / "infra/to-app"
    assert spec.services == _convert(siblings / "app/compose.yaml").services


def test_reset_before_a_key_is_refused(tmp_path):
    with pytest.raises(compose.FileError) as refused:
        _load(tmp_path, "services: {!reset a: {}}")

    assert refused.value.text == "!reset must stand before a value, not a key."
