"""Finds the login to Azure and its cloud in the environment, as azure-native does.

The order and the variables are those of provider/pkg/provider/auth_azidentity.go in
pulumi/pulumi-azure-native. That provider also reads its settings in Pulumi's config,
which Pulumi shows to no other provider.
"""

import enum
import json
import os
import pathlib
import subprocess
import urllib.parse
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from azure_swarm.providers import kit

if TYPE_CHECKING:
    from azure.core.credentials import TokenCredential

# The clouds by the names that azure-native accepts, and by those of `az`.
_HOSTS = {
    "public": "management.azure.com",
    "azurecloud": "management.azure.com",
    "usgovernment": "management.usgovcloudapi.net",
    "usgov": "management.usgovcloudapi.net",
    "azureusgovernment": "management.usgovcloudapi.net",
    "china": "management.chinacloudapi.cn",
    "azurechinacloud": "management.chinacloudapi.cn",
}
_CLI_SECONDS = 30

Fetch = Callable[[str, str], Any]
"""Returns the JSON at an address, for a bearer token."""


class Login(enum.StrEnum):
    """The ways to log in, by the variables that decide on them.

    The first one that is set counts.
    """

    DEFAULT = "ARM_USE_DEFAULT_AZURE_CREDENTIAL"
    CERTIFICATE = "ARM_CLIENT_CERTIFICATE_PATH"
    SECRET = "ARM_CLIENT_SECRET"
    ASSERTION = "ARM_USE_OIDC"
    IDENTITY = "ARM_USE_MSI"
    CLI = ""


def find_login() -> Login:
    """Return the way to log in."""
    for login in Login:
        value = os.environ.get(login, "")
        # These two variables hold a path or a secret; the others are switches.
        takes_any_value = login in (Login.CERTIFICATE, Login.SECRET)
        if value == "true" or (value and takes_any_value):
            return login
    return Login.CLI


def require_login(subscription: str) -> None:
    """Raise a `ResourceError` if the login must come from `az`, and `az` has none.

    This check needs no connection.
    """
    login = find_login()
    if login is Login.CLI and _read_account(subscription) is None:
        account = f"for subscription {subscription}" if subscription else "to Azure"
        raise kit.ResourceError(
            f"'az' must be logged in {account}: run 'az login'. {explain(login)}"
        )


def explain(login: Login) -> str:
    """Say, for an error, which login was used and why azure-native's may differ."""
    used = "the login of 'az', since no ARM_ variable asks for another"
    if login is not Login.CLI:
        used = f"the login of {login}"
    return (
        f"This was {used}. Settings such as azure-native:clientId and "
        "azure-native:environment count for azure-native alone: "
        "set ARM_CLIENT_ID, ARM_ENVIRONMENT and the like instead."
    )


def find_host(login: Login, subscription: str) -> str:
    """Return the address that tells where to log in and where the resource manager is."""
    host = os.environ.get("ARM_METADATA_HOSTNAME")
    if not host:
        name = os.environ.get("ARM_ENVIRONMENT") or os.environ.get("AZURE_ENVIRONMENT")
        if not name:
            account = _read_account(subscription) if login is Login.CLI else None
            # Without an account, the login fails with its reason.
            name = (account or {}).get("environmentName", "public")
        if name.lower() not in _HOSTS:
            raise kit.ResourceError(
                "The environment variable ARM_ENVIRONMENT must be "
                f"public, usgovernment or china; got '{name}'."
            )
        host = _HOSTS[name.lower()]
    return host if "://" in host else f"https://{host}"


def _read_account(subscription: str) -> dict[str, str] | None:
    """Return the account of `az` for a subscription, or its selected one, or None."""
    command = ["az", "account", "show", "--output", "json"]
    if subscription:
        command += ["--subscription", subscription]
    try:
        done = subprocess.run(
            command,
            capture_output=True,
            timeout=_CLI_SECONDS,
            check=True,
        )
        account: dict[str, str] = json.loads(done.stdout)
    except (OSError, subprocess.SubprocessError, ValueError):
        return None
    return account


def make_credential(
    login: Login,
    authority: str,
    subscription: str,
    fetch: Fetch,
) -> "TokenCredential":
    """Return the credential of a login; with `az`, for the subscription's tenant."""
    from azure import identity

    read = os.environ.get
    tenant = read("ARM_TENANT_ID", "")
    client = read("ARM_CLIENT_ID", "")
    options: dict[str, Any] = {
        "authority": authority,
        "disable_instance_discovery": read("ARM_DISABLE_INSTANCE_DISCOVERY") == "true",
    }

    if login is Login.DEFAULT:
        return identity.DefaultAzureCredential(
            process_timeout=_CLI_SECONDS,
            # azure-native's SDK has no such logins.
            exclude_shared_token_cache_credential=True,
            exclude_visual_studio_code_credential=True,
            exclude_broker_credential=True,
            **options,
        )
    if login is Login.CERTIFICATE:
        password = read("ARM_CLIENT_CERTIFICATE_PASSWORD")
        return identity.CertificateCredential(
            tenant,
            client,
            read(login),
            password=password,
            **options,
        )
    if login is Login.SECRET:
        return identity.ClientSecretCredential(
            tenant,
            client,
            read(login, ""),
            **options,
        )
    if login is Login.ASSERTION:
        return identity.ClientAssertionCredential(
            tenant,
            client,
            lambda: _read_assertion(fetch),
            **options,
        )
    if login is Login.IDENTITY:
        return identity.ManagedIdentityCredential(client_id=client or None)
    return identity.AzureCliCredential(
        subscription=subscription,
        process_timeout=_CLI_SECONDS,
    )


def _read_assertion(fetch: Fetch) -> str:
    """Return the token by which a CI system proves who it is."""
    if token := os.environ.get("ARM_OIDC_TOKEN"):
        return token
    if path := os.environ.get("ARM_OIDC_TOKEN_FILE_PATH"):
        return pathlib.Path(path).read_text(encoding="utf-8")

    url = os.environ.get("ACTIONS_ID_TOKEN_REQUEST_URL")
    bearer = os.environ.get("ACTIONS_ID_TOKEN_REQUEST_TOKEN")
    if not url or not bearer:
        raise kit.ResourceError(
            "The environment variable ARM_USE_OIDC needs ARM_OIDC_TOKEN, "
            "ARM_OIDC_TOKEN_FILE_PATH or a job on GitHub with the permission id-token."
        )
    audience = os.environ.get("ARM_OIDC_AUDIENCE") or "api://AzureADTokenExchange"
    query = urllib.parse.urlencode({"audience": audience})
    answer = fetch(f"{url}&{query}", bearer)
    return str(answer["value"])
