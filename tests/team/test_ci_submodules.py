"""The workflow's jobs in a repository with submodules."""

from tests.team.lab import WEB
from tests.unit.operate.test_submodules import create_repository

RUNNER = {"GITHUB_SERVER_URL": "https://example.org", "GIT_ALLOW_PROTOCOL": "file"}


def start_job(checkout, name):
    runner = checkout.clone(name)
    runner.variables |= RUNNER
    runner.must("ci fetch-submodules", cloud=None)
    return runner


def test_runners_and_a_laptop_with_all_submodules_agree_on_the_image(fast_lab):
    ada = fast_lab.start({"web": WEB}, stacks=("test", "prod"))
    for name in ("used", "unused"):
        url, _ = create_repository(fast_lab.folder / name, {"file": name}, {})
        ada.git(
            "-c", "protocol.file.allow=always", "submodule", "add", url, f"web/{name}"
        )
    ada.write("web/Dockerfile", "FROM scratch\nCOPY version used /\n")
    ada.commit()

    merge = start_job(ada, "merge")
    merge.must("up -s test --yes")
    start_job(ada, "prod").must("promote --from test -s prod --yes")
    pull_request = start_job(ada, "preview")

    assert list((merge.folder / "web/unused").iterdir()) == []
    assert fast_lab.running("prod") == {"web": "v1"}
    assert "Nothing changed." in pull_request.must("up -s test --yes").text
    assert "Nothing changed." in ada.must("up -s test --yes").text
