"""Prepares Azure and GitHub for the workflow. Each step can run again after an interruption."""

import os
from typing import Any

from azure_swarm import operate
from azure_swarm.migrations import format_3
from azure_swarm.operate import messages, projects, settings_files, terminal
from azure_swarm.operate.ci import access, github, resources, states
from azure_swarm.operate.ci.access import Assignment
from azure_swarm.operate.programs import az
from azure_swarm.operate.stack import backends, passphrase, state


def run(project: projects.Project) -> int:
    """Check the prerequisites, ask for confirmation, and create whatever is missing."""
    # The key vault may be outdated, so `states` chooses each passphrase itself.
    os.environ.pop(passphrase.VAULT_VARIABLE, None)
    repository = github.read_repository(project)
    account = az("account", "show")
    user = az("ad", "signed-in-user", "show")["id"]
    shell_url = os.environ.get(backends.VARIABLE, "")
    if "backend" in project.description:
        # The variable may still name the backend that an earlier run has left.
        os.environ.pop(backends.VARIABLE, None)
    old_url = backends.find_url(project)
    exports = states.export_all(project, old_url)
    _require_subscription(project, exports, account["id"])
    states.require_usable(project, exports)
    question = f"Let {repository.name} deploy to the subscription {account['name']}?"
    if not messages.confirm(question):
        return 1

    location = settings_files.read_all("prod", project.folder)["location"]
    group = resources.Group(project.name, account["id"], location)
    resources.register_providers()
    group.create()
    url, container = group.create_backend(old_url)
    vault = group.create_vault()
    _admit_user(user, container, vault)

    if url == old_url:
        # Other stacks stay where they are, so their passphrases are not needed.
        exports = {name: exports[name] for name in states.STACKS if name in exports}
    passphrases = states.ask_for_passphrases(project, exports, vault["name"])
    states.move(project, exports, passphrases, url)
    states.separate_passphrases(project, passphrases, vault["name"])

    deployer = group.create_identity(access.DEPLOYER)
    previewer = group.create_identity(access.PREVIEWER)
    _assign_roles(project, deployer, previewer, container, vault["id"])
    _trust_workflow(group, repository)
    github.set_variables(
        {
            "ARM_TENANT_ID": account["tenantId"],
            "ARM_SUBSCRIPTION_ID": account["id"],
            "ARM_CLIENT_ID": deployer["clientId"],
            "PREVIEW_CLIENT_ID": previewer["clientId"],
            passphrase.VAULT_VARIABLE: vault["name"],
        }
    )
    _report(repository, url, vault["name"])
    if shell_url not in ("", url):
        terminal.log(
            f"Warning: Unset {backends.VARIABLE}, which names another backend."
        )
    return 0


def _require_subscription(
    project: projects.Project,
    exports: dict[str, Any],
    subscription: str,
) -> None:
    for stack in states.STACKS:
        deployed = state.find_subscription(exports.get(stack) or {})
        used = deployed or settings_files.find_subscription(stack, project.folder)
        if used != subscription:
            raise operate.ToolError(
                f"Stack {stack} must be in the subscription {subscription}, which az has "
                f"selected; got {used}. The workflow needs test and prod in one "
                "subscription. Select it with 'az account set'."
            )


def _admit_user(user: str, container: str, vault: Any) -> None:
    """Give the user access to the state and the passphrases, which even owners do not have."""
    roles = {
        "Storage Blob Data Contributor": container,
        "Key Vault Secrets Officer": vault["id"],
    }
    for role, scope in roles.items():
        access.assign(Assignment(user, role, scope, principal_type="User"))
    access.wait_for(
        "your role on the key vault",
        lambda: passphrase.find_in_vault(vault["name"], "prod"),
    )


def _assign_roles(
    project: projects.Project,
    deployer: Any,
    previewer: Any,
    container: str,
    vault: str,
) -> None:
    subscription, _, _ = vault.partition("/resourceGroups/")
    operator_role = access.define_operator_role(subscription.rpartition("/")[2])
    deploying = deployer["principalId"]
    previewing = previewer["principalId"]
    delegation = access.make_delegation(operator_role["name"], previewing)
    administrator = "Role Based Access Control Administrator"
    state_filter = access.make_state_filter(project.name)
    for assignment in (
        Assignment(deploying, operator_role["roleName"], subscription),
        Assignment(deploying, administrator, subscription, delegation),
        Assignment(deploying, "Storage Blob Data Contributor", container),
        Assignment(deploying, "Key Vault Secrets User", vault),
        Assignment(previewing, "Storage Blob Data Reader", container, state_filter),
        Assignment(previewing, "Key Vault Secrets User", f"{vault}/secrets/test"),
    ):
        access.assign(assignment)
    if access.check_deployed(project, "test"):
        access.allow_previews(project.name, access.find_stack_group(project, "test"))


def _trust_workflow(group: resources.Group, repository: github.Repository) -> None:
    """Let main branch runs log in to Azure as the deployer, and pull requests as the previewer.

    The OIDC subjects name the branch or the event, because not every GitHub plan has
    environments.
    """
    prefix = repository.subject_prefix
    group.distrust_pull_requests(access.DEPLOYER)
    github.delete_passphrase(format_3.PREVIEW_ENVIRONMENT)
    group.trust(access.DEPLOYER, f"{prefix}:ref:refs/heads/{repository.branch}")
    group.trust(access.PREVIEWER, f"{prefix}:pull_request")


def _report(repository: github.Repository, url: str, vault: str) -> None:
    terminal.show(
        f"{repository.name} is set up. New role assignments can take ten minutes to work.\n"
        f"The state is in {url}.\n"
        "Commit the workflow, Pulumi.yaml and the stacks' files.\n"
        "To read the passphrases from the key vault, run this in the shell for this project:\n"
        f"  export {passphrase.VAULT_VARIABLE}={vault}"
    )
    for warning in github.list_warnings(repository):
        terminal.log(f"Warning: {warning}")
