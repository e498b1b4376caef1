"""Reads and configures the GitHub repository, using only features that every plan has."""

import contextlib
import dataclasses
import pathlib
import re
import urllib.parse
from collections.abc import Mapping

import yaml

from azure_swarm import hints, operate
from azure_swarm.operate import programs, projects, terminal
from azure_swarm.operate.programs import gh
from azure_swarm.operate.stack import passphrase

WORKFLOW = ".github/workflows/deploy.yml"
_REPOSITORY = "repos/{owner}/{repo}"
# The environment does not exist, or the repository's plan has no environments.
_NO_ENVIRONMENT = re.compile(r"HTTP 404|HTTP 422|Upgrade to GitHub")


@dataclasses.dataclass(frozen=True)
class Repository:
    """The facts about a repository that the setup depends on."""

    name: str
    branch: str
    subject_prefix: str
    """The start of the subject in the OIDC tokens of its workflows."""


def read_repository(project: projects.Project) -> Repository:
    """Describe the project's repository, or raise a `ToolError` if it cannot be set up."""
    branch = _read_branch(project.folder)
    repository = gh("api", _REPOSITORY)
    name = repository["full_name"]
    if not repository["permissions"]["admin"]:
        raise operate.ToolError(f"Only an administrator of {name} can set it up.")
    subject = gh("api", f"{_REPOSITORY}/actions/oidc/customization/sub")
    if not subject["use_default"]:
        raise operate.ToolError(
            f"{name} has a custom template for OIDC subjects, so Azure could not tell pull "
            "requests from the main branch. Restore the default in its Actions settings."
        )
    return Repository(name, branch, subject.get("sub_claim_prefix") or f"repo:{name}")


def _read_branch(folder: pathlib.Path) -> str:
    """Return the workflow's main branch. Refuse a workflow that the setup would break."""
    files = [place / WORKFLOW for place in (folder, *folder.parents)]
    for file in filter(pathlib.Path.exists, files):
        with contextlib.suppress(yaml.YAMLError, KeyError, TypeError):
            variables = yaml.safe_load(file.read_bytes())["env"]
            if passphrase.VAULT_VARIABLE in variables:
                return str(variables["MAIN_BRANCH"])
    raise operate.ToolError(
        f"{WORKFLOW} is missing, invalid, or from an older version. Delete it if it "
        f"exists, and run '{hints.current().program} init --ci github' first."
    )


def set_variables(variables: Mapping[str, str]) -> None:
    """Set repository variables, and read them back."""
    for name, value in variables.items():
        gh("variable", "set", name, "--body", value)
        found = gh("api", f"{_REPOSITORY}/actions/variables/{name}")["value"]
        if found != value:
            raise operate.ToolError(
                f"GitHub's variable {name} must be {value}; got {found}. "
                "Run this command again."
            )


def delete_passphrase(environment: str) -> None:
    """Delete the state's passphrase from the secrets of a GitHub environment, if it is there."""
    path = f"{_REPOSITORY}/environments/{environment}/secrets/{passphrase.VARIABLE}"
    try:
        gh("api", path)
    except operate.ToolError as error:
        if _NO_ENVIRONMENT.search(str(error)):
            return
        raise
    gh("api", path, "--method", "DELETE")
    terminal.log(
        f"Deleted the secret {passphrase.VARIABLE} from the GitHub environment '{environment}'."
    )


def list_warnings(repository: Repository) -> list[str]:
    """List the ways in which somebody could still reach prod without a review."""
    warnings = []
    is_protected = False
    branch = urllib.parse.quote(repository.branch)
    with contextlib.suppress(programs.NotFoundError):
        is_protected = gh("api", f"{_REPOSITORY}/branches/{branch}")["protected"]
    if not is_protected:
        warnings.append(
            f"Branch {repository.branch} is not protected, so everybody with write access "
            "can push a workflow that changes prod. Protect it if your plan allows that."
        )
    with contextlib.suppress(programs.NotFoundError):
        gh("api", f"{_REPOSITORY}/actions/secrets/{passphrase.VARIABLE}")
        warnings.append(
            f"Pull requests can read the repository's secret {passphrase.VARIABLE}. The "
            "workflow does not use it, so delete it."
        )
    return warnings
