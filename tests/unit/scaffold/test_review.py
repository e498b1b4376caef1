"""What `init` asks on a terminal, and what it reports as open, backed up and missing."""

import json
import os
import re
import shutil
import subprocess

import pytest
import yaml

from azure_swarm import compose, scaffold
from azure_swarm.components.swarm import compose_stack
from azure_swarm.engine_api import Service
from azure_swarm.scaffold import compose_files, ignores, project, review
from tests.unit.scaffold import repository

PIN = "git+https://example.org/azure-swarm.git@1234567"
SHOP = """\
services:
  web: {build: ., ports: ["8000:8000"], volumes: ["${PWD}:/app"], networks: [cache]}
  worker: {build: ., command: celery, secrets: [key], volumes: [".:/app", "./a.json:/a.json"]}
  proxy: {image: nginx, ports: ["80:80"], volumes: ["./media:/www"]}
networks: {cache: {external: true}}
secrets: {key: {external: true}}
"""
IMAGE = (
    f"{repository.COPIES_ALL}VOLUME /app\nHEALTHCHECK CMD curl http://localhost:8000"
)
FILES = {"compose.yaml": SHOP, "Dockerfile": IMAGE, "media/a.png": "x", "a.json": "1"}


def list_web_volumes(repo):
    services = scaffold.deploy(repo.folder / "deploy", "dev").all("swarm:index:Service")
    (web,) = [each.inputs["spec"] for each in services if each.name == "app_web"]
    return {mount["Target"]: mount["Source"] for mount in Service(web).volumes}


def test_open_choices_are_reported_and_their_comments_can_be_enabled(repo):
    repo.write(FILES)

    report = project.create(repo.folder, location="westus", pin=PIN)

    assert (len(report.open_choices), report.backed_up) == (3, [])
    assert list(report.stacks) == ["dev", "test", "prod"]
    assert "HEALTHCHECK" in str(report.warnings)
    assert "is mounted read-only" in str(report.warnings)
    external = [line.partition(" must")[0] for line in report.missing]
    assert external == ["The external network cache", "The external secret key"]
    with pytest.raises(compose.ComposeError, match="writable mount"):
        list_web_volumes(repo)

    file = repo.folder / "deploy/compose.override.yaml"
    file.write_text(re.sub(r"(?m)^#(?! \S)", "", file.read_text()))
    assert list_web_volumes(repo) == {"/app/media": "app_media"}


def test_a_choice_without_a_suggestion_is_answered_as_the_header_says(repo):
    text = "services: {web: {build: ., ports: ['80:80'], volumes: ['./pics:/pics']}}"
    repo.write({"compose.yaml": text, "pics/a.png": "x"})

    report = project.create(repo.folder, location="westus", pin=PIN)

    assert (len(report.open_choices), len(report.stacks)) == (1, 3)
    assert not re.search("pics|volumes|tmpfs", str(report.warnings))
    with (repo.folder / "deploy/compose.override.yaml").open("a") as file:
        file.write("services: {web: {volumes: !override ['pics:/pics']}}\n")
        file.write("volumes: {pics: {}}")
    assert list_web_volumes(repo) == {"/pics": "app_pics"}


def test_a_terminal_is_asked_and_the_image_volume_does_not_keep_code(repo, monkeypatch):
    repo.write({**FILES, "bills/.keep": ""})
    keyboard, terminal = os.openpty()
    with open(keyboard, "wb", buffering=0) as keys, open(terminal) as stdin:
        monkeypatch.setattr("sys.stdin", stdin)
        keys.write(b"\n\nbills\nyes\n\x04")

        report = project.create(repo.folder, location="westus", pin=PIN)

    assert (report.open_choices, report.backed_up) == ([], ["app_bills", "app_media"])
    assert list_web_volumes(repo) == {
        "/app/bills": "app_bills",
        "/app/media": "app_media",
    }


def test_the_advice_for_external_objects_deploys_them(repo):
    repo.write({**FILES, "key.txt": "x"})
    repo.adapt(**yaml.safe_load(SHOP))

    repo.replace_override(
        f"{repo.override}\nnetworks: {{cache: {{external: false}}}}\n"
        "secrets: {key: {external: false, file: key.txt}}"
    )

    assert compose_stack.list_external(repo.model) == set()


def find_missing(repo, prod):
    web = {"image": "x:${TAG:?}", "env_file": ["a.env", "b.env"], "secrets": ["a", "b"]}
    repo.write({"a.env": "APP_DEBUG=true\nNAME=dev", "a.txt": "x"})
    repo.adapt({"web": web}, secrets={"a": {"file": "a.txt"}, "b": {"file": "b.txt"}})
    repo.write(
        {
            "deploy/Pulumi.yaml": "name: app",
            "deploy/Pulumi.prod.yaml": json.dumps({"config": prod}),
        }
    )
    return review.MissingValues(
        repo.draft.application, repo.folder / "deploy", repo.folder
    )


def test_debug_settings_of_a_file_to_import_are_named(repo):
    missing = find_missing(repo, {})

    (warning,) = missing.list_warnings()
    assert (
        "a.env has development settings, which can expose secrets: APP_DEBUG."
        in warning
    )
    # One variable, two env files and two secrets.
    assert len(list(missing.list_advice())) == 5


def test_values_that_prod_stores_are_not_missing(repo):
    hidden = {"secure": "v1:x"}
    prod = {
        "app:envFiles": {"../a.env": hidden, "../b.env": hidden},
        "app:secrets": {"app_a": hidden, "b": hidden},
        "app:variables": {"TAG": "1"},
    }

    missing = find_missing(repo, prod)

    assert [*missing.list_advice(), *missing.list_warnings()] == []


WEB = "services:\n  web: {build: ., ports: ['80:80'], %s}\n"


@pytest.mark.parametrize(
    ("used", "unused", "source"),
    [
        ("compose.prod.yaml", "compose.yaml", "files"),
        ("compose.prod.yaml", "compose.base.yaml", "files"),
        ("compose.yaml", "ops/compose.prod.yaml", "files"),
        ("compose.yaml", "compose.override.yaml", "./files"),
    ],
)
def test_the_data_of_an_unused_file_is_reported_with_a_way_to_keep_it(
    repo, used, unused, source
):
    rest = "  cache: {image: redis}\nvolumes: {files: {}}"
    repo.write({used: WEB % "", unused: WEB % f"volumes: ['{source}:/files']" + rest})

    warning, *_ = project.create(repo.folder, location="westus", pin=PIN).warnings

    assert "the volume at /files of 'web'" in warning
    assert "the service 'cache'" in warning
    shutil.rmtree(repo.folder / "deploy")
    files = re.findall(r"--file (\S+)", warning)
    project.create(repo.folder, files, location="westus", pin=PIN)
    assert list(list_web_volumes(repo)) == ["/files"]


def test_an_unused_file_with_only_code_mounts_and_tools_gets_no_warning(repo):
    text = WEB % "volumes: ['.:/app', '/app/node_modules']" + "  db: {image: adminer}"
    repo.write({"compose.yaml": text, "compose.prod.yaml": WEB % ""})

    chosen = [repo.folder / "compose.prod.yaml"]

    assert list(compose_files.list_warnings(repo.folder, chosen)) == []


@pytest.mark.parametrize(
    ("keys", "ignored", "is_reported"),
    [
        ({}, "", True),
        ({}, ".env", False),
        ({"env_file": ".env"}, "", False),
        ({"volumes": ["./.env:/app/.env:ro"]}, "", False),
    ],
)
def test_a_service_that_loses_its_copy_of_dotenv_is_reported(
    repo, keys, ignored, is_reported
):
    repo.write({".env": "KEY=1", ".dockerignore": ignored})

    repo.adapt({"web": {"build": ".", **keys}})

    assert ("env_file: .env" in str(repo.draft.changes.warnings)) == is_reported


@pytest.mark.parametrize("mount", ["./.env:/app/.env", "./web.env:/app/.env:ro"])
def test_a_clone_without_a_mounted_env_file_runs_init_and_the_tests(repo, mount):
    repo.write({"compose.yaml": WEB % f"volumes: ['{mount}']"})

    report = project.create(repo.folder, location="westus", pin=PIN)

    assert "create this env_file" in str(report.missing)
    assert mount[1:].partition(":")[0] in report.appended[".gitignore"]
    assert list_web_volumes(repo) == {}
    deployed = compose.load([repo.folder / "compose.yaml"], "app", environment={})
    with pytest.raises(compose.ComposeError, match="does not exist"):
        compose.attach_local_files(deployed)


def test_a_new_override_file_publishes_port_80_again(repo):
    repo.write({"compose.yaml": "services: {web: {build: ., ports: ['8000']}}"})
    project.create(repo.folder, location="westus", pin=PIN)
    (repo.folder / "deploy/compose.override.yaml").unlink()

    assert project.create(repo.folder).entry_points == ["80/tcp of web"]


@pytest.mark.parametrize(
    "mount",
    [
        "./php.${MODE:-dev}.ini:/php.ini:rw,z",
        {"type": "bind", "source": "./php.${MODE:-dev}.ini", "target": "/php.ini"},
    ],
)
def test_variables_still_choose_a_file_a_stage_and_an_image(repo, mount):
    repo.write({"php.dev.ini": "a", "php.prod.ini": "b"})
    repo.write({"Dockerfile": "FROM x AS dev\nFROM x AS prod"})
    build = {"context": ".", "target": "${MODE:-dev}"}
    web = {"build": build, "volumes": [mount, ".:/app"]}
    worker = {"image": "x:${MODE:-dev}", "volumes": [".:/app"]}
    repo.adapt({"web": web, "worker": worker})

    repo.write({".env": "MODE=prod"})

    assert "php-prod" in str(repo.read()["web"].configs)
    assert "\nFROM prod\n" in repo.model.builds["web"].dockerfile_inline
    assert repo.model.builds["worker"].dockerfile_inline.startswith("FROM x:prod\n")


def test_a_committed_dotenv_stays_a_file_of_defaults(repo):
    repo.write({".env": "SECRET=changeme", ".dockerignore": ".git"})
    subprocess.run(["git", "add", ".env"], cwd=repo.folder, check=True)

    services = repo.adapt({"web": {"build": ".", "volumes": [".:/app"]}})

    assert services["web"].environment == []
    assert "keep passwords out of this committed file" in str(repo.model.warnings)
    assert "add the line '.env'" not in str(repo.model.warnings)


@pytest.mark.parametrize("path", ["backend/.env", ".env.production"])
def test_a_committed_env_file_stays_in_the_build_context(repo, path):
    repo.write({path: "A=1"})
    subprocess.run(["git", "add", path], cwd=repo.folder, check=True)
    repo.adapt({"web": {"build": ".", "env_file": path}})

    plan = ignores.plan_images(repo.draft.application.project, [repo.folder / path])

    assert plan == {repo.folder / ".dockerignore": []}


def test_a_frontend_that_loses_its_production_variables_is_reported(repo):
    dockerfile = f"{repository.COPIES_ALL}RUN npm run build"
    repo.write({".env.production": "NEXT_PUBLIC_API=a", "Dockerfile": dockerfile})

    repo.adapt({"web": {"build": ".", "env_file": ".env.production"}})

    assert "does not get NEXT_PUBLIC_API" in str(repo.draft.changes.warnings)


@pytest.mark.parametrize(
    ("keys", "warning"),
    [
        ({}, "override the Dockerfile's DATA"),
        ({"env_file": "db.env"}, "no longer has ./.env"),
    ],
)
def test_a_dotenv_that_changes_its_effect_is_reported(repo, keys, warning):
    dockerfile = f"{repository.COPIES_ALL}ENV DATA=/data"
    repo.write({".env": "DATA=/tmp", "db.env": "A=1", "Dockerfile": dockerfile})

    repo.adapt({"web": {"build": ".", "volumes": [".:/app"], **keys}})

    assert warning in str(repo.draft.changes.warnings)


def test_a_variable_that_no_placeholder_suits_is_named(repo):
    with pytest.raises(compose.ComposeError, match="does not know the variable MODE"):
        repo.adapt({"web": {"build": ".", "volumes": ["./${MODE}.ini:/php.ini:ro"]}})


@pytest.mark.parametrize(("folder", "is_missing"), [("/tmp", False), ("/tmp/db", True)])
def test_a_host_has_tmp_but_not_its_subfolders(repo, folder, is_missing):
    repo.adapt({"web": {"image": "x", "volumes": [f"{folder}:/sockets"]}})

    assert ("on a host without" in str(repo.model.warnings)) == is_missing
