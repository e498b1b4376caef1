"""Declares resources with an Azure API version other than azure-native's default.

azure-native serves each API version of a module as a separate package, such as the package that
`pulumi package add azure-native keyvault v20260201` generates. This module registers such a
package without generating its SDK.
"""

import base64
import importlib.metadata
import json
from collections.abc import Awaitable, Mapping
from typing import Any

import pulumi
import pulumi_azure_native as azure_native

from azure_swarm.arm import catalogue
from azure_swarm.providers import base

_PLUGIN = "azure-native"
# The azure-native provider settings that select the cloud and the credentials.
_LOGIN = (
    *("environment", "metadata_host", "disable_instance_discovery"),
    *("subscription_id", "tenant_id", "auxiliary_tenant_ids", "client_id"),
    *("client_secret", "client_certificate_path", "client_certificate_password"),
    *("use_msi", "msi_endpoint", "use_default_azure_credential", "use_oidc"),
    *("oidc_token", "oidc_token_file_path", "oidc_request_token", "oidc_request_url"),
)


class Package:
    """An azure-native package for the API version that the catalogue lists for a resource type."""

    def __init__(self, token: str, name: str, parent: pulumi.Resource) -> None:
        _, module, _ = token.split(":")
        version = "v" + catalogue.TYPES[token].api_version.replace("-", "")
        self._name = f"{_PLUGIN}_{module}_{version}"
        self._parameter = json.dumps({"module": module, "version": version})
        self._provider = pulumi.ProviderResource(
            self._name,
            f"{name}-provider",
            _copy_login(parent.get_provider(token)),
            pulumi.ResourceOptions(parent=parent, protect=False),
            package_ref=self._register(),
        )

    def declare(
        self,
        token: str,
        name: str,
        inputs: Mapping[str, Any],
        opts: pulumi.ResourceOptions,
    ) -> Any:
        """Declare a resource with this package's API version.

        Pass the usual, unversioned type token and azure-native's camelCase input names. An
        alias prevents replacing a resource that the state already has under the unversioned
        type. Apart from its inputs, the result exposes the output `name`.
        """
        own = pulumi.ResourceOptions(
            provider=self._provider,
            aliases=[pulumi.Alias(type_=token)],
        )
        return pulumi.CustomResource(
            token.replace(_PLUGIN, self._name),
            name,
            {**inputs, "name": None},
            pulumi.ResourceOptions.merge(opts, own),
            package_ref=self._register(),
        )

    def _register(self) -> Awaitable[str]:
        version = importlib.metadata.version("pulumi-azure-native")
        # Encode twice: the plugin expects base64, and Pulumi's SDK expects another layer of it.
        parameter = base64.b64encode(base64.b64encode(self._parameter.encode()))
        return pulumi.runtime.register_package(
            base_provider_name=_PLUGIN,
            base_provider_version=version,
            base_provider_download_url="",
            package_name=self._name,
            package_version=version,
            base64_parameter=parameter.decode(),
        )


def _copy_login(given: pulumi.ProviderResource | None) -> dict[str, Any]:
    """Return the authentication settings of the given azure-native provider or the default one."""
    source = azure_native.config if given is None else given
    login = {}
    for key in _LOGIN:
        if value := getattr(source, key, None):
            is_secret = key.endswith(("secret", "password", "token"))
            wire_name = base.make_wire_name(key)
            login[wire_name] = pulumi.Output.secret(value) if is_secret else value
    return login
