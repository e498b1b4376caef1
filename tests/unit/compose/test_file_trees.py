"""An archive gives the same specs as the files that it was made from, even if they are gone."""

import contextlib
import pathlib
import re
import shutil
import subprocess

import pytest

from azure_swarm import compose
from azure_swarm.compose import dockerfiles, env_sources, file_trees
from tests import checkout, variations
from tests.unit.compose import case_files

_CASES = [
    case
    for dialect in compose.Dialect
    for case in case_files.read_cases(dialect)
    if not case.refused
]
# These files mount paths that a deployment refuses, so only their conversion is compared.
_UNDEPLOYABLE = {
    "stacks/minio",
    "stacks/wordpress",
    "volumes/long",
    "volumes/long-bind",
    "volumes/short",
    "volumes/short-bind",
    "tests/day_two/mesh.yaml",
    "tests/installed/album/compose.yaml",
    "tests/installed/board/compose.yaml",
}
# A program or a test merges these files with others, which it writes.
_FRAGMENTS = (
    "components/swarm/sites/files",
    "stacks/monitoring/jobs.yaml",
    "tests/installed/notes_extras",
    "tests/unit",
)
_IGNORED_FILES = ("wordpress.env", "token.txt", "db_password.txt")


def _list_applications():
    """List the compose files of the examples and of the tests' applications."""
    paths = ["*.yaml", "*.yml", *(f":!{path}" for path in _FRAGMENTS)]
    command = ["git", "grep", "--files-with-matches", "^services:", "--", *paths]
    listed = subprocess.check_output(command, cwd=checkout.ROOT, text=True)
    return [pathlib.Path(line) for line in listed.splitlines()]


def _convert(files, tree, variables, attaches=True, **options):
    stored = env_sources.StoredFiles(tree=tree)
    project = compose.load(
        files, "st", environment=variables, allow_outside=True, stored=stored, **options
    )
    if attaches:
        compose.attach_local_files(project)
    model = compose.convert(project)
    stages = [dockerfiles.read_service_stage(model, key) for key in model.services]
    images = [(stage.base, stage.volumes, stage.health_check) for stage in stages]
    specs = (
        model.services,
        model.configs,
        model.secrets,
        model.networks,
        model.volumes,
    )
    return specs, model.builds, model.published, model.depends_on, images


def _compare(folder, files, variables, **options):
    """Require equal results before and after a folder is replaced by an archive."""
    tree = file_trees.Tree()
    with contextlib.chdir(folder.parent):
        before = _convert(files, tree, variables, **options)
        archive = tree.pack(tree.list_read(private=()))
        hidden = folder.rename(folder.with_name("hidden"))
        try:
            assert (
                _convert(files, file_trees.Tree(archive), variables, **options)
                == before
            )
        finally:
            hidden.rename(folder)


@pytest.fixture(scope="module")
def cases(tmp_path_factory):
    return shutil.copytree(
        case_files.ROOT, tmp_path_factory.mktemp("copy") / "cases", symlinks=True
    )


@pytest.mark.parametrize(
    "case", variations.sample(_CASES, every=4), ids=lambda case: case.name
)
def test_a_case_has_equal_specs_after_it_was_stored(cases, case):
    files = [cases / file.relative_to(case_files.ROOT) for file in case.files]
    variables = {"HOME": "/home/somebody", **case.environment}

    options = {"dialect": case.dialect, "profiles": case.profiles}

    _compare(
        cases, files, variables, attaches=case.name not in _UNDEPLOYABLE, **options
    )


@pytest.mark.parametrize("file", _list_applications(), ids=str)
def test_an_application_has_equal_specs_after_it_was_stored(tmp_path, file):
    folder = shutil.copytree(
        checkout.ROOT / file.parent, tmp_path / "app", symlinks=True
    )
    for name in _IGNORED_FILES:
        (folder / name).write_text("A=1")
    text = (folder / file.name).read_text()
    required = re.findall(r"\$\{(\w+):\?", text)
    required += re.findall(r"\{environment: (\w+)\}", text)
    variables = dict.fromkeys(required, "value")

    _compare(
        folder, [folder / file.name], variables, attaches=str(file) not in _UNDEPLOYABLE
    )


def test_every_kind_of_local_file_is_stored(tmp_path):
    files = {
        "compose.yaml": """
            include: [parts/cache.yaml]
            services:
              web:
                extends: {file: base.yaml, service: base}
                container_name: site
                security_opt: [seccomp=rules.json]
                env_file: web.env
                volumes: [./conf:/conf:ro, ./empty:/empty:ro, ./db.data:/data, ./run.sh:/run.sh]
            """,
        "base.yaml": "services: {base: {build: app}}",
        "parts/cache.yaml": "services: {cache: {image: 'redis:${TAG}', configs: [a]}}\n"
        "configs: {a: {file: a.bin}}",
        "parts/.env": "TAG=8",
        "parts/a.bin": "\xff\x00 http://site:80",
        "app/dockerfile": "FROM scratch\r\nVOLUME /uploads\r\n",
        "rules.json": "{}",
        "web.env": "A=1",
        "conf/sub/a.conf": "a",
        "conf/blank": "",
        "empty/.gitkeep": "",
        "db.data/.gitkeep": "",
        "run.sh": "#!/bin/sh",
    }
    folder = tmp_path / "app"
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text.encode("latin-1"))
    (folder / "run.sh").chmod(0o755)
    (folder / "conf/link.conf").symlink_to("sub/a.conf")

    _compare(folder, [folder / "compose.yaml"], {})
