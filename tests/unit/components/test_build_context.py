"""The hash of a build context: what Docker would send to a build, and nothing else."""

import errno
import os
import pathlib

import pytest

from azure_swarm.components import inputs
from azure_swarm.components.registry import build_context
from azure_swarm.compose import dockerignore


@pytest.fixture
def context(tmp_path):
    """Return a build context."""
    (tmp_path / "Dockerfile").write_text("FROM debian:bookworm-slim\n")
    (tmp_path / "run").write_text("#!/bin/sh\n")
    return tmp_path


def test_other_content_changes_the_hash(context):
    before = build_context.hash_context(context)
    (context / "run").write_text("#!/bin/sh\nexit 1\n")

    assert build_context.hash_context(context) != before


def test_an_executable_bit_changes_the_hash(context):
    before = build_context.hash_context(context)
    (context / "run").chmod(0o755)

    assert build_context.hash_context(context) != before


def test_another_link_target_changes_the_hash(context):
    (context / "link").symlink_to("run")
    before = build_context.hash_context(context)
    (context / "link").unlink()
    (context / "link").symlink_to("Dockerfile")

    assert build_context.hash_context(context) != before


def test_timestamps_and_leftovers_do_not_change_the_hash(context):
    before = build_context.hash_context(context)
    (context / "__pycache__").mkdir()
    (context / "__pycache__" / "run.pyc").write_bytes(b"1")
    (context / ".DS_Store").write_bytes(b"1")
    os.utime(context / "run", (1, 1))

    assert build_context.hash_context(context) == before


# Compared with the matcher of Docker's client (moby/patternmatcher).
@pytest.mark.parametrize(
    ("patterns", "path", "ignored"),
    [
        ("node_modules", "node_modules/left/pad.js", True),
        ("node_modules", "web/node_modules", False),
        ("**/node_modules", "web/node_modules/x", True),
        ("**/node_modules", "node_modules", True),
        ("*.log", "a.log", True),
        ("*.log", "logs/a.log", False),
        ("**/*.log", "logs/a.log", True),
        ("logs/**", "logs", False),
        ("logs/**", "logs/a/b", True),
        ("/./logs/", "logs/a", True),
        ("logs/*\n!logs/keep", "logs/keep/a", False),
        ("!logs/keep\nlogs/*", "logs/keep/a", True),
        ("# logs\n\n  .git  ", ".git", True),
        ("# logs", "# logs", False),
        ("a?c", "abc", True),
        ("a?c", "a/c", False),
        ("[a-c]x", "bx", True),
        ("\\[a]", "[a]", True),
        ("a.c", "abc", False),
    ],
)
def test_paths_are_ignored_as_docker_ignores_them(patterns, path, ignored, tmp_path):
    (tmp_path / ".dockerignore").write_text(patterns)

    assert (path in dockerignore.Ignored(tmp_path / ".dockerignore")) is ignored


def test_ignored_files_do_not_change_the_hash_but_exceptions_do(context):
    (context / ".dockerignore").write_text("logs\n!logs/keep\n")
    (context / "logs").mkdir()
    before = build_context.hash_context(context)
    (context / "logs/a").write_text("a")
    ignored = build_context.hash_context(context)
    (context / "logs/keep").write_text("a")

    assert before == ignored != build_context.hash_context(context)


def test_a_dockerfile_may_have_a_list_of_its_own(context):
    (context / ".dockerignore").write_text("run\n")
    (context / "Dockerfile.dockerignore").write_text("other\n")
    before = build_context.hash_context(context, dockerfile=context / "Dockerfile")
    (context / "other").write_text("x")
    same = build_context.hash_context(context, dockerfile=context / "Dockerfile")
    (context / "run").write_text("x")

    assert (
        before
        == same
        != build_context.hash_context(context, dockerfile=context / "Dockerfile")
    )


def test_a_pattern_that_docker_refuses_is_refused_with_its_file(context):
    (context / ".dockerignore").write_text("[z-a]\n")

    with pytest.raises(inputs.ComponentError) as refused:
        build_context.hash_context(context)

    assert str(refused.value) == (
        f"{context}/.dockerignore: every line must be a pattern such as '**/*.log'; got '[z-a]'."
    )


@pytest.fixture
def closed(context, monkeypatch):
    """Return a folder in the context that only its owner may read, as a database makes its own.

    Root may read any.
    """
    folder = context / "data"
    scan = os.scandir
    folder.mkdir()

    def refuse(path):
        if pathlib.Path(path) == folder:
            raise PermissionError(errno.EACCES, "Permission denied", str(path))
        return scan(path)

    monkeypatch.setattr(os, "scandir", refuse)
    return folder


@pytest.mark.parametrize(
    "patterns", ["data", "*\n!run", "*\n!run\n!src/**/*.py", "**\n!database"]
)
def test_an_ignored_folder_need_not_be_readable(patterns, closed):
    (closed.parent / ".dockerignore").write_text(patterns)

    assert build_context.hash_context(closed.parent)


def test_a_folder_that_a_build_cannot_read_is_refused_with_its_path(closed):
    with pytest.raises(inputs.ComponentError) as refused:
        build_context.hash_context(closed.parent)

    assert (
        str(refused.value)
        == f"{closed} must be readable, or excluded by .dockerignore; got 'Permission denied'."
    )


@pytest.mark.parametrize("exception", ["a/b/kept", "a/*/kept", "**/kept", "a/b"])
def test_exceptions_are_found_in_ignored_folders(exception, context):
    (context / ".dockerignore").write_text(f"*\n!{exception}\n")
    (context / "a/b").mkdir(parents=True)
    before = build_context.hash_context(context)
    (context / "a/b/kept").write_text("a")

    assert build_context.hash_context(context) != before
