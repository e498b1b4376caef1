"""Which files of a build a volume hides, and whether they are code or seed files."""

import subprocess

import pytest

from azure_swarm import compose
from azure_swarm.components.swarm.volumes import volume_files

_APP = "FROM python\nWORKDIR /app\nCOPY . .\n"
_BUILD = "FROM golang AS build\nWORKDIR /src\nCOPY src .\nRUN make\nFROM scratch\n"
_SERVER = (
    f'{_BUILD}COPY --from=build /out/server /server\nCMD ["/server", "/data/db"]\n'
)
_SOURCE = "src/main.py"
_SEED = "seed/first.txt"
CODE = {
    "whole context": ("FROM python\nCOPY . /app\nCOPY start /", "/app"),
    "parent folder": ("FROM python\nCOPY . /srv/app", "/srv"),
    "working directory": ("FROM node\nWORKDIR /data\nCOPY src/*.py ./", "/data"),
    "subfolder": (_APP, "/app/src"),
    "beside a wrapper": (
        "FROM nginx\nCOPY start /\nCOPY src /site\nENTRYPOINT /start",
        "/site",
    ),
    "beside a binary": (f"{_SERVER}COPY --from=build /src/dist /site", "/site"),
    "theme": (
        "FROM wordpress\nCOPY start /\nCOPY src /var/www/html/a",
        "/var/www/html",
    ),
    "inherited directory": ("FROM wordpress\nCOPY src themes/a", "/var/www/html"),
    "nowhere else": ("FROM nginx\nCOPY start /etc/nginx/\nCOPY src /site", "/site"),
    "through a stage": (f"{_BUILD}COPY --from=build /src /app", "/app"),
    "compiled": (f"{_BUILD}COPY --from=build /out/server /app/", "/app"),
    "beside configuration": (
        f"{_BUILD}COPY --from=0 /src/main /app/\nCOPY seed /app",
        "/app",
    ),
    "created before the build": (
        f"{_APP}RUN mkdir dist; make\nFROM nginx\nCOPY --from=0 /app/dist /site",
        "/site",
    ),
    "numbered stage": (f"{_BUILD}COPY --from=0 /src/dist /site", "/site"),
    "mounted context": (
        "FROM golang\nRUN --mount=target=. make\nFROM scratch\nCOPY --from=0 /a /app/",
        "/app",
    ),
}
SEEDS = {
    "inside the code": (_APP, "/app/seed"),
    "beside the code": (f"{_APP}COPY seed /data", "/data"),
    "beside a script": ("FROM python\nCOPY src/main.py /\nCOPY seed /data", "/data"),
    "beside a binary": (f"{_SERVER}COPY seed /data", "/data"),
    "directory of a binary": (f"{_SERVER}WORKDIR /data\nCOPY seed .", "/data"),
    "through a stage": (f"{_APP}FROM python\nCOPY --from=0 /app /app", "/app/seed"),
    "argument": (f"{_APP}CMD python main.py --db seed/app.db", "/app/seed"),
    "alone through a stage": (
        f"{_APP}FROM node\nCOPY --from=0 /app/seed /data",
        "/data",
    ),
    "configuration": ("FROM vaultwarden/server\nCOPY seed/first.txt /data/", "/data"),
    "database": ("FROM redis\nWORKDIR /data\nCOPY seed .", "/data"),
}


@pytest.fixture
def read(tmp_path):
    """A function that returns the files of a Dockerfile at a path."""
    for name in (_SOURCE, _SEED, "start"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("first")

    def read(dockerfile, path, mounted=(), service="build: ."):
        (tmp_path / "Dockerfile").write_text(dockerfile)
        file = tmp_path / "compose.yaml"
        file.write_text(f"services:\n  web:\n    {service}\n")
        model = compose.convert(compose.load([file], "notes", environment={}))
        model.image_volumes.workdirs["wordpress"] = "/var/www/html"
        return volume_files.VolumeFiles(model, "web", path, mounted)

    return read


def _notices_edit(files, file):
    before = files.hash()
    file.write_text("second")
    return files.hash() != before


@pytest.mark.parametrize("case", CODE)
def test_a_change_of_code_is_noticed(read, tmp_path, case):
    files = read(*CODE[case])

    assert files.is_code
    assert _notices_edit(files, tmp_path / _SOURCE)


@pytest.mark.parametrize("case", SEEDS)
def test_seed_files_are_not_code(read, tmp_path, case):
    files = read(*SEEDS[case])

    assert not files.is_code
    assert not _notices_edit(files, tmp_path / _SOURCE)
    assert _notices_edit(files, tmp_path / _SEED)


@pytest.mark.parametrize("path", ["/app/var", "/app/uploads", "/data", "/application"])
def test_a_folder_that_the_context_does_not_have_hides_nothing(read, path):
    files = read(_APP, path)

    assert (files.is_code, files.names) == (False, [])


@pytest.mark.parametrize(
    ("command", "is_code"),
    [
        ("mkdir /data && chown 1 /data", False),
        ("install -d -o 1 /data", False),
        ("chmod +x /data", True),
        ("mkdir /data; cc -o /data/a", True),
    ],
)
def test_a_folder_from_the_build_stage_is_code_unless_it_is_empty(
    read, command, is_code
):
    dockerfile = _SERVER.replace("RUN make", f"RUN make && {command}")
    files = read(f"{dockerfile}COPY --from=build /data /data\nWORKDIR /data", "/data")

    assert files.is_code == is_code


@pytest.mark.parametrize("header", ["#!/bin/sh", "\x7fELF"])
def test_a_program_without_a_suffix_is_code(read, tmp_path, header):
    (tmp_path / "start").write_text(header)

    assert read("FROM alpine\nCOPY start /opt/", "/opt").is_code


def test_an_index_page_is_code_only_if_its_folder_is_copied_by_name(read, tmp_path):
    (tmp_path / "seed/index.html").touch()

    assert not read(_APP, "/app/seed").is_code
    assert read("FROM nginx\nCOPY seed /site", "/site").is_code


def test_a_folder_with_a_script_is_compared_by_its_own_files(read, tmp_path):
    (tmp_path / "seed/load.js").touch()
    files = read(*SEEDS["alone through a stage"])

    assert _notices_edit(files, tmp_path / _SEED)
    assert not _notices_edit(files, tmp_path / _SOURCE)


def test_a_local_build_does_not_stand_for_the_output_of_a_stage(read, tmp_path):
    subprocess.run(["git", "init", "--quiet"], cwd=tmp_path, check=True)
    subprocess.run(["git", "add", "src"], cwd=tmp_path, check=True)

    assert _notices_edit(read(*SEEDS["alone through a stage"]), tmp_path / _SOURCE)


def test_an_untracked_cache_of_this_machine_is_not_code(read, tmp_path):
    subprocess.run(["git", "init", "--quiet"], cwd=tmp_path, check=True)
    subprocess.run(["git", "add", "start"], cwd=tmp_path, check=True)

    assert not read(_APP, "/app/src").is_code


@pytest.mark.parametrize(
    ("path", "expected"), [("/app/static", True), ("/data", False)]
)
def test_a_command_may_generate_assets_inside_the_copied_code(read, path, expected):
    assert read(f"{_APP}RUN collectstatic", path).may_be_generated == expected


@pytest.mark.parametrize(
    ("target", "path", "expected"),
    [("/app", "/app/wwwroot", True), ("/app", "/data", False), ("/", "/data", False)],
)
def test_the_output_of_a_stage_may_have_assets_in_a_subfolder(
    read, target, path, expected
):
    files = read(f"{_BUILD}COPY --from=build /published {target}", path)

    assert (files.is_code, files.may_be_generated) == (False, expected)


def test_files_in_a_deeper_mount_do_not_count(read, tmp_path):
    assert not _notices_edit(read(_APP, "/app", ["/app/seed"]), tmp_path / _SEED)
    assert not read(*CODE["parent folder"], ["/srv/app"]).is_code


@pytest.mark.parametrize("name", ["compose.yaml", "Dockerfile"])
def test_deployment_files_are_not_code(read, tmp_path, name):
    assert not _notices_edit(read(_APP, "/app"), tmp_path / name)


@pytest.mark.parametrize(("source", "counts"), [(".", False), ("src", True)])
def test_untracked_files_count_only_if_a_copy_names_them(
    read, tmp_path, source, counts
):
    subprocess.run(["git", "init", "--quiet"], cwd=tmp_path, check=True)
    subprocess.run(["git", "add", "start"], cwd=tmp_path, check=True)
    files = read(f"FROM nginx\nCOPY {source} /site", "/site")

    assert _notices_edit(files, tmp_path / _SOURCE) == counts


@pytest.mark.parametrize(("case", "counts"), [("compiled", True), ("subfolder", False)])
def test_build_arguments_count_only_for_compiled_files(read, case, counts):
    other = read(*CODE[case], service="build: {context: ., args: [MODE=fast]}")

    assert (other.hash() != read(*CODE[case]).hash()) == counts
