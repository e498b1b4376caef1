"""Creates the Azure resources that the workflow needs, and leaves existing ones unchanged."""

import hashlib
import re
from typing import Any

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.migrations import format_3
from azure_swarm.operate import terminal
from azure_swarm.operate.ci import access
from azure_swarm.operate.programs import az

_BACKEND = re.compile(
    r"azblob://(?P<container>[\w-]+)\?storage_account=(?P<account>\w+)"
)
_ISSUER = "https://token.actions.githubusercontent.com"
_AUDIENCE = "api://AzureADTokenExchange"


def register_providers() -> None:
    """Register the resource providers that the stacks use, which the runners may not do."""
    needed = {action.partition("/")[0] for action in catalogue.make_role()["Actions"]}
    needed.add("Microsoft.MarketplaceOrdering")
    listed = az("provider", "list")
    # Azure spells some namespaces in lowercase.
    states = {one["namespace"].lower(): one["registrationState"] for one in listed}
    for namespace in sorted(needed):
        if states.get(namespace.lower()) != "Registered":
            terminal.log(f"Registering {namespace}, which can take minutes.")
            az("provider", "register", "--wait", "--namespace", namespace)


class Group:
    """The resource group with the workflow's identities, key vault and storage account."""

    def __init__(self, project: str, subscription_id: str, location: str) -> None:
        self._name = access.make_group_name(project)
        self._location = location
        # Vaults and accounts need globally unique names. A repeated setup finds them by it.
        digest = hashlib.sha256(f"{subscription_id} {project}\n".encode()).hexdigest()
        self._suffix = digest[:16]

    def create(self) -> None:
        """Create the resource group unless it exists."""
        if not az("group", "exists", "--name", self._name):
            az("group", "create", "--name", self._name, "--location", self._location)

    def create_backend(self, current_url: str) -> tuple[str, str]:
        """Return the URL of the state backend and the ID of its container.

        A current backend in a storage account of this subscription is kept.
        """
        if match := _BACKEND.fullmatch(current_url):
            for account in az("storage", "account", "list"):
                if account["name"] == match["account"]:
                    containers = f"{account['id']}/blobServices/default/containers"
                    return current_url, f"{containers}/{match['container']}"

        name = f"state{self._suffix}"
        self._create_account(name)
        place = ("--resource-group", self._name, "--storage-account", name)
        container = az("storage", "container-rm", "create", *place, "--name", "pulumi")
        return f"azblob://pulumi?storage_account={name}", container["id"]

    def create_vault(self) -> Any:
        """Create the key vault for the stacks' passphrases unless it exists, and return it."""
        name = f"ci-{self._suffix}"
        return self._create("keyvault", name, "--enable-rbac-authorization=true")

    def create_identity(self, name: str) -> Any:
        """Create a managed identity unless it exists, and return it."""
        return self._create("identity", name)

    def trust(self, identity: str, subject: str) -> None:
        """Let the workflow runs with this OIDC subject log in as an identity."""
        if subject in self._list_subjects(identity).values():
            return
        az(
            *("identity", "federated-credential", "create", "--name=workflow"),
            f"--resource-group={self._name}",
            f"--identity-name={identity}",
            f"--issuer={_ISSUER}",
            f"--audiences={_AUDIENCE}",
            f"--subject={subject}",
        )
        if subject not in self._list_subjects(identity).values():
            raise operate.ToolError(
                f"Identity {identity} does not trust {subject}. Run this command again."
            )

    def distrust_pull_requests(self, identity: str) -> None:
        """Delete the federated credentials with which pull requests log in as an identity."""
        endings = (":pull_request", f":environment:{format_3.PREVIEW_ENVIRONMENT}")
        for name, subject in self._list_subjects(identity).items():
            if subject.endswith(endings):
                az(
                    *("identity", "federated-credential", "delete", "--yes"),
                    f"--resource-group={self._name}",
                    f"--identity-name={identity}",
                    f"--name={name}",
                )
                terminal.log(f"Identity {identity} no longer trusts {subject}.")

    def _create_account(self, name: str) -> None:
        """Create the state's storage account unless it exists, in three zones if possible.

        `recover` needs the state while a zone is down. The region decides, and not prod's
        settings, because the account also serves stacks that are created later.
        """
        options = ("--allow-shared-key-access=false", "--min-tls-version=TLS1_2")
        try:
            self._create("storage account", name, "--sku=Standard_ZRS", *options)
        except operate.ToolError as error:
            if "RedundancyConfigurationNotAvailableInRegion" not in str(error):
                raise
            terminal.log(f"Region {self._location} has no zone-redundant storage.")
            self._create("storage account", name, "--sku=Standard_LRS", *options)

    def _list_subjects(self, identity: str) -> dict[str, str]:
        place = ("--resource-group", self._name, "--identity-name", identity)
        listed = az("identity", "federated-credential", "list", *place)
        return {credential["name"]: credential["subject"] for credential in listed}

    def _create(self, kind: str, name: str, *options: str) -> Any:
        for found in az(*kind.split(), "list", "--resource-group", self._name):
            if found["name"] == name:
                return found
        terminal.log(f"Creating the {kind} {name}.")
        place = ("--resource-group", self._name, "--location", self._location)
        return az(*kind.split(), "create", "--name", name, *place, *options)
