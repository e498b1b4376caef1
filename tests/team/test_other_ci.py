"""The script of docs/other-ci.md, and the example with Jenkins agents."""

import json
import os
import re
import shutil
import subprocess

from tests import checkout, manual
from tests.team import checkouts
from tests.team.lab import WEB

PAGE = "docs/other-ci.md"
ROWS = re.findall(r"^\| (`.*?) \|.* \| (yes|no) \|$", manual.read_page(PAGE), re.M)
VARIABLES = {name: f"my-{name}" for row, _ in ROWS for name in re.findall(r"\w+", row)}
TOOLS = {
    "az": 'touch "$AZURE_CONFIG_DIR/login"; echo "az $* < $(cat)"',
    "azure-swarm": 'echo "azure-swarm $*"',
    "curl": "printf 20.1.2.3",
    "python3": "mkdir -p .venv/bin; ln -sf /bin/true .venv/bin/pip",
}


def run_script(folder, **variables):
    """Run the script with tools that only print their command lines, and list those lines."""
    for name in ("bin", "deploy", "tmp"):
        (folder / name).mkdir(parents=True, exist_ok=True)
    for name, text in TOOLS.items():
        (folder / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / "bin" / name).chmod(0o755)
    script = manual.read_code("docs/other-ci.md#add-the-script")
    (folder / "deploy/ci.sh").write_text(script)
    machine = {"PATH": f"{folder}/bin:{os.defpath}", "TMPDIR": str(folder / "tmp")}

    output = subprocess.check_output(
        ["bash", "deploy/ci.sh"],
        cwd=folder,
        env=VARIABLES | machine | variables,
        stdin=subprocess.DEVNULL,
        text=True,
    )
    return output.splitlines()


def run_job(runner, **variables):
    """Run the script's azure-swarm commands in a lab, and return the last result."""
    lines = run_script(runner.folder.parent / "job", **variables)
    commands = [line for line in lines if line.startswith("azure-swarm ")]
    results = [runner.must(line.partition(" ")[2], cloud=None) for line in commands]
    return results[-1]


def test_the_script_deploys_test_and_promotes_only_the_given_release(fast_lab):
    ada = fast_lab.start({"web": WEB}, stacks=("test", "prod"))

    plan = run_job(ada.clone("first")).json
    before = fast_lab.running("prod")
    ada.release("v2", "test")
    run_job(ada.clone("second"), RELEASE=str(plan["release"]))

    assert before == {}
    assert fast_lab.running("test") == {"web": "v2"}
    assert fast_lab.running("prod") == {"web": "v1"}


def test_the_client_secret_is_no_argument_and_the_login_is_deleted(tmp_path):
    login, *_ = run_script(tmp_path)

    arguments, _, stdin = login.partition(" < ")
    assert stdin == VARIABLES["ARM_CLIENT_SECRET"]
    assert stdin not in arguments
    assert list((tmp_path / "tmp").iterdir()) == []


def test_the_pipelines_pass_the_variables_that_the_script_would_not_get_otherwise():
    azure = manual.read_code("docs/other-ci.md#azure-devops", "yaml")
    jenkins = manual.read_code("docs/other-ci.md#jenkins", "groovy")
    secrets = " ".join(row for row, is_secret in ROWS if is_secret == "yes")

    assert re.findall(r"(\w+): \$\(\1\)", azure) == re.findall(r"\w+", secrets)
    assert re.findall(r"(\w+) = credentials\('\1'\)", jenkins) == list(VARIABLES)


def test_each_jenkins_agent_gets_its_own_secret_and_neither_port_nor_volume(fast_lab):
    ada = checkouts.Checkout(fast_lab, "ada")
    shutil.copytree(checkout.ROOT / "examples/jenkins-agents", ada.folder)
    shutil.copy(ada.folder / ".env.example", ada.folder / ".env")
    image = re.search(r"image: (\S+)", (ada.folder / "compose.yaml").read_text())[1]
    fast_lab.image_volumes[image] = ["/home/jenkins/.jenkins", "/home/jenkins/agent"]
    section = "examples/jenkins-agents/README.md#deploy-the-agents"
    _, init, up = [line.partition(" ")[2] for line in manual.list_commands(section)]

    ada.git("init")
    written = ada.must(f"{init} --pin git+https://example.org/a.git@1", cloud=None)
    ada.install()
    ada.must("pulumi stack init dev")
    ada.must("env import")
    ada.commit()
    ada.must(f"{up} --yes")

    specs = fast_lab.specs()
    assert written.asked == []
    assert sorted(specs) == ["jenkins_agent-1", "jenkins_agent-2"]
    for number in (1, 2):
        spec = specs[f"jenkins_agent-{number}"]
        container = spec["TaskTemplate"]["ContainerSpec"]
        (secret,) = container["Secrets"]
        assert secret["SecretName"].startswith(f"jenkins_swarm-{number}")
        assert container["Args"][-1] == f"@/run/secrets/{secret['File']['Name']}"
        assert container["Env"] == [f"JENKINS_AGENT_NAME=swarm-{number}"]
        assert not container.get("Mounts")
        assert not spec["EndpointSpec"].get("Ports")
    assert "from-the-page" not in json.dumps(specs)
