"""What the override file does with the mounts of a development setup."""

import re

import pytest

from azure_swarm import compose
from azure_swarm.engine_api import homes
from azure_swarm.scaffold import choices, ignores, review
from tests.unit.scaffold.repository import answer, list_mounts

_BUILT_APART = "FROM node AS build\nWORKDIR /src\nCOPY . .\nFROM node\n"


@pytest.mark.parametrize(
    ("dockerfile", "mount"),
    [
        ("FROM x\nCOPY . /app", ".:/app"),
        ("FROM x\nCOPY . /app", "./src:/app/src"),
        (
            "FROM x\nENV HOME=/srv\nWORKDIR $HOME\nADD --chown=1:1 ./src code",
            "./src:/srv/code",
        ),
        ("FROM php:fpm\nCOPY . .", "./src:/var/www/html/src"),
        (f"{_BUILT_APART}COPY --from=build /src /app", "./src:/app/src"),
    ],
)
def test_a_mount_of_code_that_the_image_contains_is_removed(repo, dockerfile, mount):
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
    repo.write({"site/index.js": "{}"})

    repo.adapt(
        {"web": {"image": "node:22", "volumes": ["./site:/my $$site"]}},
        answer("code", "none"),
    )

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
    inline, _, mark = build.dockerfile_inline.strip().rpartition("\n")
    assert inline == f"{text.format(copy)}\n{ending}"
    assert mark.startswith("# Copied from")
    assert (build.context, build.target, build.options) == (repo.folder, "", {})
    (warning,) = repo.draft.changes.warnings
    assert warning.startswith("The Dockerfile of web does not copy all files for /app")


def test_an_edit_of_the_extended_dockerfile_is_reported_until_it_is_repeated(repo):
    repo.write({"Dockerfile": "FROM php:8.3"})
    repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})
    assert not _list_outdated(repo)

    repo.write({"Dockerfile": "FROM php:8.4"})
    repo.read()
    (reason,) = _list_outdated(repo)
    version = re.search(r"comment to (\w+)", reason)[1]
    edited = repo.override.replace("8.3", "8.4")
    repo.replace_override(re.sub(r"at version \w+", f"at version {version}", edited))

    assert not _list_outdated(repo)


def _list_outdated(repo):
    return [one.reason for one in repo.model.warnings if "outdated copy" in one.reason]


def test_each_uploads_folder_gets_a_volume_and_keeps_its_files_out_of_the_image(repo):
    files = ("main.py", "storage/a/.keep", "public/uploads/customer.pdf")
    repo.write({".gitignore": "*.pdf"})
    repo.write({f"src/{name}": "x" for name in files})

    services = repo.adapt(
        {"web": {"image": "python", "command": "x", "volumes": ["./src:/srv"]}},
    )

    assert list(list_mounts(services["web"])) == ["/srv/public/uploads", "/srv/storage"]
    lines = ignores.plan_images(
        repo.draft.application.project, [], repo.draft.changes.data_folders
    )
    assert lines == {
        repo.folder / "src/.dockerignore": [
            "public/uploads/*",
            "storage/*",
            "!storage/a/.keep",
        ]
    }


@pytest.mark.parametrize(("flag", "count"), [("", 1), ("--chown=app", 0)])
def test_a_volume_that_would_belong_to_root_gets_a_warning(repo, flag, count):
    dockerfile = f"FROM x\nCOPY {flag} . /app\nUSER app"
    repo.write({"Dockerfile": dockerfile, "uploads/.keep": ""})

    repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})

    assert (
        sum("unable to write" in text for text in repo.draft.changes.warnings) == count
    )


def test_a_second_run_names_a_new_mount_that_the_override_file_hides(repo):
    repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})
    changed = "services: {web: {build: ., volumes: ['.:/app', './a.conf:/a.conf:ro']}}"
    repo.write({"compose.yaml": changed, "a.conf": "a"})

    (warning,) = repo.adapt_again().changes.warnings

    assert warning.startswith("The override file hides './a.conf'")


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
    repo.write({"artisan": "#!/usr/bin/env php", "Pulumi.yaml": "name: app"})
    repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})

    (advice,) = review.MissingValues(
        repo.draft.application, repo.folder, repo.folder
    ).list_advice()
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


WEB = {"build": ".", "volumes": [".:/app"]}
UNPROVEN = [
    ("./static/avatars", "/app/static/avatars", "static/avatars/default.png"),
    ("./db", "/app/db", "db/schema.rb"),
    ("./wp-content", "/app/wp-content", "wp-content/index.php"),
    ("~/shop/uploads", "/app/uploads", "other"),
]


@pytest.mark.parametrize(("source", "target", "file"), [*UNPROVEN, (".", "/srv", "a")])
def test_a_mount_without_proof_is_refused_until_it_has_an_answer(
    repo, source, target, file
):
    repo.write({file: "x"})
    web = {"build": ".", "volumes": [f"{source}:{target}"]}

    with pytest.raises(compose.ComposeError, match=r"services\.web\.volumes"):
        repo.adapt({"web": web}, choices.ask_nobody)

    assert f"# Open choice: Service 'web' mounts '{source}'" in repo.override
    assert len(repo.adapt_again().changes.open_choices) == 1
    repo.adapt({"web": web}, answer("code", "none"))
    changes = repo.adapt_again().changes
    assert (changes.open_choices, changes.warnings) == ([], [])


@pytest.mark.parametrize(("source", "target", "file"), UNPROVEN)
def test_the_answer_data_keeps_a_folder_and_its_committed_files(
    repo, source, target, file
):
    repo.write({file: "x"})
    web = {"build": ".", "volumes": [f"{source}:{target}"]}

    services = repo.adapt({"web": web}, answer("data"))

    assert [mount["Target"] for mount in services["web"].volumes] == [target]
    lines = ignores.plan_images(
        repo.draft.application.project, [], repo.draft.changes.data_folders
    )
    assert lines == {repo.folder / ".dockerignore": []}


@pytest.mark.parametrize(("source", "target", "file"), UNPROVEN)
def test_a_second_run_warns_of_a_mount_that_was_removed_without_proof(
    repo, source, target, file
):
    repo.write({file: "x"})
    web = {"build": ".", "volumes": [".:/app", f"{source}:{target}"]}
    repo.plan({"web": web}, choices.ask_nobody, {})
    removal = "services:\n  web:\n    volumes: !reset []\n"
    repo.replace_override(removal)

    code, other = list_second_warnings(repo)

    label = re.search("add '(.*?)'", code)[1] + re.search("append '(.*?)'", other)[1]
    assert label.endswith(f": /app,{target}")
    repo.replace_override(removal + f"    deploy:\n      labels:\n        {label}")
    assert list_second_warnings(repo) == []


def list_second_warnings(repo):
    """List the warnings of a second run, followed by those of its preview."""
    again = repo.adapt_again()
    notices = again.application.model.warnings
    return again.changes.warnings + [
        str(item) for item in notices if not item.is_harmless
    ]


@pytest.mark.parametrize(
    ("own", "other"),
    [
        ([], "./pictures:/www"),
        (["sockets:/app/tmp/sockets"], "sockets:/app/tmp/sockets"),
    ],
)
def test_shared_files_stay_shared_and_an_older_override_gets_a_warning(
    repo, own, other
):
    repo.write({} if own else {".gitignore": "pictures/", "pictures/local.png": "x"})
    web = {"build": ".", "volumes": [".:/app", *own]}
    written = {"web": web, "proxy": {"image": "nginx", "volumes": [other]}}

    services = repo.adapt(written, choices.ask_nobody, volumes={"sockets": None})

    (shared,) = list_mounts(services["proxy"]).values()
    assert list(list_mounts(services["web"]).values()) == [shared]

    repo.replace_override("services: {web: {volumes: !reset []}}")
    removal, separation = repo.adapt_again().changes.warnings
    label = re.search("add '(.*?)'", removal)[1]
    line = re.search("Add '(.*?)'", separation)[1]
    fixed = repo.replace_override(
        f"services:\n web:\n  deploy: {{labels: {{{label}}}}}\n  volumes: !override\n  {line}"
    )
    assert fixed["web"].mounts == services["web"].mounts
    assert repo.adapt_again().changes.warnings == []


def test_a_databases_files_and_a_proxys_configuration_are_not_shared(repo):
    repo.write({"nginx/a.conf": "a", ".gitignore": "data/"})
    db = {"image": "postgres:17", "volumes": ["./data/pg:/var/lib/postgresql/data"]}
    proxy = {"image": "nginx", "volumes": ["./nginx:/etc/nginx/conf.d:ro"]}

    services = repo.adapt({"web": WEB, "db": db, "proxy": proxy}, choices.ask_nobody)

    assert services["web"].mounts == []
    assert repo.adapt_again().changes.warnings == []


def test_a_data_folder_inside_another_stays_shared(repo):
    web = {"image": "x", "volumes": ["./data:/data"]}
    proxy = {"image": "nginx", "volumes": ["./data/public:/www"]}

    services = repo.adapt({"web": web, "proxy": proxy}, answer("server", "server"))

    assert (
        list_mounts(services["web"])["/data/public"]
        == list_mounts(services["proxy"])["/www"]
    )
    assert [notice for notice in repo.model.warnings if not notice.is_harmless] == []


def test_a_writable_file_stays_mounted_with_a_warning(repo):
    repo.write({"orders.json": "[]"})
    web = {"build": ".", "volumes": [".:/app", "./orders.json:/app/orders.json"]}

    services = repo.adapt({"web": web}, choices.ask_nobody)

    assert len(services["web"].configs) == len(repo.draft.changes.open_choices) == 1
    (warning,) = [notice for notice in repo.model.warnings if not notice.is_harmless]
    assert "read-only" in warning.reason


def test_proven_code_without_a_sign_of_data_is_removed_with_a_warning(repo):
    repo.write({".gitignore": ".env\r\n\r\n*.log\r\n", "storage/s3.py": "x"})

    services = repo.adapt({"web": WEB}, choices.ask_nobody)

    assert services["web"].mounts == []
    (warning,) = repo.draft.changes.warnings
    assert warning.startswith("Each release deletes the files that services write")


def test_proven_code_with_a_sign_of_data_waits_for_an_answer(repo):
    repo.write({".gitignore": "media/"})

    with pytest.raises(compose.ComposeError, match=r"services\.web\.volumes"):
        repo.adapt({"web": WEB}, choices.ask_nobody)

    assert list_mounts(repo.enable_suggestions()["web"]) == {"/app/media": "app_media"}


def test_a_shared_volume_is_suggested_for_both_services_beside_a_doubtful_folder(repo):
    repo.write({"media/a.png": "a", "static/a.png": "a"})
    nginx = {"image": "nginx", "volumes": ["./media:/media:ro", "./static:/static:ro"]}

    repo.plan({"web": WEB, "nginx": nginx}, choices.ask_nobody, {})

    assert re.findall(r"- \W?media:([\w/]+)", repo.override) == ["/app/media", "/media"]
    with pytest.raises(compose.ComposeError, match="must not be a writable mount"):
        repo.enable_suggestions()


def test_a_folder_with_only_a_placeholder_is_suggested_at_any_depth(repo):
    repo.write({"app/static/uploads/.gitkeep": "", "lib/tasks/.keep": ""})

    services = repo.adapt({"web": WEB})

    assert list(list_mounts(services["web"])) == ["/app/app/static/uploads"]


def test_a_lowercase_dockerfile_is_read_as_docker_reads_it(repo):
    (repo.folder / "Dockerfile").rename(repo.folder / "dockerfile")

    assert repo.adapt({"web": WEB}, choices.ask_nobody)["web"].mounts == []
    assert repo.model.builds["web"].dockerfile == "dockerfile"


def test_a_wrong_data_folder_is_asked_for_again(repo):
    user = answer("/app/bills", "main.py", "bils", "no", "./bills/", "yes")

    services = repo.adapt({"web": WEB}, user)

    assert list_mounts(services["web"]) == {"/app/bills": "app_bills"}


def test_code_inside_an_image_volume_is_fresh_and_the_rest_is_kept(repo):
    repo.write({"Dockerfile": "FROM x\nCOPY . /srv/app\nVOLUME /srv"})

    web = repo.adapt({"web": {"build": ".", "volumes": [".:/srv/app"]}})["web"]

    assert list_mounts(web) == {"/srv/app": "volume"}
    assert web.labels[homes.EPHEMERAL_LABEL] == "/srv/app"
