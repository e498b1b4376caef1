"""Edits a decrypted Pulumi state to begin or end an SSH key rotation.

During a rotation, the `SshAuthority` resource lists the new CA and shared key before
the old ones. Every command, including `up`, can therefore reach hosts with either set
of keys, and new hosts boot with the new keys. The rotation does not depend on a
setting, so an outdated checkout cannot interfere with it.
"""

import copy
import dataclasses
import json
from collections.abc import Mapping
from typing import Any

from azure_swarm import ssh
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.types import keys

_Export = Mapping[str, Any]
_AUTHORITY = keys.SshAuthority.token
_IDENTITY = keys.HostIdentity.token
# Only these types are edited. Other types, such as a key vault secret, describe real
# resources: the next `up` updates them or ignores the change.
_ONLY_IN_STATE = (*state.VIRTUAL_TYPES, _AUTHORITY, _IDENTITY)


def find_authority(export: _Export, ca_public_key: str) -> dict[str, Any] | None:
    """Return the outputs of the SSH CA resource with the given public key.

    Return None if there is no such resource because the program supplies its own CA.
    """
    for item in state.list_current(export, _AUTHORITY):
        outputs: dict[str, Any] = state.reveal(item["outputs"])
        if outputs["caPublicKey"] == ca_public_key:
            return outputs
    return None


def index_identities(export: _Export, authority: Mapping[str, Any]) -> dict[str, Any]:
    """Return the outputs of the host identities signed by an SSH CA, keyed by host name."""
    entries = state.list_current(export, _IDENTITY)
    identities = [state.reveal(item["outputs"]) for item in entries]
    return {
        identity["name"]: identity
        for identity in identities
        if identity["caPrivateKey"] == authority["caPrivateKey"]
    }


def list_foreign_users(export: _Export, authority: Mapping[str, Any]) -> list[str]:
    """List user-defined resources, such as VMs, that use the SSH CA's key or the shared key."""
    secret = json.dumps(authority["caPrivateKey"])
    names = []
    for item in state.list_entries(export):
        inputs = json.dumps(state.reveal(item.get("inputs")))
        has_keys = secret in inputs or authority["operatorPublicKey"] in inputs
        if has_keys and not state.is_ours(item["urn"]):
            names.append(state.get_name(item["urn"]))
    return names


def begin(export: _Export, old: Mapping[str, Any]) -> dict[str, Any]:
    """Return a copy of the Pulumi state with a new SSH CA, shared key and host keys.

    The old CA public key and shared key are kept until the rotation ends.
    """
    new = keys.create_authority(old["comment"])
    successor = ssh.make_successor(new["caPublicKey"], old["caPublicKey"])
    new["caPublicKey"] = f"{successor}\n{old['caPublicKey']}"
    new["operatorPrivateKey"] += old["operatorPrivateKey"]
    texts = {old[field]: text for field, text in new.items()}

    for identity in index_identities(export, old).values():
        signed = keys.create_identity({**identity, "caPrivateKey": new["caPrivateKey"]})
        texts |= {identity[field]: text for field, text in signed.items()}
    return _replace(export, texts)


def drop_old_keys(access: ssh.SshAccess[str]) -> ssh.SshAccess[str]:
    """Return SSH connection settings that use only the new CA and the new shared key."""
    return dataclasses.replace(
        access,
        ca_public_key=access.ca_public_key.splitlines()[0],
        operator_private_key=ssh.list_private_keys(access.operator_private_key)[0],
    )


def end(export: _Export, access: ssh.SshAccess[str]) -> dict[str, Any]:
    """Return a copy of the Pulumi state without the old SSH CA and the old shared key."""
    new = drop_old_keys(access)
    texts = {
        access.ca_public_key: new.ca_public_key,
        access.operator_private_key: new.operator_private_key,
    }
    return _replace(export, texts)


def _replace(export: _Export, texts: Mapping[str, str]) -> dict[str, Any]:
    result = copy.deepcopy(dict(export))
    for item in state.list_entries(result):
        if item["type"].startswith(_ONLY_IN_STATE):
            item.update(state.replace_texts(item, texts))
    return result
