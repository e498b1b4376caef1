"""A suggestion needs support from the files, and accepting it loses neither data nor code."""

import pytest

from azure_swarm import compose
from azure_swarm.scaffold import choices, ignores
from tests.unit.scaffold.repository import answer, list_mounts

WEB = {"build": ".", "volumes": [".:/app"]}
RAILS = {".gitignore": "/storage/*\n!/storage/.keep", "storage/.keep": ""}
LARAVEL = {"storage/views/.gitignore": "*.php", "storage/views/a.php": "x"}


@pytest.mark.parametrize(
    ("files", "folder"),
    [
        (RAILS, "storage"),
        (LARAVEL, "storage"),
        ({"app/static/uploads/a.png": "x"}, "app/static/uploads"),
        ({".gitignore": "a/b/uploads/", "a/b/uploads/c.png": "x"}, "a/b/uploads"),
    ],
)
def test_the_suggested_volume_covers_the_uploads(repo, files, folder):
    repo.write(files)

    repo.plan({"web": WEB}, choices.ask_nobody, {})

    assert repo.draft.changes.data_folders == []
    assert list(list_mounts(repo.enable_suggestions()["web"])) == [f"/app/{folder}"]


@pytest.mark.parametrize(
    ("mount", "file"),
    [
        ("./views:/app/views", "views/a.njk"),
        ("./sql:/flyway/sql", "sql/V1.sql"),
        ("./changelog:/liquibase/changelog", "changelog/1.xml"),
        ("./db:/app/db", "db/schema.rb"),
        ("./wp-content:/www/wp-content", "wp-content/index.php"),
    ],
)
def test_a_doubtful_folder_needs_a_typed_answer(repo, mount, file):
    repo.write({file: "x", "Dockerfile": "FROM x\nCOPY . /app"})
    written = {"web": {"build": ".", "volumes": [mount]}}

    repo.plan(written, choices.ask_nobody, {})

    with pytest.raises(compose.ComposeError, match="writable mount"):
        repo.enable_suggestions()
    assert repo.adapt(written, answer("", "code", "", "none"))["web"].mounts == []


@pytest.mark.parametrize("file", ["instance/a.db", "bills/a.pdf", "data/cities.json"])
def test_a_doubtful_folder_inside_code_is_listed_but_not_suggested(repo, file):
    repo.write({".gitignore": "instance/\n*.pdf", "bills/.keep": "", file: "x"})
    folder, _ = file.split("/")

    repo.plan({"web": WEB}, choices.ask_nobody, {})

    assert f"Candidates: {folder}." in repo.draft.changes.open_choices[0]
    with pytest.raises(compose.ComposeError, match="writable mount"):
        repo.enable_suggestions()
    services = repo.adapt({"web": WEB}, answer("", folder))
    assert list(list_mounts(services["web"])) == [f"/app/{folder}"]


def test_caches_and_folders_with_a_named_volume_need_no_answer(repo):
    folders = ["media", "node_modules", "venv", ".idea", "src/__pycache__"]
    repo.write({f"{folder}/a": "x" for folder in folders})
    repo.write({".gitignore": "\n".join(folders)})
    web = {"build": ".", "volumes": [".:/app", "media:/app/media"]}

    services = repo.adapt({"web": web}, choices.ask_nobody, volumes={"media": None})

    assert list_mounts(services["web"]) == {"/app/media": "app_media"}
    assert repo.draft.changes.open_choices == []


def test_a_volume_for_a_subfolder_does_not_hide_the_other_uploads(repo):
    repo.write({"storage/app/.keep": ""})
    web = {"build": ".", "volumes": [".:/app", "logs:/app/storage/logs"]}

    services = repo.adapt({"web": web}, volumes={"logs": None})

    assert "/app/storage" in list_mounts(services["web"])


@pytest.mark.parametrize("ignored", ["site/", ""])
def test_a_volume_that_replaces_local_files_gets_a_warning(repo, ignored):
    repo.write({".gitignore": f"pg/\n{ignored}", "site/a.html": "x", "pg/a": "x"})
    web = {"image": "nginx", "volumes": ["./site:/www", "./empty:/empty"]}
    db = {"image": "postgres:17", "volumes": ["./pg:/var/lib/postgresql/data"]}

    repo.adapt({"web": web, "db": db}, answer("server", "data"))

    (warning,) = repo.draft.changes.warnings
    assert "have files: site." in warning
    assert repo.adapt_again().changes.data_folders == []
    advised = "services: {web: {volumes: ['./site:/www:ro']}}"
    assert len(repo.replace_override(advised)["web"].configs) == 1


@pytest.mark.parametrize(
    "file", ["src/routes/upload/+page.svelte", "app/views/uploads/new.html.haml"]
)
def test_the_templates_of_an_upload_form_are_not_suggested_as_data(repo, file):
    repo.write({file: "x"})

    repo.plan({"web": WEB}, choices.ask_nobody, {})

    assert repo.draft.changes.open_choices[0].endswith("There is no safe suggestion.")
    assert repo.adapt({"web": WEB}, answer("none"))["web"].mounts == []


def test_source_files_beside_a_command_are_suggested_as_code(repo):
    repo.write({"src/a.js": "x", "Dockerfile": "FROM node\nCMD node /src/a.js"})

    services = repo.adapt({"web": {"build": ".", "volumes": ["./src:/src"]}})

    assert services["web"].mounts == []


def test_a_database_file_is_not_suggested_as_configuration(repo):
    repo.write({"app.db": "x"})
    web = {"build": ".", "volumes": ["./app.db:/app/app.db"]}

    repo.plan({"web": web}, choices.ask_nobody, {})

    assert repo.draft.changes.open_choices[0].endswith("There is no safe suggestion.")


def test_a_large_file_stays_open_and_the_other_answers_are_stored(repo):
    repo.write({"app.db": "x" * 2_000_000, "bills/.keep": ""})
    web = {"build": ".", "volumes": [".:/app", "./app.db:/app/app.db"]}

    repo.plan({"web": web}, answer(None, "bills"), {})

    assert "'./app.db' at /app/app.db" in repo.draft.changes.open_choices[0]
    assert "\n      - bills:/app/bills" in repo.override
    with pytest.raises(compose.ComposeError, match=r"services\.web\.volumes"):
        repo.enable_suggestions()


@pytest.mark.parametrize(("source", "lines"), [("/app/.env", []), ("/app", [".env"])])
def test_a_file_that_a_later_stage_names_is_not_excluded(repo, source, lines):
    dockerfile = f"FROM x AS b\nCOPY . /app\nFROM x\nCOPY --from=b {source} ./"
    repo.write({"Dockerfile": dockerfile, ".dockerignore": ".git", ".env": "A=1"})
    repo.adapt({"web": {"build": "."}})

    plan = ignores.plan_images(repo.draft.application.project, [repo.folder / ".env"])

    assert plan == {repo.folder / ".dockerignore": lines}


def test_a_second_run_names_the_shared_folders_inside_removed_code(repo):
    repo.write({"media/default.png": "x"})
    proxy = {"image": "nginx", "volumes": ["./media:/media:ro"]}
    repo.adapt({"web": WEB, "proxy": proxy})
    assert repo.adapt_again().changes.warnings == []

    repo.replace_override("services: {web: {volumes: !reset []}}")

    (warning,) = repo.adapt_again().changes.warnings
    assert "no longer shares ./media with" in warning


@pytest.mark.parametrize(
    ("command", "is_job"),
    [
        ("cp -r /app/build/. /static/", True),
        ("sh -c 'chown -R 33 /static'", True),
        ("sh -c 'cp -r /app/build/. /static/ && ./main'", False),
    ],
)
def test_a_command_that_only_prepares_files_is_suggested_as_a_job(
    repo, command, is_job
):
    front = {"image": "team/front", "command": command}

    services = repo.adapt({"front": front, "web": {"image": "nginx"}})

    assert services["front"].is_job == is_job
