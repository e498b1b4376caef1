"""Keeps the secrets of a sandbox readable that an older version has encrypted with the user's PULUMI_CONFIG_PASSPHRASE.

Pulumi prefers that variable to the sandbox's own file, but it is for Azure. `python -m
sandbox.passphrase FOLDER` writes its value into the file if the sandbox needs it.
"""

import base64
import hashlib
import os
import pathlib
import re
import sys

from cryptography import exceptions
from cryptography.hazmat.primitives.ciphers import aead

from sandbox import home

_SALT = re.compile(r"^encryptionsalt: (\S+)$", re.MULTILINE)


def _fits(passphrase: str, salt: str) -> bool:
    """True if Pulumi would accept a passphrase.

    Its salts have the form v1:SALT:v1:NONCE:MESSAGE.
    """
    _, salt, _, nonce, message = salt.split(":")
    key = hashlib.pbkdf2_hmac(
        "sha256", passphrase.encode(), base64.b64decode(salt), 1_000_000, 32
    )
    try:
        return (
            aead.AESGCM(key).decrypt(
                base64.b64decode(nonce), base64.b64decode(message), None
            )
            == b"pulumi"
        )
    except exceptions.InvalidTag:
        return False


def main(folder: pathlib.Path) -> None:
    """Change the file if necessary, and note in the folder that its passphrase is right."""
    file = folder / "passphrase"
    settings = "\n".join(
        path.read_text("utf-8", "replace")
        for path in folder.glob("project/Pulumi.*.yaml")
    )
    salts = _SALT.findall(settings)
    for passphrase in (
        file.read_text("utf-8").strip(),
        os.environ["PULUMI_CONFIG_PASSPHRASE"],
    ):
        if not salts or any(_fits(passphrase, salt) for salt in salts):
            home.write_private(file, f"{passphrase}\n".encode())
            (folder / "passphrase-fits").touch()
            return


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
