"""Keeps the secrets of an older sandbox readable.

An older version encrypted them with the user's PULUMI_CONFIG_PASSPHRASE. Pulumi prefers
that variable to the sandbox's own file, but the variable is meant for Azure.
"""

import base64
import hashlib
import pathlib
import re

from cryptography import exceptions
from cryptography.hazmat.primitives.ciphers import aead

from azure_swarm import user_files

_SALT = re.compile(r"^encryptionsalt: (\S+)$", re.MULTILINE)


def _fits(passphrase: str, encryption_salt: str) -> bool:
    """True if Pulumi would accept a passphrase.

    Its salts have the form v1:SALT:v1:NONCE:MESSAGE.
    """
    _, salt, _, nonce, message = encryption_salt.split(":")
    key = hashlib.pbkdf2_hmac(
        "sha256",
        password=passphrase.encode(),
        salt=base64.b64decode(salt),
        iterations=1_000_000,
        dklen=32,
    )
    cipher = aead.AESGCM(key)
    try:
        plain = cipher.decrypt(base64.b64decode(nonce), base64.b64decode(message), None)
    except exceptions.InvalidTag:
        return False
    return plain == b"pulumi"


def choose(folder: pathlib.Path, users: str) -> None:
    """Write the passphrase that fits into the file, and leave a note that it does."""
    file = folder / "passphrase"
    settings = "\n".join(
        path.read_text("utf-8", "replace")
        for path in folder.glob("project/Pulumi.*.yaml")
    )
    salts = _SALT.findall(settings)

    own = file.read_text("utf-8").strip()
    for passphrase in (own, users):
        if not salts or any(_fits(passphrase, salt) for salt in salts):
            user_files.write_private(file, f"{passphrase}\n".encode())
            (folder / "passphrase-fits").touch(0o600)
            return
