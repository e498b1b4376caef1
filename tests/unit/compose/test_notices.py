"""Which notices are warnings, and which are harmless."""

import pytest

from azure_swarm import compose


@pytest.fixture
def convert(tmp_path):
    """Return a function that lists the notices about a service's keys and other sections."""
    for name in ("cache.conf", "init.sql", "Caddyfile", "conf/a.conf"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("text")
    (tmp_path / "conf/.gitkeep").touch()

    def convert(keys="init: true", rest="", deployed=(), **environment):
        file = tmp_path / "compose.yaml"
        file.write_text(f"services:\n  web: {{image: web, {keys}}}\n{rest}")
        project = compose.load([file], "st", environment=environment)
        compose.attach_local_files(project, lambda _name: deployed)
        return compose.convert(project).warnings

    return convert


@pytest.mark.parametrize(
    "keys",
    [
        "expose: [80]",
        "attach: false",
        "develop: {watch: []}",
        "links: [web]",
        "pull_policy: daily",
        "profiles: [tools]}\n  db: {image: db",
        "environment: [DEBUG]",
        "ports: [{target: 80, name: http}]",
        "ports: ['127.0.0.1:8080:80']",
        "ports: ['127.0.0.1::80']",
        "depends_on: {db: {restart: true}}}\n  db: {image: db",
        "restart: always, deploy: {restart_policy: {condition: any}}",
        "volumes: ['./rows:/data']",
        "volumes: ['./conf:/conf:ro']",
        "volumes: ['/etc/localtime:/etc/localtime:ro,z']",
        "volumes: ['/etc/localtime:/etc/localtime:cached']",
    ],
)
def test_a_key_without_consequence_is_harmless(convert, keys):
    assert [notice.is_harmless for notice in convert(keys)] == [True]


@pytest.mark.parametrize(
    "rest",
    [
        "name: shop",
        "networks: {default: {driver: bridge}}",
        "networks: {unused: {}}",
        "volumes: {unused: {}}",
    ],
)
def test_a_section_without_consequence_is_harmless(convert, rest):
    assert [notice.is_harmless for notice in convert(rest=rest)] == [True]


def test_the_files_of_a_development_machine_are_harmless(convert, tmp_path):
    (tmp_path / "compose.override.yaml").write_text("services: {}")

    notices = [*convert(), *convert(COMPOSE_FILE="compose.yaml:other.yaml")]

    assert [notice.is_harmless for notice in notices] == [True, True]


@pytest.mark.parametrize(
    "keys",
    [
        "privileged: true",
        "network_mode: host",
        "shm_size: 1g",
        "devices: [/dev/fuse]",
        "pull_policy: never",
        "environment: {A: '${UNSET}'}",
        "ports: ['10.0.0.4:8080:80']",
        "tmpfs: '/scratch:uid=1000'",
        "volumes: ['./cache.conf:/etc/cache.conf']",
        "volumes: ['./cache.conf:/app/orders.yaml']",
        "volumes: ['./cache.conf:/etc/nginx/conf.d/default.conf']",
        "volumes: ['./init.sql:/init.sql']",
        "volumes: ['./Caddyfile:/etc/caddy/Caddyfile']",
    ],
)
def test_a_key_with_a_possible_consequence_is_a_warning(convert, keys):
    assert [notice.is_harmless for notice in convert(keys)] == [False]


def test_a_link_is_a_warning_until_it_is_an_alias(convert):
    keys = "links: ['db:shop-db']"
    alias = "networks: {default: {aliases: [shop-db]}}"

    (before,) = convert(keys, "  db: {image: db}")
    (after,) = convert(keys, f"  db: {{image: db, {alias}}}")

    assert [before.is_harmless, after.is_harmless] == [False, True]
    assert before.reason == (
        "has no effect, so connections to a hostname that a service relies on will fail. "
        "To fix that, add shop-db to the aliases under the networks of db"
    )


def test_a_data_folder_that_replaces_a_deployed_mount_is_a_warning(convert):
    container = {"Mounts": [{"Type": "tmpfs", "Target": "/data"}]}
    running = {"TaskTemplate": {"ContainerSpec": container}}

    (notice,) = convert("volumes: ['./rows:/data']", deployed=[running])

    assert not notice.is_harmless


def test_all_unset_variables_share_one_warning(convert):
    (notice,) = convert("user: $ONE", "  db: {image: db, command: $TWO $ONE $THREE}")

    assert notice.reason == (
        "uses the variable ONE, which is not set. "
        "Other variables that are not set: THREE, TWO"
    )


def test_limited_restarts_of_a_server_are_a_warning(convert):
    policy = "{condition: any, max_attempts: 3}"

    (notice,) = convert(f"ports: ['80:80'], deploy: {{restart_policy: {policy}}}")

    assert (notice.key, notice.is_harmless) == (
        "deploy.restart_policy.max_attempts",
        False,
    )


@pytest.mark.parametrize(
    "keys",
    [
        "ports: ['80:80'], deploy: {restart_policy: {max_attempts: 3, window: 2m}}",
        "deploy: {mode: replicated-job, restart_policy: {max_attempts: 3}}",
    ],
)
def test_limited_restarts_within_a_window_or_of_a_job_have_no_notice(convert, keys):
    assert convert(keys) == []


@pytest.mark.parametrize(
    ("keys", "effect"),
    [
        ("environment: {DB: 'pg://a:MARKER@host.docker.internal'}", "does not resolve"),
        ("volumes: ['./proxy.conf:/proxy.conf:ro']", "does not resolve"),
        ("extra_hosts: ['host.docker.internal=host-gateway']", "is the task's node"),
    ],
)
def test_the_name_of_the_developers_machine_is_a_warning(
    convert, tmp_path, keys, effect
):
    (tmp_path / "proxy.conf").write_text("proxy_pass http://host.docker.internal:81;")

    (notice,) = convert(keys)

    assert f"host.docker.internal {effect}" in notice.reason
    assert "MARKER" not in notice.reason
    assert not notice.is_harmless


@pytest.mark.parametrize(
    "keys",
    [
        "command: ping host.docker.internal, extra_hosts: ['host.docker.internal:10.0.0.4']",
        "command: ping node, extra_hosts: ['node:host-gateway']",
        "volumes: ['./proxy.conf:/proxy.conf:ro']",
    ],
)
def test_a_mapped_name_or_a_comment_has_no_notice(convert, tmp_path, keys):
    (tmp_path / "proxy.conf").write_text("server web; # or host.docker.internal")

    assert convert(keys) == []


@pytest.mark.parametrize(
    ("written", "expanded"),
    [("a:${WORD}@db", "a:MARKER@db"), ("a:$WORD@db", "a:MARKER@db"), ("a$$b", "a$b")],
)
def test_a_value_that_version_3_does_not_expand_is_a_warning(
    tmp_path, written, expanded
):
    (tmp_path / ".env").write_text(f"WORD=MARKER\nURL={written}")
    file = tmp_path / "compose.yaml"
    services = "services: {web: {image: web, env_file: .env}}"

    file.write_text(f"version: '3.8'\n{services}")
    before = compose.load([file], "st", environment={})
    file.write_text(services)
    after = compose.load([file], "st", environment={})

    assert [(one.key, one.is_harmless) for one in before.notices] == [("URL", False)]
    assert "MARKER" not in str(before.notices)
    assert before.services["web"]["environment"]["URL"] == written
    assert after.services["web"]["environment"]["URL"] == expanded
    assert after.notices == []


def test_an_unexpanded_variable_from_another_file_is_a_warning(tmp_path):
    (tmp_path / "web.env").write_text("URL=a:$WORD@db")
    file = tmp_path / "compose.yaml"
    file.write_text("version: '3.8'\nservices: {web: {image: web, env_file: web.env}}")

    (notice,) = compose.load([file], "st", environment={"WORD": "x"}).notices

    assert "keeps its variables unexpanded" in notice.reason


def test_a_password_hash_in_a_literal_file_has_no_notice(convert, tmp_path):
    (tmp_path / "web.env").write_text("HASH=$2y$10$abc\nURL=a:word@db")

    assert convert("env_file: web.env", "version: '3.8'") == []


def test_a_windows_path_is_refused_unless_it_is_deployed(convert):
    keys = "volumes: ['D:/rows:/rows']"
    mount = {"Type": "bind", "Source": "D:/rows", "Target": "/rows"}
    deployed = [{"TaskTemplate": {"ContainerSpec": {"Mounts": [mount]}}}]

    with pytest.raises(compose.ComposeError, match="Use a named volume for data"):
        convert(keys)

    assert "Windows path D:/rows" in str(convert(keys, deployed=deployed))
    assert convert("volumes: ['rows:/rows']", "volumes: {rows: {}}") == []
