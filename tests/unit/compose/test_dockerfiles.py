"""The base image and the `VOLUME` paths of a Dockerfile."""

import pytest

from azure_swarm.compose import conversion, dockerfiles

ARGUMENTS = {"GIVEN": "/given"}
_STAGES = (
    "FROM scratch AS Base\nVOLUME /base\nFROM scratch AS tools\nVOLUME /tools\n"
    "FROM --platform=linux/amd64 base\nVOLUME /last\n"
)
CASES = {
    "both forms": (
        'FROM scratch\nvolume /a /b/\nVOLUME ["/c d"]',
        "",
        {"/a", "/b", "/c d"},
    ),
    "saved on Windows": (
        "\ufeffFROM scratch\r\nVOLUME /a \\\r\n# A comment\r\n\r\n  /b\r\n",
        "",
        {"/a", "/b"},
    ),
    "another escape": (
        "# escape=`\nFROM scratch\nVOLUME /a `\n /b\n",
        "",
        {"/a", "/b"},
    ),
    "last stage": (_STAGES, "", {"/base", "/last"}),
    "target": (_STAGES, "tools", {"/tools"}),
    "variables": (
        "ARG BASE=scratch TOP=/top\nFROM $BASE\nARG TOP\nARG GIVEN=/unused\n"
        'ENV OLD /old\nENV NEW="$OLD/new"\nVOLUME $TOP $GIVEN ${NEW} ${UNSET:-/default}\n',
        "",
        {"/top", "/given", "/old/new", "/default"},
    ),
}
"""Dockerfiles with their target and paths. tests/client/test_dockerfiles.py builds them."""


def _read(folder, text, target=""):
    (folder / "Dockerfile").write_bytes(text.encode())
    return dockerfiles.read_stage(
        conversion.Build(folder, "Dockerfile", ARGUMENTS, target)
    )


@pytest.mark.parametrize(("text", "target", "paths"), CASES.values(), ids=CASES)
def test_the_volumes_of_the_built_stage_are_found(tmp_path, text, target, paths):
    stage = _read(tmp_path, text, target)

    assert (stage.base, stage.volumes, stage.is_complete) == ("", paths, True)


def test_a_here_document_contains_no_instructions(tmp_path):
    text = (
        "ARG V=17\nFROM postgres:${V}\nRUN python <<'END'\nfrom os import path\nEND\n"
        'RUN echo "a <<b"\nVOLUME /data\n'
    )

    stage = _read(tmp_path, text)

    assert (stage.base, stage.volumes) == ("postgres:17", {"/data"})


@pytest.mark.parametrize(
    "text", ["FROM a\nVOLUME $PGDATA", "FROM a:$TAG", "FROM a\nVOLUME [", ""]
)
def test_a_dockerfile_that_cannot_be_evaluated_is_incomplete(tmp_path, text):
    stage = _read(tmp_path, text)

    assert (stage.volumes, stage.is_complete) == (set(), False)
