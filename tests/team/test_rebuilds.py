"""Which changes rebuild an image, when several images share the repository as their context."""

import contextlib
from unittest import mock

import pytest

from azure_swarm.compose import build_reads
from tests import variations
from tests.team import starting_points
from tests.team.lab import FAST

UP = "up -s test --yes"
PROMOTE = "promote --from test -s prod --yes"
SERVICES = {
    "web": {"build": {"context": ".", "dockerfile": "web/Dockerfile"}, "deploy": FAST},
    "db": {"build": {"context": ".", "dockerfile": "db/Dockerfile"}, "deploy": FAST},
}


@starting_points.shared
def _start(lab, db="FROM base:1\nCOPY db/*.sql /\n", stacks=("test",)):
    ada = lab.start(SERVICES, {"db/Dockerfile": db, "db/init.sql": "1"}, stacks)
    ada.write("web/Dockerfile", "FROM base:1\nCOPY version /\n")
    _release(ada, "v1")
    return ada


def _release(checkout, version):
    return _edit(checkout, "version", version)


def _edit(checkout, name, text):
    checkout.write(name, text)
    checkout.commit()
    return checkout.must(UP)


def _hash_whole_contexts():
    """In this block, every file of a context counts, as with older defaults."""
    return mock.patch.object(build_reads.Reads, "list_relevant", return_value=None)


def _get_image(lab, service):
    return lab.specs("test")[f"notes_{service}"]["TaskTemplate"]["ContainerSpec"][
        "Image"
    ]


def _with_cache(checkout):
    cache = {"cache_from": ["type=gha"], "cache_to": ["type=gha,mode=max"]}
    checkout.compose(
        {
            name: {**keys, "build": keys["build"] | cache}
            for name, keys in SERVICES.items()
        }
    )


def test_a_release_from_a_new_runner_keeps_the_database_running(fast_lab):
    runner = _start(fast_lab).clone("runner")
    tasks = fast_lab.tasks("notes_db", "test")

    result = _release(runner, "v2")

    assert runner.builds == ["v2"]
    assert fast_lab.running("test")["web"] == "v2"
    assert fast_lab.tasks("notes_db", "test") == tasks
    assert "notes_db" not in result.text


@pytest.mark.long
def test_a_new_file_that_a_wildcard_matches_rebuilds_the_image(fast_lab):
    ada = _start(fast_lab)
    web = _get_image(fast_lab, "web")
    db = _get_image(fast_lab, "db")

    _edit(ada, "db/more.sql", "2")

    assert _get_image(fast_lab, "db") != db
    assert _get_image(fast_lab, "web") == web


@pytest.mark.parametrize("doubt", variations.first(["ONBUILD", "unreadable"]))
def test_in_doubt_any_file_rebuilds_the_image(fast_lab, doubt):
    fast_lab.triggers = {"other:1": ["COPY . ."]} if doubt == "ONBUILD" else {}
    fast_lab.unreadable = {"other:1"} if doubt == "unreadable" else set()
    stages = "FROM other:1\nFROM base:1\nCOPY --from=0 / /\n"
    ada = _start(fast_lab, stages)
    image = _get_image(fast_lab, "db")

    _edit(ada, "README.md", "Notes")

    assert _get_image(fast_lab, "db") != image


@pytest.mark.long
def test_a_machine_that_cannot_read_the_base_image_agrees_with_the_state(fast_lab):
    runner = _start(fast_lab).clone("runner")
    fast_lab.unreadable = {"base:1"}

    _edit(runner, "README.md", "Notes")

    assert runner.builds == []


def test_only_a_file_that_the_build_reads_ends_a_rollback(fast_lab):
    ada = _start(fast_lab)
    _release(ada, "v2")
    ada.must("rollback -s test --yes")

    _edit(ada, "README.md", "Notes")
    assert fast_lab.running("test")["web"] == "v1"

    _release(ada, "v3")
    assert fast_lab.running("test")["web"] == "v3"


@pytest.mark.long
@pytest.mark.parametrize("untracked", ["web/node_modules/a.js", "web/debug.txt"])
def test_a_laptops_untracked_file_and_an_unrelated_commit_end_no_rollback(
    fast_lab, untracked
):
    ada = _start(fast_lab)
    ada.write(".gitignore", "node_modules\ndebug.txt\n")
    _edit(ada, "web/Dockerfile", "FROM base:1\nCOPY version web /\n")
    _release(ada, "v2")
    ada.must("rollback -s test --yes")

    ada.write(untracked, "local")
    _edit(ada, "db/init.sql", "2")

    assert fast_lab.running("test")["web"] == "v1"


@pytest.mark.long
def test_a_fix_ends_the_rollback_of_an_image_that_copies_a_compiled_file(fast_lab):
    files = {"main.java": "1", ".gitignore": "/version\n", "version": "v1"}
    ada = fast_lab.start({"web": SERVICES["web"]}, files, ["test"])
    ada.write("web/Dockerfile", "FROM scratch\nCOPY version /\n")
    _edit(ada, "main.java", "1")
    ada.write("version", "v2")
    _edit(ada, "main.java", "2")
    ada.must("rollback -s test --yes")

    ada.write("version", "v3")
    _edit(ada, "main.java", "3")

    assert fast_lab.running("test")["web"] == "v3"


@pytest.mark.long
@pytest.mark.parametrize("has_cache", [False, True])
def test_a_rollback_with_older_hashes_outlasts_a_later_edit(fast_lab, has_cache):
    with _hash_whole_contexts():
        ada = _start(fast_lab)
        if has_cache:
            _with_cache(ada)
        _release(ada, "v2")
        ada.must("rollback -s test --yes")
    image = _get_image(fast_lab, "db")

    ada.must(UP)
    _edit(ada, "README.md", "Notes")

    assert fast_lab.running("test")["web"] == "v1"
    assert _get_image(fast_lab, "db") == image


@pytest.mark.long
def test_a_promotion_keeps_a_rollback_with_older_hashes_until_the_fix(fast_lab):
    with _hash_whole_contexts():
        ada = _start(fast_lab, stacks=("test", "prod"))
        ada.must(PROMOTE)
        _release(ada, "v2")
        ada.must(PROMOTE)
        ada.must("rollback -s prod --yes")

    ada.must(UP)
    ada.must("up -s prod --yes")
    _edit(ada, "db/init.sql", "2")
    ada.must(PROMOTE)
    assert fast_lab.running("prod")["web"] == "v1"

    _release(ada, "v3")
    ada.must(PROMOTE)
    assert fast_lab.running("prod")["web"] == "v3"


@pytest.mark.long
def test_an_image_with_an_older_hash_stays_if_its_context_is_unchanged(fast_lab):
    with _hash_whole_contexts():
        ada = _start(fast_lab)
    image = _get_image(fast_lab, "db")

    ada.must(UP)
    _edit(ada, "README.md", "Notes")

    assert _get_image(fast_lab, "db") == image


@pytest.mark.long
@pytest.mark.parametrize("is_older", [True, False])
def test_cache_options_neither_end_a_rollback_nor_change_an_image(fast_lab, is_older):
    with _hash_whole_contexts() if is_older else contextlib.nullcontext():
        ada = _start(fast_lab)
        _edit(ada, ".dockerignore", ".git\ndeploy\ncompose.yaml\n")
        _release(ada, "v2")
        ada.must("rollback -s test --yes")
    images = [_get_image(fast_lab, name) for name in SERVICES]

    _with_cache(ada)
    ada.commit()
    ada.must(UP)

    assert [_get_image(fast_lab, name) for name in SERVICES] == images


def test_a_runner_uses_its_cache_and_a_laptop_builds_without_it(any_lab):
    ada = _start(any_lab)
    runner = ada.clone("runner")
    runner.variables["AZURE_SWARM_BUILD_CACHE"] = "gha"

    _release(runner, "v2")
    ada.pull(runner)
    unchanged = ada.must("preview -s test --json").json["plan"]
    _release(ada, "v3")

    (cached,) = runner.build_inputs
    assert cached["cacheFroms"] == ["type=gha,scope=notes/web"]
    assert cached["cacheTos"] == ["type=gha,scope=notes/web,mode=max,ignore-error=true"]
    assert unchanged["images"] == unchanged["services"] == []
    assert not {"cacheFroms", "cacheTos"} & ada.build_inputs[-1].keys()


@pytest.mark.long
def test_a_moved_context_is_built_only_once_its_files_change(lab):
    ada = lab.start({"web": {"build": "web", "deploy": FAST}}, stacks=["test"])
    ada.must(UP)
    ada.git("mv", "web", "site")
    ada.compose({"web": {"build": "site", "deploy": FAST}})

    _edit(ada, "site/version", "v1")
    _edit(ada, "site/version", "v2")

    assert ada.builds == ["v1", "v2"]
    assert ada.build_inputs[-1]["context"] == "../site"


@pytest.mark.long
def test_an_unknown_cache_is_refused(fast_lab):
    ada = fast_lab.start({"web": {"build": "web"}}, stacks=["test"])
    ada.variables["AZURE_SWARM_BUILD_CACHE"] = "s3"

    result = ada.run(UP)

    assert "AZURE_SWARM_BUILD_CACHE must be 'gha' or empty; got 's3'." in result.text
    assert result.code
    assert not fast_lab.machines
