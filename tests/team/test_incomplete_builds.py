"""A clone that is missing files with which the running image was built."""

import re
import subprocess

import pytest

from tests import variations
from tests.team.lab import WEB

UP = "up -s dev --yes"
_PHP = (
    "FROM php:8\nRUN docker-php-ext-install pdo\nCOPY . /app\nRUN chown -R www /app\n"
)


def _start(lab, untracked="vendor/autoload.php", dockerfile=_PHP):
    """Return a laptop that has an untracked file in its build context."""
    ada = lab.start({"web": WEB})
    ada.write("web/Dockerfile", dockerfile)
    ada.write("web/.gitignore", f"/{untracked.partition('/')[0]}\n")
    ada.write(f"web/{untracked}", "content")
    ada.commit()
    return ada


def _clone_next_commit(laptop):
    runner = laptop.clone("runner")
    runner.write("web/version", "v2")
    runner.commit()
    return runner


def _flatten(result):
    return " ".join(result.text.split())


def _add_advised_line(result):
    advice = re.search(r"add the line '(\S+)' to (\S+\.dockerignore)", _flatten(result))
    with open(advice[2], "a") as file:
        file.write(f"\n{advice[1]}\n")


def test_a_clone_without_the_packages_is_refused_until_they_are_excluded(fast_lab):
    ada = _start(fast_lab)
    warning = _flatten(ada.must(UP))
    runner = _clone_next_commit(ada)

    refusal = runner.run(UP)

    assert (
        "contains vendor, which git does not track and no RUN step creates" in warning
    )
    assert "restarts the service" not in warning
    assert refusal.code
    assert "was built with vendor, which git does not track" in _flatten(refusal)
    assert (runner.builds, fast_lab.running()) == ([], {"web": "v1"})

    _add_advised_line(refusal)
    runner.commit()
    assert "vendor" not in runner.must(UP).text
    assert fast_lab.running() == {"web": "v2"}


def test_plain_pulumi_refuses_it_too_without_building(any_lab):
    ada = _start(any_lab)
    ada.must(UP)
    runner = _clone_next_commit(ada)

    refusal = runner.pulumi("up -s dev --yes --skip-preview")

    assert "the new image would be incomplete" in _flatten(refusal)
    assert (runner.builds, any_lab.running()) == ([], {"web": "v1"})


@pytest.mark.parametrize(
    ("name", "text"),
    variations.first(
        [
            ("vendor/autoload.php", "other"),
            ("Dockerfile", f"{_PHP}RUN composer install\n"),
        ]
    ),
    ids=["before up", "in a RUN step"],
)
def test_a_clone_may_create_the_folder(fast_lab, name, text):
    ada = _start(fast_lab)
    ada.must(UP)
    runner = _clone_next_commit(ada)
    runner.write(f"web/{name}", text)

    result = runner.must(UP)

    assert fast_lab.running() == {"web": "v2"}
    assert ("Check that a RUN step creates it" in _flatten(result)) == (
        name == "Dockerfile"
    )


@pytest.mark.long
@pytest.mark.parametrize(
    ("untracked", "dockerfile"),
    [(".idea/workspace.xml", _PHP), ("vendor/a.php", "FROM php:8\nCOPY version /\n")],
    ids=["editor", "not copied"],
)
def test_a_folder_that_the_image_does_not_need_may_be_missing(
    fast_lab, untracked, dockerfile
):
    ada = _start(fast_lab, untracked, dockerfile)
    ada.must(UP)

    result = _clone_next_commit(ada).must(UP)

    assert "was built with" not in _flatten(result)
    assert fast_lab.running() == {"web": "v2"}


@pytest.mark.long
def test_a_clone_repairs_without_the_folder_and_the_record_still_has_it(fast_lab):
    ada = _start(fast_lab)
    ada.must(UP)
    ada.write("web/version", "bad")
    ada.commit()
    ada.must(UP)
    runner = ada.clone("runner")

    runner.must("rollback -s dev --yes")
    runner.must(UP)
    runner.must(f"{UP} --keep-images")
    runner.write("web/version", "fixed")
    runner.commit()

    assert "would be incomplete" in _flatten(runner.run(UP))
    assert fast_lab.running() == {"web": "v1"}


@pytest.mark.long
def test_a_folder_with_only_its_placeholder_is_refused_until_it_is_excluded(fast_lab):
    ada = _start(fast_lab, "other/.a")
    ada.write("web/dist/.gitignore", "*\n!.gitignore\n")
    ada.write("web/dist/index.html", "compiled")
    ada.commit()
    ada.must(UP)
    runner = _clone_next_commit(ada)

    refusal = runner.run(UP)
    _add_advised_line(refusal)

    assert "was built with dist, which" in _flatten(refusal)
    assert "add the line 'dist/*'" in _flatten(refusal)
    runner.must(UP)


@pytest.mark.long
@pytest.mark.parametrize("line", ["uploads/*", "uploads/**"])
def test_a_folder_whose_content_is_excluded_may_be_missing(fast_lab, line):
    ada = _start(fast_lab, "uploads/a.png")
    ada.write("web/.dockerignore", line)
    ada.commit()

    assert "no RUN step" not in _flatten(ada.must(UP))
    _clone_next_commit(ada).must(UP)


@pytest.fixture
def runner_without_theme(fast_lab):
    ada = fast_lab.start({"web": WEB})
    theme = ada.clone("theme")
    ada.git(
        "-c",
        "protocol.file.allow=always",
        "submodule",
        "add",
        theme.folder,
        "web/theme",
    )
    ada.write("web/Dockerfile", _PHP)
    ada.commit()
    return ada.clone("runner")


def test_an_empty_submodule_is_refused_until_it_is_fetched(
    fast_lab, runner_without_theme
):
    refusal = runner_without_theme.run(UP)
    assert refusal.code
    assert not fast_lab.machines

    command = re.search(r"which is empty\. Run: (.*? theme) If", _flatten(refusal))[1]
    subprocess.run(f"GIT_ALLOW_PROTOCOL=file {command}", shell=True, check=True)
    runner_without_theme.must(UP)


@pytest.mark.long
def test_an_empty_submodule_may_be_excluded(runner_without_theme):
    _add_advised_line(runner_without_theme.run(UP))

    runner_without_theme.must(UP)


def test_an_empty_submodule_that_is_not_copied_is_harmless(runner_without_theme):
    runner_without_theme.code("v2")

    runner_without_theme.must(UP)


@pytest.mark.long
@pytest.mark.parametrize(
    "mount", ["./web/theme:/theme", "./web/theme:/theme:ro", "./web:/web:ro"]
)
def test_a_mounted_submodule_is_refused_until_it_is_fetched(
    fast_lab, runner_without_theme, mount
):
    runner_without_theme.compose({"app": {"image": "app:1", "volumes": [mount]}})

    refusal = _flatten(runner_without_theme.run(UP))
    command = re.search(r"mounts the git submodule .* Run: (.*? theme)\b", refusal)[1]
    subprocess.run(f"GIT_ALLOW_PROTOCOL=file {command}", shell=True, check=True)

    assert not fast_lab.machines
    assert "git submodule" not in runner_without_theme.run("preview -s dev").text
