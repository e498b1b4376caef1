"""docs/tutorial.md word for word, outside the checkout: from the wheel, and from a git URL.

The tests are its steps, in order.
"""

import os
import re
import shlex

import pytest

from azure_swarm.sandbox import home
from tests import manual, waiting
from tests.e2e import environment, with_requests, with_sites
from tests.installed import guide, team

_FILES = "docs/tutorial.md#1-write-an-application"
_HTTPS = "docs/tutorial.md#3-add-https"
_BRANCH = "docs/branches.md#deploy-a-preview-environment"
_SITE = "hello.example.org"
_SOURCES = [
    pytest.param(team.build_wheel, id="wheel"),
    pytest.param(team.create_git_remote, id="git", marks=pytest.mark.long),
]


@pytest.fixture(scope="module", params=_SOURCES)
def user(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp("tutorial")
    prefix = f"azsw-tutorial-{os.getpid()}"
    with team.create_empty(folder, prefix, "hello", request.param) as user:
        for role in ("AUTHOR", "COMMITTER"):
            user.variables[f"GIT_{role}_NAME"] = "Test"
            user.variables[f"GIT_{role}_EMAIL"] = "test@example.org"
        for name, language in (("Dockerfile", "dockerfile"), ("compose.yaml", "yaml")):
            (user.repository / name).write_text(manual.read_code(_FILES, language))
        yield user


@pytest.fixture(scope="module")
def curl(user):
    """The line that `up` prints for the site."""
    file = user.repository / "compose.yaml"
    without_ports = re.sub(r" +ports: .*\n", "", file.read_text())
    file.write_text(without_ports + manual.read_code(_HTTPS, "yaml"))
    # Docker Hub is out of reach.
    script = "deploy/.venv/lib/*/site-packages/azure_swarm/sandbox/images/sites/build"
    user.run("bash", "-c", script)

    *_, up = guide.follow(user, _HTTPS)
    return find_curl(up)


def find_curl(output):
    (line,) = re.findall(r"curl --noproxy .*", output)
    return line


def test_the_page_is_deployed(user):
    *_, page = guide.follow(user, "docs/tutorial.md#2-deploy-it")

    assert page == "Hello\n"


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("arm", '"Microsoft.Compute/virtualMachines"'),
        ("completion bash --line='azure-swarm rollb'", "rollback"),
        ("compose convert compose.yaml --stack hello", "hello_web"),
        ("cost", "USD"),
        ("policy", "[encryption-at-host] manager-0-"),
        ("record", "hello_web"),
        (f"role {home.SUBSCRIPTION}", f"/subscriptions/{home.SUBSCRIPTION}"),
    ],
    ids=["arm", "completion", "compose", "cost", "policy", "record", "role"],
)
def test_a_command_that_needs_no_host_works(user, command, expected):
    done = user.start("azure-swarm", *shlex.split(command))

    assert done.returncode == 0, done.stderr
    assert expected in done.stdout


def test_it_answers_over_https(user, curl):
    assert user.run("bash", "-c", curl) == "Hello\n"


def test_the_request_is_in_the_log_without_its_query(user, curl):
    user.run("bash", "-c", f"{curl}/missing?token=hush")

    def find():
        log = user.run("azure-swarm", "logs", "--since", "1d")
        statuses = [one["DownstreamStatus"] for one in with_requests.list_requests(log)]
        return log if 404 in statuses else None

    assert "hush" not in "".join(
        line
        for line in waiting.wait_for(find, 30, "the request is logged").splitlines()
        if " sites_proxy." in line
    )


@pytest.mark.usefixtures("curl")
def test_only_a_proxy_gets_the_private_keys(user):
    host = user.sandbox.find("manager-0")
    proxy = with_sites.inspect_task(host, "sites_proxy")["State"]["Pid"]
    certificates = with_sites.inspect_task(host, "sites_certificates")
    networks = certificates["NetworkSettings"]["Networks"]
    address = networks["sites_keys"]["IPAddress"]
    curl = ["exec", host, "nsenter", "--net", f"--target={proxy}", "curl", "-sSk"]
    curl += ["--resolve", f"certificates:8443:{address}", "https://certificates:8443/"]

    answer = environment.docker(*curl, f"-E/proc/{proxy}/root/run/secrets/proxy_key")
    with pytest.raises(environment.CommandFailed) as refused:
        environment.docker(*curl)

    assert "PRIVATE KEY" in answer
    assert refused.value.stdout == ""


def test_a_change_is_a_release(user, curl):
    *_, releases = guide.follow(user, "docs/tutorial.md#4-release-a-change")

    assert user.run("bash", "-c", curl) == "Hello again\n"
    # Adding the labels for HTTPS was release 2.
    assert re.search(r"^3 .* runs now$", releases, re.MULTILINE)
    assert "-dirty" not in releases


def test_the_release_is_rolled_back(user, curl):
    guide.follow(user, "docs/tutorial.md#5-roll-back")

    assert user.run("bash", "-c", curl) == "Hello\n"


def test_a_preview_environment_serves_its_own_page_until_it_is_deleted(user, curl):
    up, logs, listing, down = manual.list_commands(_BRANCH)
    (user.repository / "index.html").write_text("Hello, reviewer\n")
    preview_curl = curl.replace(_SITE, f"pr-12.{_SITE}")

    assert user.run("bash", "-c", up) == f"https://pr-12.{_SITE}\n"
    assert user.run("bash", "-c", preview_curl) == "Hello, reviewer\n"
    assert user.run("bash", "-c", curl) == "Hello\n"
    assert "pr-12" in user.run("bash", "-c", listing)
    user.run("bash", "-c", logs)

    user.run("bash", "-c", down)

    assert "pr-12" not in user.run("bash", "-c", listing)
    assert user.sandbox.swarm("service", "ls", "--filter=name=pr-12") == []


def test_nothing_is_left(user):
    guide.follow(user, "docs/tutorial.md#6-delete-the-environment")

    assert user.sandbox.leftovers() == []
