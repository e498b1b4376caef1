"""The paths of a build context that a Dockerfile can read."""

import subprocess

import pytest

from azure_swarm.compose import build_reads, conversion

FILES = (
    "db/init.sql",
    "db/.hidden",
    "web/app.py",
    "package.json",
    "package-lock.json",
    "my notes/a.txt",
)
_STAGES = (
    "FROM scratch AS Base\nCOPY package.json /\n"
    "FROM base AS db\nCOPY db /\n"
    "FROM scratch AS assets\nCOPY my* /\n"
    "FROM scratch AS web\nCOPY web /\nCOPY --from=assets /a.txt /\n"
)
CERTAIN = {
    "no copy": ("FROM scratch\nRUN make\n", set()),
    "several sources": ("FROM scratch\nCOPY db ./web/app.py /", {"db", "web/app.py"}),
    "the context": ("FROM scratch\nCOPY ./ /", {"."}),
    "a path above the context": ("FROM scratch\nCOPY ../db /web/../x", {"db"}),
    "a list": ('FROM scratch\nadd ["my notes", "/"]', {"my notes"}),
    "flags": ("FROM scratch\nCOPY --chown=$U:$G --link \\\n db $HOME/", {"db"}),
    "saved on Windows": (
        "\ufeffFROM scratch\r\nCOPY \\\r\n# db\r\n web /\r\n",
        {"web"},
    ),
    "a URL": ("FROM scratch\nADD https://example.com/a.tar db /", {"db"}),
    "a wildcard": (
        "FROM scratch\nCOPY package*.json /",
        {"package.json", "package-lock.json"},
    ),
    "a wildcard for folders": (
        "FROM scratch\nCOPY d?/* /",
        {"db/init.sql", "db/.hidden"},
    ),
    "a wildcard without a match": ("FROM scratch\nCOPY yarn.lock* /", set()),
    "a bind mount": (
        "FROM scratch\nRUN --mount=type=bind,source=db,target=/x ls",
        {"db"},
    ),
    "a mount without a type": (
        "FROM scratch\nRUN --mount=SRC=web,target=/x ls",
        {"web"},
    ),
    "a mount without a source": ("FROM scratch\nRUN --mount=target=/x ls", {"."}),
    "other mounts": (
        "FROM scratch\nRUN --mount=type=cache,target=$HOME --mount=type=secret,id=a ls",
        set(),
    ),
    "a mounted stage": (
        "FROM scratch AS a\nCOPY db /\nFROM scratch\nRUN --mount=from=a,target=/x ls",
        {"db"},
    ),
    "a numbered stage": (
        "FROM scratch\nCOPY db /\nFROM scratch\nCOPY --from=0 / /",
        {"db"},
    ),
    "a stage in a variable": (
        "ARG B=a\nFROM scratch AS a\nCOPY db /\nFROM ${B}\n",
        {"db"},
    ),
    "the last stage": (_STAGES, {"web", "my notes"}),
    "Docker's syntax": (
        "# syntax=docker/dockerfile:1\nFROM scratch\nCOPY db /",
        {"db"},
    ),
}
DOUBTS = {
    "a variable": "FROM scratch\nARG D=db\nCOPY $D /",
    "a variable in a folder": "FROM scratch\nCOPY db/${NAME} /",
    "a variable in a mount": "FROM scratch\nRUN --mount=source=$D,target=/x ls",
    "a variable as a mount's type": "FROM scratch\nRUN --mount=type=$T,target=/x ls",
    "a variable as a mount's stage": "FROM scratch\nRUN --mount=from=$S,target=/x ls",
    "a quoted mount": 'FROM scratch\nRUN --mount="source=my notes",target=/x ls',
    "an unknown base": "FROM scratch AS a-amd64\nFROM a-${TARGETARCH}\n",
    "a set of characters": "FROM scratch\nCOPY [^w]b /",
    "a recursive wildcard": "FROM scratch\nCOPY --parents **/*.sql /",
    "a quoted source": "FROM scratch\nCOPY 'db' /",
    "a here-document": "FROM scratch\nRUN <<EOF\necho \\\nEOF\nCOPY db /\nRUN <<EOF\nEOF\n",
    "a here-document as a source": "FROM scratch\nCOPY <<EOF db /\nEOF\n",
    "a link": "FROM scratch\nCOPY link /",
    "a link on the way": "FROM scratch\nCOPY link/init.sql /",
    "a link that a wildcard finds": "FROM scratch\nCOPY l* /",
    "a mounted link": "FROM scratch\nRUN --mount=source=link,target=/x ls",
    "ONBUILD in a stage": "FROM scratch AS a\nONBUILD COPY db /\nFROM a\n",
    "an unknown instruction": "FROM scratch\nINCLUDE other\n",
    "another frontend": "# syntax = example.com/frontend\nFROM scratch\n",
    "another escape": "# escape=`\nFROM scratch\n",
    "two stages of one name": "FROM scratch AS a\nFROM scratch AS a\nFROM a\n",
    "no stage": "",
}


@pytest.fixture
def context(tmp_path):
    for name in FILES:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(name)
    (tmp_path / "link").symlink_to("db")
    return tmp_path


def _build(context, text, target="", args=None, **options):
    (context / "Dockerfile").write_text(text)
    return conversion.Build(context, "Dockerfile", args or {}, target, options=options)


@pytest.mark.parametrize(("text", "paths"), CERTAIN.values(), ids=CERTAIN)
def test_a_dockerfile_reads_what_it_names(context, text, paths):
    assert build_reads.find(_build(context, text)).list_relevant({}) == paths


@pytest.mark.parametrize("text", DOUBTS.values(), ids=DOUBTS)
def test_in_doubt_a_dockerfile_reads_everything(context, text):
    assert build_reads.find(_build(context, text)).list_relevant({}) == {"."}


def test_a_target_reads_only_through_the_stages_that_lead_to_it(context):
    reads = build_reads.find(_build(context, _STAGES, "db"))

    assert reads.list_relevant({}) == {"package.json", "db"}


@pytest.mark.parametrize(
    ("has_triggers", "paths"),
    [
        ({"node:22": False, "nginx": False}, {"web"}),
        ({"node:22": True, "nginx": False}, {"."}),
        ({"nginx": False}, {"."}),
    ],
    ids=["plain", "ONBUILD", "unreadable"],
)
def test_the_base_of_any_stage_can_read_everything(context, has_triggers, paths):
    text = "ARG V=20\nFROM node:$V\nCOPY web /\nFROM nginx\nCOPY --from=0 / /\n"

    reads = build_reads.find(_build(context, text, args={"V": "22"}))

    assert reads.list_relevant(has_triggers) == paths


@pytest.mark.parametrize("name", ["nginx", "docker.io/library/nginx:latest"])
def test_a_context_that_replaces_a_base_is_a_doubt(context, name):
    contexts = {name: "docker-image://other"}

    reads = build_reads.find(
        _build(context, "FROM nginx", additional_contexts=contexts)
    )

    assert reads.list_relevant({"nginx": False}) == {"."}


def _git(folder, *arguments):
    identity = ["-c", "user.name=a", "-c", "user.email=a@example.org"]
    subprocess.run(["git", *identity, *arguments], cwd=folder, check=True)


def _list_submodules(build):
    return build_reads.list_submodules(build, build_reads.find(build).paths)


@pytest.fixture
def clone(context):
    """A repository with two submodules that are not checked out."""
    _git(context, "init", "-q")
    (context / ".gitmodules").touch()
    for name in ("web/theme", "manual"):
        (context / name).mkdir()
        _git(
            context, "update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},{name}"
        )
    return context


@pytest.mark.parametrize(
    ("source", "ignored", "submodules"),
    [
        (".", "", ["manual", "web/theme"]),
        (".", "manual", ["web/theme"]),
        (".", "manual\n!manual/a.txt", ["manual", "web/theme"]),
        ("web", "", ["web/theme"]),
        ("web/theme/css/*.css", "", ["web/theme"]),
        ("web/${THEME}", "", ["web/theme"]),
        ("db", "", []),
    ],
)
def test_a_build_reads_the_submodules_that_it_copies(
    clone, source, ignored, submodules
):
    (clone / ".dockerignore").write_text(ignored)

    found = _list_submodules(_build(clone, f"FROM nginx\nCOPY {source} /"))

    assert found == [clone / name for name in submodules]


@pytest.mark.parametrize(
    ("folder", "dockerfile"),
    [("manual/site", "Dockerfile"), ("db", "../manual/Dockerfile")],
)
def test_a_context_or_a_dockerfile_may_be_in_a_submodule(clone, folder, dockerfile):
    build = conversion.Build(clone / folder, dockerfile, {}, "")

    assert _list_submodules(build) == [clone / "manual"]
