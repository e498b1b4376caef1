"""What the override file does with the mounts of a development setup."""

import pytest

from azure_swarm import compose
from azure_swarm.scaffold import ignores, review
from tests.unit.scaffold.repository import list_mounts

_BUILT_APART = "FROM node AS build\nWORKDIR /src\nCOPY . .\nFROM node\n"


@pytest.mark.parametrize(
    ("dockerfile", "mount"),
    [
        ("FROM x\nCOPY . /app", ".:/app"),
        ("FROM x\nCOPY . /app", "./src:/app/src:ro"),
        ("FROM x\nCOPY . /app", "./main.py:/app/main.py"),
        ("FROM x\nCOPY . /app", ".:/unused"),
        (
            "FROM x\nENV HOME=/srv\nWORKDIR $HOME\nADD --chown=1:1 ./src code",
            "./src:/srv/code",
        ),
        ('FROM x\nWORKDIR /app\nCOPY ["main.py", "./"]', ".:/app"),
        ("FROM php:fpm\nCOPY . .", "./src:/var/www/html/src"),
        (f"{_BUILT_APART}COPY --from=build /src /app", "./src:/app/src"),
        (f"{_BUILT_APART}COPY --from=build /src/dist /app/dist", ".:/app"),
    ],
)
def test_a_mount_of_files_that_the_image_contains_is_removed(repo, dockerfile, mount):
    repo.write({"Dockerfile": dockerfile, "src/a.py": "a"})

    services = repo.adapt({"web": {"build": ".", "volumes": [mount]}})

    assert (services["web"].mounts, services["web"].configs) == ([], [])
    assert repo.model.builds["web"].dockerfile_inline == ""


@pytest.mark.parametrize(
    ("files", "mount"),
    [
        ({}, "./conf:/etc/app"),
        ({".dockerignore": "conf"}, "./conf:/app/conf"),
        (
            {"Dockerfile": f"{_BUILT_APART}COPY --from=build /out /app"},
            "./conf:/app/conf",
        ),
    ],
)
def test_a_small_folder_that_the_image_is_missing_becomes_read_only(repo, files, mount):
    repo.write({"conf/a.ini": "a", **files})

    services = repo.adapt({"web": {"build": ".", "volumes": [mount]}})

    (config,) = services["web"].configs
    assert config["File"]["Name"] == f"{mount.split(':')[1]}/a.ini"


def test_source_code_is_copied_into_a_pulled_image(repo):
    repo.write({"site/package.json": "{}"})

    repo.adapt({"web": {"image": "node:22", "volumes": ["./site:/my $$site"]}})

    build = repo.model.builds["web"]
    assert build.context == repo.folder / "site"
    assert build.dockerfile_inline.splitlines() == [
        "FROM node:22",
        'COPY [".", "/my $site"]',
    ]


@pytest.mark.parametrize(
    ("context", "copy"),
    [
        (".", "COPY --chmod=644 php.ini /etc/"),
        ("php", 'COPY --chmod=644 ["php/php.ini", "/etc/"]'),
    ],
)
def test_a_dockerfile_without_the_source_code_is_extended(repo, context, copy):
    text = "FROM php AS dev\n{}\nRUN echo $HOME\nUSER app\nFROM dev AS other"
    original = text.format("COPY --chmod=644 php.ini /etc/")
    repo.write({f"{context}/Dockerfile": original, f"{context}/php.ini": "a"})

    repo.adapt(
        {"web": {"build": {"context": context, "target": "dev"}, "volumes": [".:/app"]}}
    )

    build = repo.model.builds["web"]
    ending = 'FROM dev\nCOPY --chown=app [".", "/app"]'
    assert build.dockerfile_inline.strip() == f"{text.format(copy)}\n{ending}"
    assert (build.context, build.target, build.options) == (repo.folder, "", {})
    (warning,) = repo.draft.warnings
    assert warning.startswith("The Dockerfile of web does not copy the mounted")


def test_each_uploads_folder_gets_a_volume_and_keeps_its_files_out_of_the_image(repo):
    files = ("main.py", "storage/.keep", "public/uploads/customer.pdf")
    repo.write({f"src/{name}": "x" for name in files})

    services = repo.adapt(
        {"web": {"image": "python", "command": "x", "volumes": ["./src:/srv"]}}
    )

    assert list(list_mounts(services["web"])) == ["/srv/storage", "/srv/public/uploads"]
    lines = ignores.plan_images(
        repo.draft.application.project, [], repo.draft.data_folders
    )
    assert lines == {
        repo.folder / "src/.dockerignore": ["storage/*", "public/uploads/*"]
    }


@pytest.mark.parametrize(("flag", "count"), [("", 1), ("--chown=app", 0)])
def test_a_volume_that_would_belong_to_root_gets_a_warning(repo, flag, count):
    dockerfile = f"FROM x\nCOPY {flag} . /app\nUSER app"
    repo.write({"Dockerfile": dockerfile, "uploads/.keep": ""})

    repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})

    assert sum("unable to write" in text for text in repo.draft.warnings) == count


def test_a_second_run_names_a_new_mount_that_the_override_file_hides(repo):
    repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})
    changed = "services: {web: {build: ., volumes: ['.:/app', './a.conf:/a.conf:ro']}}"
    repo.write({"compose.yaml": changed, "a.conf": "a"})

    (warning,) = repo.adapt_again().warnings

    assert warning.startswith("The override file hides the mount of './a.conf'")


def test_the_entry_of_a_removed_service_gets_a_warning_although_it_has_a_build(repo):
    repo.adapt({"web": {"image": "nginx", "volumes": [".:/www"]}})
    repo.write({"compose.yaml": "services: {renamed: {image: nginx}}"})

    notices = repo.adapt_again().application.model.warnings

    assert any("Remove or rename the entry" in notice.reason for notice in notices)


def test_other_mounts_keep_their_variables_and_options(repo):
    long_form = {
        "type": "volume",
        "source": "db",
        "target": "/db",
        "volume": {"nocopy": True},
    }
    volumes = [".:/app", "${FILES:-files}:/files", long_form]
    web = {"build": ".", "volumes": volumes, "tmpfs": ["/scratch"]}

    services = repo.adapt({"web": web}, volumes={"files": None, "db": None})

    expected = {"/files": "app_files", "/db": "app_db", "/scratch": "tmpfs"}
    assert list_mounts(services["web"]) == expected
    assert "${FILES:-files}" in repo.override
    assert '"nocopy": true' in repo.override


def test_volumes_for_dependencies_and_home_folders_are_removed(repo):
    volumes = [
        ".:/app",
        "/app/node_modules",
        "gems:/usr/local/bundle",
        "~/.aws:/aws:ro",
        "${APPDATA}/Https:/https:ro",
    ]

    services = repo.adapt(
        {"web": {"build": ".", "volumes": volumes}}, volumes={"gems": None}
    )

    assert services["web"].mounts == []
    assert [notice for notice in repo.model.warnings if not notice.is_harmless] == []


def test_a_volume_that_passes_build_output_to_a_server_stays(repo):
    web = {"build": ".", "volumes": [".:/app", "site:/app/dist"]}
    proxy = {"image": "nginx", "volumes": ["site:/www:ro"]}

    services = repo.adapt({"web": web, "proxy": proxy}, volumes={"site": None})

    assert list_mounts(services["web"]) == {"/app/dist": "app_site"}


@pytest.mark.parametrize("files", [{"media/.gitkeep": ""}, {".gitignore": "media/"}])
def test_uploads_inside_the_source_tree_get_a_shared_volume(repo, files):
    repo.write(files)
    web = {"build": ".", "volumes": [".:/app"]}
    proxy = {"image": "nginx", "volumes": ["./media:/www:ro"]}

    services = repo.adapt({"web": web, "proxy": proxy})

    assert list_mounts(services["web"]) == {"/app/media": "app_media"}
    assert list_mounts(services["proxy"]) == {"/www": "app_media"}


def test_a_data_folder_with_committed_files_becomes_a_volume(repo):
    repo.write({"uploads/default.png": "png"})

    services = repo.adapt(
        {"web": {"build": ".", "volumes": ["./uploads:/app/uploads"]}}
    )

    assert list_mounts(services["web"]) == {"/app/uploads": "app_uploads"}


def test_a_dotenv_in_the_source_tree_becomes_an_env_file(repo):
    repo.write({".env": "KEY=value"})

    services = repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})

    assert services["web"].environment == ["KEY=value"]


def test_laravel_gets_its_dotenv_once_that_exists(repo):
    repo.write({"artisan": "#!/usr/bin/env php"})
    repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})

    (advice,) = review.list_missing(repo.draft.application, repo.folder)
    repo.write({".env": "APP_KEY=value"})

    assert advice.startswith(".env: create this env_file if the application needs it")
    assert repo.enable_suggestions()["web"].environment == ["APP_KEY=value"]


def test_djangos_media_folder_is_kept_despite_sample_files(repo):
    repo.write({"manage.py": "x", "media/sample.png": "png"})

    services = repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})

    assert list_mounts(services["web"]) == {"/app/media": "app_media"}


def test_committed_dashboards_are_copied(repo):
    repo.write({"boards/a.json": "{}"})
    grafana = {"image": "grafana", "volumes": ["./boards:/var/lib/grafana/dashboards"]}

    assert len(repo.adapt({"grafana": grafana})["grafana"].configs) == 1


def test_a_missing_dockerfile_is_refused_with_its_service(repo):
    with pytest.raises(compose.ComposeError, match=r"services\.web\.build"):
        repo.adapt({"web": {"build": "vendor/sail", "volumes": [".:/app"]}})
