"""Keeps the secrets of an older sandbox readable.

An older version encrypted them with the user's PULUMI_CONFIG_PASSPHRASE. Pulumi prefers
that variable to the sandbox's own file, but the variable is meant for Azure. Older
versions also wrote secrets into the project, where only their key tells them from Azure's.
"""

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


def choose(folder: pathlib.Path, users: str) -> None:
    """Write the passphrase that fits into the file, and leave a note that it does."""
    file = folder / "passphrase"
    settings = folder.glob("project/Pulumi.*.yaml")
    salts = list(filter(None, map(pulumi_secrets.find_salt, settings)))

    own = file.read_text("utf-8").strip()
    for passphrase in (own, users):
        if not salts or any(pulumi_secrets.fits(passphrase, salt) for salt in salts):
            user_files.write_private(file, f"{passphrase}\n".encode())
            (folder / "passphrase-fits").touch(0o600)
            return
