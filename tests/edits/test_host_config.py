"""What an edit of the file in `hostConfig` does to hosts, with Pulumi's engine."""

import re

import pytest

from tests.edits.small_stack import SmallStack

pytestmark = pytest.mark.long

FIRST = """
packages: [jq]
write_files: [{path: /etc/agent, content: first-password}]
runcmd: [echo first-password]
"""


@pytest.fixture
def file(tmp_path):
    return tmp_path / "hosts.yaml"


@pytest.fixture
def stack(tmp_path):
    with SmallStack(tmp_path).open() as opened:
        yield opened


def list_types(result):
    assert not result.error, result.error
    return {urn.split("::")[2].rpartition(":")[2] for urn in result.changes}


def test_files_change_in_place_and_other_keys_replace_hosts(stack, file):
    stack.configure(hostConfig=str(file), workers="0")
    file.write_text(FIRST)
    assert stack.project.up().error == ""

    second = FIRST.replace("content: first", "content: second").replace("jq", "git")
    file.write_text(second)
    in_place = stack.project._run("preview", "--diff").stdout
    update = stack.project.up()
    file.write_text(second.replace("echo", "printf") + "timezone: UTC")
    replacing = stack.project._run("preview").stdout

    assert list_types(update) == {"HostSoftware"}
    assert set(re.findall(r"Replaces '(.+)-\w+': (.+)\.", replacing)) == {
        (
            "manager-0",
            "a change of runcmd in hostConfig, a change of timezone in hostConfig",
        )
    }
    state = stack.project._run("stack", "export").stdout
    assert not re.search(
        "(first|second)-password|Zmlyc3Qt|c2Vjb25k", in_place + replacing + state
    )


def test_the_setting_comes_and_goes_in_place(stack, file):
    assert stack.project.up().error == ""
    file.write_text("write_files: [{path: /etc/agent}]")

    stack.configure(hostConfig=str(file))
    added = stack.project.up()
    unchanged = stack.project.preview()
    stack.configure()
    removed = stack.project.up()

    assert list_types(added) == list_types(removed) == {"HostSoftware"}
    assert unchanged.changes == stack.project.preview().changes == []
