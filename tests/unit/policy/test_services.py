"""The rules about the registry, key vaults, role assignments, and the services of the swarm."""

import pytest

from azure_swarm.policy import services

_ROLE = {
    "principalType": "ServicePrincipal",
    "roleAssignmentName": "7f951dda-4ed3-4680-a7ca-43fe172d538d",
}
_VAULT = {
    "enablePurgeProtection": True,
    "enableSoftDelete": True,
    "enableRbacAuthorization": True,
    "networkAcls": {"defaultAction": "Deny"},
}
_STORAGE = {
    "allowSharedKeyAccess": False,
    "allowBlobPublicAccess": False,
    "enableHttpsTrafficOnly": True,
    "minimumTlsVersion": "TLS1_2",
}
_SECRET = {"contentType": "password", "attributes": {"expires": 1_827_532_800}}


def _container(**spec):
    return {"spec": {"TaskTemplate": {"ContainerSpec": spec}}}


@pytest.mark.parametrize(
    ("rule", "inputs"),
    [
        (services.no_registry_admin, {"adminUserEnabled": False}),
        (
            services.closed_registries,
            {"sku": {"name": "Premium"}, "networkRuleSet": {"defaultAction": "Deny"}},
        ),
        (services.closed_registries, {"sku": {"name": "Basic"}}),
        (services.no_anonymous_pull, {"anonymousPullEnabled": False}),
        (services.storage_for_identities, _STORAGE),
        (services.lasting_role_assignments, _ROLE),
        (services.odd_managers, {"managers": ["a", "b", "c"]}),
        (
            services.no_engine_in_containers,
            _container(CapabilityAdd=["NET_ADMIN"], Mounts=[{"Source": "data"}]),
        ),
        (services.images_with_digest, _container(Image=f"redis:8@sha256:{'0' * 64}")),
        (
            services.memory_limits,
            {"spec": {"TaskTemplate": {"Resources": {"Limits": {"MemoryBytes": 1}}}}},
        ),
        (services.nothing_is_purged, {"properties": _VAULT}),
        (services.vaults_are_closed, {"properties": _VAULT}),
        (
            services.vaults_are_closed,
            {"properties": {"publicNetworkAccess": "Disabled"}},
        ),
        (services.vaults_with_roles, {"properties": _VAULT}),
        (services.secrets_end, {"properties": _SECRET}),
    ],
)
def test_a_service_that_keeps_a_rule_passes(rule, inputs):
    assert list(rule.find(inputs)) == []


@pytest.mark.parametrize(
    ("rule", "inputs", "sentence"),
    [
        (
            services.no_registry_admin,
            {"adminUserEnabled": True},
            "Set adminUserEnabled to false, and give each client a token.",
        ),
        (
            services.closed_registries,
            {"sku": {"name": "Premium"}},
            "Set networkRuleSet.defaultAction to Deny, and list the networks that may connect.",
        ),
        (services.no_anonymous_pull, {}, "Set anonymousPullEnabled to false."),
        (
            services.storage_for_identities,
            {**_STORAGE, "allowSharedKeyAccess": None},
            "Set allowSharedKeyAccess to false.",
        ),
        (
            services.lasting_role_assignments,
            {**_ROLE, "principalType": None},
            "Set principalType: without it a new identity is not found (PrincipalNotFound).",
        ),
        (
            services.lasting_role_assignments,
            {**_ROLE, "roleAssignmentName": "pull"},
            "Set roleAssignmentName to a UUID made of scope, principal and role (uuid5).",
        ),
        (
            services.odd_managers,
            {"managers": ["a", "b"]},
            "The number of managers must be 1, 3, 5 or 7; there are 2.",
        ),
        (
            services.no_engine_in_containers,
            _container(Mounts=[{"Source": "/var/run/docker.sock"}]),
            "Do not mount the engine's socket: it gives root access to the host.",
        ),
        (
            services.no_engine_in_containers,
            _container(CapabilityAdd=["CAP_ALL"]),
            "Add only the capabilities that the service needs, not ALL.",
        ),
        (
            services.images_with_digest,
            _container(Image="redis:8"),
            "Use an image with its digest, such as 'redis:8@sha256:…', "
            "since a tag can move; got 'redis:8'.",
        ),
        (
            services.memory_limits,
            _container(Image="nginx"),
            "Set deploy.resources.limits.memory: without it, "
            "one task can use all of the host's memory.",
        ),
        (
            services.nothing_is_purged,
            {"properties": {**_VAULT, "enablePurgeProtection": None}},
            "Set enablePurgeProtection, and leave enableSoftDelete on.",
        ),
        (
            services.vaults_are_closed,
            {"properties": {**_VAULT, "networkAcls": {"defaultAction": "Allow"}}},
            "Set networkAcls.defaultAction to Deny, and list the networks that may connect.",
        ),
        (
            services.vaults_with_roles,
            {"properties": {}},
            "Set enableRbacAuthorization: Azure's default is access policies.",
        ),
        (
            services.secrets_end,
            {"properties": {"contentType": "password"}},
            "Set the secret's expiry date in attributes.expires.",
        ),
        (
            services.secrets_end,
            {"properties": {"attributes": {"expires": 1}}},
            "Describe the secret in contentType.",
        ),
    ],
)
def test_a_service_that_breaks_a_rule_is_reported(rule, inputs, sentence):
    assert list(rule.find(inputs)) == [sentence]
