"""The differences from Docker Compose that `init` fixes without a question."""

import pytest

from azure_swarm import compose, operate
from azure_swarm.scaffold import choices, draft
from tests.unit.scaffold.repository import answer, list_mounts

WEB = {"build": ".", "ports": ["8000:8000"]}
PROXY = {"image": "nginx", "ports": ["443:443"]}
PEM = "-----BEGIN PRIVATE KEY-----\nx\n"
OLD = "/var/lib/postgresql/data"
NEXT = "FROM node AS b\nFROM node\nCOPY --from=b /app/.next/standalone ./\n"


def list_problems(repo):
    """List the preview's warnings, and what a second run adds or warns of."""
    again = repo.adapt_again()
    notices = [str(one) for one in repo.model.warnings if not one.is_harmless]
    return [*notices, *again.entries, *again.changes.warnings]


def list_secrets(service):
    return [one["File"]["Name"] for one in service.container.get("Secrets", ())]


@pytest.mark.parametrize("size", ["256mb", 256 * 2**20, "${SHM:-256m}"])
@pytest.mark.parametrize("volumes", [[], [".:/app"]])
def test_shm_size_becomes_a_tmpfs(repo, size, volumes):
    services = repo.adapt({"web": WEB | {"shm_size": size, "volumes": volumes}})

    (mount,) = services["web"].mounts
    assert mount["Target"] == "/dev/shm"
    assert mount["TmpfsOptions"] == {"SizeBytes": 256 * 2**20}
    assert str(size) in repo.override
    assert list_problems(repo) == []


def test_shm_size_is_part_of_a_suggested_list_of_mounts(repo):
    repo.write({"media/a.png": "x"})
    web = WEB | {"shm_size": "1g", "volumes": [".:/app"]}

    repo.plan({"web": web}, choices.ask_nobody, {})

    mounts = list_mounts(repo.enable_suggestions()["web"])
    assert set(mounts) == {"/app/media", "/dev/shm"}


def test_an_inherited_shm_size_becomes_a_tmpfs(repo):
    repo.write({"base.yaml": "services: {base: {shm_size: 1g}}"})
    extends = {"file": "base.yaml", "service": "base"}

    services = repo.adapt({"web": WEB | {"extends": extends}})

    assert list_mounts(services["web"]) == {"/dev/shm": "tmpfs"}


def test_an_invalid_shm_size_keeps_its_warning(repo):
    services = repo.adapt({"web": WEB | {"shm_size": "large"}})

    assert services["web"].mounts == []
    assert "shm_size has no effect" in list_problems(repo)[0]


@pytest.mark.parametrize("sections", [{}, {"version": "3.8"}])
@pytest.mark.parametrize(
    ("test", "expected"),
    [
        ("curl http://api:80/api", ["CMD-SHELL", "curl http://127.0.0.1:80/api"]),
        (
            ["CMD", "ping", "-h", "api", "-U", "api"],
            ["CMD", "ping", "-h", "127.0.0.1", "-U", "api"],
        ),
        (
            "wget shop-api:80/$${A} api:81",
            ["CMD-SHELL", "wget 127.0.0.1:80/${A} 127.0.0.1:81"],
        ),
    ],
)
def test_a_health_check_calls_its_own_task(repo, sections, test, expected):
    api = PROXY | {"container_name": "shop-api", "healthcheck": {"test": test}}

    services = repo.adapt({"api": api}, **sections)

    assert services["api"].health_check["Test"] == expected
    assert list_problems(repo) == []


def test_a_health_check_keeps_its_variables_and_other_hosts(repo):
    repo.write({".env": "WORD=hidden"})
    check = {"test": "curl http://a:${WORD}@api/ http://other/"}

    repo.adapt({"api": PROXY | {"healthcheck": check}})

    assert "curl http://a:${WORD}@127.0.0.1/ http://other/" in repo.override


@pytest.mark.parametrize("source", ["data", "./rows"])
@pytest.mark.parametrize(
    "image", ["postgres:18-alpine", "postgres", "pgvector/pgvector:pg18"]
)
def test_the_volume_of_postgresql_18_moves_to_its_home(repo, image, source):
    db = {"image": image, "restart": "always", "volumes": [f"{source}:{OLD}"]}

    services = repo.adapt({"db": db}, volumes={"data": None})

    assert list(list_mounts(services["db"])) == ["/var/lib/postgresql"]
    assert list_problems(repo) == []


@pytest.mark.parametrize(
    "keys",
    [
        {"image": "postgres:17"},
        {"image": "postgres:bullseye"},
        {"image": "team/postgres:18"},
        {"image": "postgres:18", "environment": {"PGDATA": OLD}},
    ],
)
def test_any_other_postgresql_keeps_its_mount(repo, keys):
    repo.adapt({"db": keys | {"volumes": [f"data:{OLD}"]}}, volumes={"data": None})

    assert repo.draft.entries == []


def test_an_existing_project_may_have_pinned_an_older_postgresql(repo, tmp_path):
    db = f"{{image: postgres, volumes: ['./rows:{OLD}']}}"
    repo.write({"compose.yaml": f"services: {{db: {db}}}"})
    files = [repo.folder / "compose.yaml"]

    found = draft.create("app", files, {}, tmp_path, answer(), is_new=False)

    assert found.entries == []


@pytest.mark.parametrize(
    ("files", "mount", "targets"),
    [
        ({"tls/a.key": PEM}, "./tls/a.key:/tls/a.key:ro", ["/tls/a.key"]),
        ({"tls/a.key": PEM}, "./tls/a.key:/tls/a.key", ["/tls/a.key"]),
        ({"tls/.gitkeep": ""}, "./tls/a.pem:/a.pem:ro", ["/a.pem"]),
        (
            {"tls/a/key": PEM, "tls/b/key": PEM, "tls/.gitkeep": ""},
            "./tls:/tls:ro",
            ["/tls/a/key", "/tls/b/key"],
        ),
    ],
)
def test_an_ignored_certificate_becomes_a_secret(repo, files, mount, targets):
    repo.write({".gitignore": "/tls/*\n!.gitkeep", **files})

    services = repo.adapt({"proxy": PROXY | {"volumes": [mount]}}, answer())

    assert sorted(list_secrets(services["proxy"])) == targets
    assert services["proxy"].configs == []
    assert list_problems(repo) == []


def test_the_other_files_beside_a_certificate_stay_mounted(repo):
    repo.write({".gitignore": "*.key", "tls/a.key": PEM, "tls/ca.crt": PEM[:11]})
    proxy = PROXY | {"volumes": ["./tls:/tls:ro"]}

    services = repo.adapt({"proxy": proxy, "mail": proxy | {"ports": ["25:25"]}})

    assert list_secrets(services["mail"]) == ["/tls/a.key"]
    assert [one["File"]["Name"] for one in services["mail"].configs] == ["/tls/ca.crt"]
    assert len(repo.model.secrets) == 1


def test_certificates_that_a_service_renews_stay_in_a_volume(repo):
    repo.write({".gitignore": "/tls", "tls/a.key": PEM})
    bot = {"image": "certbot", "restart": "always", "volumes": ["./tls:/tls"]}

    repo.adapt({"proxy": PROXY | {"volumes": ["./tls:/tls:ro"]}, "bot": bot})

    assert repo.model.secrets == {}


@pytest.mark.parametrize(
    ("ending", "keys", "expected"),
    [
        ("", {}, ["HOSTNAME=0.0.0.0"]),
        ("ENV HOSTNAME=::", {}, []),
        ("CMD HOSTNAME=:: node server.js", {}, []),
        ("", {"environment": ["HOSTNAME=::"]}, ["HOSTNAME=::"]),
    ],
)
def test_a_standalone_next_server_listens_on_all_networks(repo, ending, keys, expected):
    repo.write({"Dockerfile": NEXT + ending})

    services = repo.adapt({"web": WEB | keys})

    assert list(services["web"].environment) == expected


@pytest.mark.parametrize(
    "mount",
    [
        r"D:\work\mongo:/data/db",
        "c:/mongo:/data/db",
        {"type": "bind", "source": r"\\nas\mongo", "target": "/data/db"},
    ],
)
def test_a_windows_path_is_refused_until_it_has_an_answer(repo, mount):
    written = {"db": {"image": "mongo:8", "volumes": [mount]}}

    with pytest.raises(compose.ComposeError, match="Windows path"):
        repo.adapt(written, choices.ask_nobody)
    services = repo.adapt(written, answer("data"))

    assert [mount["Type"] for mount in services["db"].mounts] == ["volume"]


@pytest.mark.parametrize(
    ("name", "files"),
    [(".env", {".env": "A=1"}), (".env", {}), ("app.db", {"app.db": "x" * 2**21})],
)
def test_a_file_that_the_service_writes_is_refused(repo, name, files):
    repo.write(files)
    web = WEB | {"volumes": [f"./{name}:/app/{name}"]}

    with pytest.raises(operate.ToolError) as refusal:
        repo.adapt({"web": web}, answer("", "data"))

    assert "replace that mount with 'web-files:/web-files'" in str(refusal.value)
    assert f"RUN ln -sf /web-files/{name} /app/{name}" in str(refusal.value)
    advised = WEB | {"volumes": ["web-files:/web-files"]}
    services = repo.adapt({"web": advised}, answer(), volumes={"web-files": None})
    assert list_mounts(services["web"]) == {"/web-files": "app_web-files"}


def test_an_env_file_that_the_service_only_reads_is_configuration(repo):
    repo.write({".env": "A=1"})
    web = WEB | {"volumes": ["./.env:/app/.env"]}

    services = repo.adapt({"web": web}, answer("configuration"))

    assert len(services["web"].configs) == 1


@pytest.mark.parametrize(
    ("manifest", "folder", "step"),
    [
        ("composer.json", "vendor", "composer install --no-dev"),
        ("package.json", "node_modules", "npm ci"),
        ("requirements.txt", ".venv", "pip install -r requirements.txt"),
    ],
)
def test_packages_that_only_the_mount_has_get_a_warning(repo, manifest, folder, step):
    repo.write({manifest: "x", f"{folder}/a": "x", ".gitignore": f"/{folder}"})
    written = {"web": WEB | {"volumes": [".:/app"]}}

    repo.adapt(written)
    (warning,) = repo.draft.changes.warnings
    repo.write({"Dockerfile": f"FROM x\nWORKDIR /app\nCOPY . .\nRUN {step}"})
    repo.adapt(written)

    assert f"./{folder}" in warning
    assert repo.draft.changes.warnings == []


def test_committed_packages_get_no_warning(repo):
    repo.write({"composer.json": "{}", "vendor/autoload.php": "x"})

    repo.adapt({"web": WEB | {"volumes": [".:/app"]}})

    assert repo.draft.changes.warnings == []
