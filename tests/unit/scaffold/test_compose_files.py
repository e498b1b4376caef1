"""The compose files that `init` chooses."""

import subprocess

import pytest

from azure_swarm import hints, operate
from azure_swarm.scaffold import choices, compose_files

WHOLE = "services: {web: {image: a, ports: ['80:80']}}"
WITH_DB = "services: {web: {image: a, ports: ['80:80']}, db: {image: b}}"
PART = "services: {web: {restart: always}}"
BASE = "compose.yaml"
PROD = "compose.prod.yaml"
OVERRIDE = "compose.override.yaml"


def choose(repo, files):
    repo.write(files)
    subprocess.run(["git", "add", "."], cwd=repo.folder, check=True)
    chosen = compose_files.choose(repo.folder, choices.ask_nobody)
    return [str(file.relative_to(repo.folder)) for file in chosen]


@pytest.mark.parametrize(
    ("files", "chosen"),
    [
        ({"docker-compose.yml": WHOLE, "compose.yml": WHOLE}, ["compose.yml"]),
        ({BASE: WITH_DB, PROD: WHOLE}, [PROD]),
        (
            {BASE: WHOLE, "docker-compose-production.yml": WHOLE},
            ["docker-compose-production.yml"],
        ),
        ({BASE: WHOLE, "compose-deploy.yml": WHOLE}, ["compose-deploy.yml"]),
        ({BASE: WHOLE, PROD: PART}, [BASE, PROD]),
        (
            {BASE: WITH_DB, PROD: "services: {web: {image: a, depends_on: [db]}}"},
            [BASE, PROD],
        ),
        (
            {BASE: WITH_DB, PROD: WHOLE, "Makefile": f"up -f {BASE} -f {PROD}"},
            [BASE, PROD],
        ),
        (
            {BASE: WITH_DB, PROD: WHOLE, "up.sh": f"-f {BASE} \\\n  -f {PROD}"},
            [BASE, PROD],
        ),
        (
            {BASE: WITH_DB, PROD: WHOLE, "a.env": f"COMPOSE_FILE={BASE}:{PROD}"},
            [BASE, PROD],
        ),
        ({BASE: WITH_DB, PROD: WHOLE, "README": f"-f {BASE} up\n-f {PROD} up"}, [PROD]),
        (
            {
                "compose.base.yaml": WITH_DB,
                PROD: WHOLE,
                "up": f"compose.base.yaml -f {PROD}",
            },
            ["compose.base.yaml", PROD],
        ),
        (
            {BASE: WITH_DB, f"a/{PROD}": PART, "up": f"{BASE} -f a/{PROD}"},
            [BASE, f"a/{PROD}"],
        ),
        ({BASE: WITH_DB, PROD: WHOLE, OVERRIDE: PART}, [BASE, PROD]),
        ({BASE: WHOLE, "compose.products.yaml": WHOLE}, [BASE]),
        ({BASE: WHOLE, OVERRIDE: PART}, [BASE]),
        ({BASE: "services: {web: {image: a}}", OVERRIDE: WHOLE}, [BASE, OVERRIDE]),
        (
            {
                BASE: WHOLE.replace("image", "secrets: [key], image"),
                OVERRIDE: "secrets: {key: {file: a}}",
            },
            [BASE, OVERRIDE],
        ),
        ({"local.yml": WHOLE, "production.yml": WHOLE}, ["production.yml"]),
        (
            {"docker/compose.yaml": WHOLE, ".devcontainer/compose.yaml": WHOLE},
            ["docker/compose.yaml"],
        ),
        ({BASE: WHOLE, "production.yml": "adapter: postgresql"}, [BASE]),
    ],
)
def test_the_files_for_production_are_chosen(repo, files, chosen):
    assert choose(repo, files) == chosen


def test_several_equal_candidates_are_refused(repo, monkeypatch):
    monkeypatch.setenv(hints.VARIABLE, '{"program": "azure-swarm"}')

    with pytest.raises(
        operate.ToolError, match=r"Candidates: a/compose\.yaml, b/compose\.yaml"
    ):
        choose(repo, {"a/compose.yaml": WHOLE, "b/compose.yaml": WHOLE})


def test_the_search_ends_at_the_top_of_the_repository(repo):
    (repo.folder.parent / BASE).touch()

    assert compose_files.find_root(repo.folder) == repo.folder


def test_a_production_file_in_utf_16_is_found(repo):
    (repo.folder / PROD).write_text(WHOLE, "utf-16")

    assert choose(repo, {BASE: WITH_DB}) == [PROD]
