"""docs/upgrade.md: a fork moves into a project of `init`, and its environment does not notice.

Pulumi's real engine runs both programs, on the doubles of tests/upgrade.
"""

import shlex
import shutil
import subprocess

from azure_swarm.scaffold import project as scaffold
from tests import checkout, manual
from tests.upgrade import project

RECORDER = f"    - {{name: azure-native, path: {checkout.ROOT}/tests/upgrade/bin}}\n"
OWN_RESOURCE = """
import pulumi_azure_native as azure

azure.network.PublicIPAddress(
    "own",
    public_ip_address_name="own",
    resource_group_name=cluster.network.place.group_name,
    location=cluster.network.place.location,
    sku={"name": "Standard"},
    public_ip_allocation_method="Static",
)
"""


def append(file, text):
    file.write_text(file.read_text() + text)


def lay_out_fork(folder):
    """Write a checkout with a changed default, its own alerts and its own resource."""
    project.lay_out(folder, checkout.ROOT, "dev")
    for name in ("__main__.py", "stacks"):
        (folder / name).unlink()
    shutil.copy(checkout.ROOT / "__main__.py", folder)
    shutil.copytree(checkout.ROOT / "stacks/monitoring", folder / "stacks/monitoring")
    append(folder / "__main__.py", OWN_RESOURCE)
    append(folder / "stacks/monitoring/alerts.yml", "# Ours.\n")

    schema = (checkout.ROOT / "Pulumi.yaml").read_text()
    assert "10.80.0.0/16" in schema
    schema = schema.replace("10.80.0.0/16", "10.90.0.0/16")
    schema = schema.replace("  providers:\n", f"  providers:\n{RECORDER}")
    (folder / "Pulumi.yaml").write_text(schema)
    (folder / "Pulumi.dev.yaml").write_text(
        "config: {azure-swarm:monitoring: true, azure-swarm:workers: 1}\n"
    )


def follow_the_page(repository, fork):
    for line in manual.list_commands("docs/upgrade.md#1-copy-your-files"):
        match shlex.split(line):
            case [
                "azure-swarm",
                "init",
                "--file",
                file,
                "--name",
                name,
                "--location",
                location,
            ]:
                scaffold.create(repository, file, name, location)
            case _:
                command = f"FORK={shlex.quote(str(fork))}; {line}"
                subprocess.run(command, shell=True, cwd=repository, check=True)
    append(repository / "deploy/__main__.py", OWN_RESOURCE)


def test_a_fork_that_follows_the_page_changes_nothing(tmp_path):
    # The doubles serve one folder, so the fork is where the new project will be.
    deploy = tmp_path / "repository/deploy"
    deploy.parent.mkdir()
    lay_out_fork(deploy)
    with project.Project(deploy, "dev").open() as environment:
        created = environment.up()
        assert not created.error, created.error
        assert any(urn.endswith("::own") for urn in created.changes)

        follow_the_page(deploy.parent, deploy.rename(tmp_path / "fork"))
        append(deploy / "Pulumi.yaml", f"plugins:\n  providers:\n{RECORDER}")
        (deploy / ".venv").symlink_to(checkout.ROOT / ".venv")
        preview = environment.preview()

    assert not preview.error, preview.error
    assert preview.steps
    assert preview.changes == []
