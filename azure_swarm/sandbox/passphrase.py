"""Tells the sandbox's encrypted settings from Azure's, by the key that opens them."""

import hashlib
import pathlib
from collections.abc import Sequence

from azure_swarm import pulumi_secrets, user_files


def can_decrypt(mirrored_file: pathlib.Path, ciphertexts: Sequence[str]) -> bool:
    """True if the sandbox's key for a stack file in its mirror fits all these values."""
    if not ciphertexts:
        return True
    salt = pulumi_secrets.find_salt(mirrored_file)
    if not salt:
        return False

    folder = mirrored_file.parents[1]
    own = (folder / "passphrase").read_text("utf-8").strip()
    # Deriving a key is slow by design, so it is cached beside the passphrase.
    digest = hashlib.sha256(f"{salt} {own}".encode()).hexdigest()
    cache = folder / f"key-{digest[:16]}"
    if not cache.exists():
        user_files.write_private(cache, pulumi_secrets.derive_key(own, salt).result())
    key = cache.read_bytes()
    return all(pulumi_secrets.can_decrypt(key, text) for text in ciphertexts)
