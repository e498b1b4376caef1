"""The output of `up` for the tutorial's application on a real host, in a terminal and a pipe."""

import os
import re

import pytest

from tests import manual, tmux
from tests.installed import team

pytestmark = pytest.mark.long

_FILES = "docs/tutorial.md#1-write-an-application"


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("output")
    with team.create_empty(folder, f"azsw-output-{os.getpid()}", "hello") as user:
        write_application(user, "Hello")
        user.create_repository()
        user.run("azure-swarm", "init", "--location", "swedencentral")
        user.commit()
        yield user


def write_application(user, page, last_step=""):
    dockerfile = manual.read_code(_FILES, "dockerfile") + last_step
    (user.repository / "Dockerfile").write_text(dockerfile)
    (user.repository / "compose.yaml").write_text(manual.read_code(_FILES, "yaml"))
    (user.repository / "index.html").write_text(page)


def run(user, command, interrupt_at=()):
    with tmux.start(command, user.repository, user.variables) as terminal:
        for text in interrupt_at:
            terminal.wait_for(text)
            terminal.call("send-keys", "C-c")
        code, screen = terminal.finish()
    print(screen)
    return code, screen


@pytest.mark.parametrize("up", ["azure-swarm up", "azure-swarm up 2>&1 | tee -i"])
def test_a_first_deployment_a_release_a_failure_and_ctrl_c(user, up):
    user.run("azure-swarm", "down")
    code, first = run(user, up)
    assert code == 0
    assert re.search(r"^Host +manager-0-\w+: joined the swarm", first, re.MULTILINE)

    write_application(user, f"Hello from {up}")
    user.commit()
    code, release = run(user, up)
    assert code == 0
    assert "Release 2, commit " in release
    assert len(release.splitlines()) <= 20

    write_application(user, "Broken", 'CMD ["sh", "-c", "echo No database; exit 3"]')
    code, failure = run(user, up)
    assert code != 0
    assert "No database" in failure.partition("The update failed.")[2]
    assert (
        "After fixing the cause, run 'azure-swarm up'.\n"
        "Serving, but the last update failed to deploy hello_web. Release 2,"
    ) in failure

    write_application(user, "Interrupted")
    code, interruption = run(user, up, interrupt_at=["Rollout "])
    assert code != 0
    assert "The update was interrupted." in interruption
    assert "To continue, run 'azure-swarm up'.\n" in interruption
    code, continuation = run(user, up)
    assert code == 0
    assert "Release 3, commit " in continuation


def test_build_output_appears_during_the_build_without_secrets(user):
    setting = ("--secret", "--path", "variables.TOKEN")
    user.run("azure-swarm", "pulumi", "config", "set", *setting, typed=team.PASSWORD)
    # The step is still running when the test interrupts it.
    step = "RUN echo Using $(cat /www/index.html) && timeout 120 tail -f /dev/null"
    write_application(user, team.PASSWORD, step)

    # Docker's provider ignores the first Ctrl-C.
    code, screen = run(user, "azure-swarm up", [" Using [secret]", "Ctrl-C again"])

    assert code != 0
    assert "The update was interrupted." in screen
    assert team.PASSWORD not in screen


def test_a_failure_keeps_its_exit_code_when_the_reader_has_left(user):
    write_application(user, "Hello", "RUN false")

    code, _ = run(user, "azure-swarm up 2>&1 | head -1")

    assert code != 0
