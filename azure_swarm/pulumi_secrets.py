"""Decrypts the values of Pulumi's passphrase secrets provider. Only Pulumi encrypts them.

A ciphertext has the form v1:NONCE:MESSAGE, with AES-256-GCM. A stack's encryption salt has the
form v1:SALT:CIPHERTEXT, where the ciphertext serves to verify the passphrase. Pulumi defines
these formats in pkg/secrets/passphrase and sdk/go/common/resource/config/crypt.go.

`cryptography` is imported lazily, because every call of the sandbox's `pulumi` would wait for it.
"""

import base64
import concurrent.futures
import functools
import pathlib
import re

lazy from cryptography import exceptions
lazy from cryptography.hazmat.primitives import hashes
lazy from cryptography.hazmat.primitives.ciphers import aead
lazy from cryptography.hazmat.primitives.kdf import pbkdf2

from azure_swarm import user_files

# The salt has 8 bytes, or 16 in the stacks of newer versions of Pulumi.
_SALT = re.compile(
    r"^encryptionsalt: (v1:(?:[A-Za-z0-9+/]{11}=|[A-Za-z0-9+/]{22}==):[\w+/=:]+)",
    re.MULTILINE,
)
_ITERATIONS = 1_000_000
_KEY_BYTES = 32


class DecryptionError(Exception):
    """A value has an unknown format, is damaged, or was encrypted with another key."""


def find_salt(settings: pathlib.Path) -> str:
    """Return the encryption salt in a stack's settings file; empty if there is none."""
    found = _SALT.search(user_files.read_for_search(settings))
    return found[1] if found else ""


@functools.cache
def derive_key(passphrase: str, salt: str) -> concurrent.futures.Future[bytes]:
    """Derive a stack's key in the background, once per process. That is slow by design."""
    function = pbkdf2.PBKDF2HMAC(
        hashes.SHA256(), _KEY_BYTES, base64.b64decode(salt.split(":")[1]), _ITERATIONS
    )
    thread = concurrent.futures.ThreadPoolExecutor()
    key = thread.submit(function.derive, passphrase.encode(errors="surrogateescape"))
    thread.shutdown(wait=False)
    return key


def decrypt(key: bytes, ciphertext: str) -> str:
    """Return the plaintext of a value, or raise a `DecryptionError`."""
    try:
        nonce, message = map(
            base64.b64decode, ciphertext.removeprefix("v1:").split(":")
        )
        plaintext = aead.AESGCM(key).decrypt(nonce, message, None)
    except (exceptions.InvalidTag, ValueError) as error:
        raise DecryptionError from error
    return plaintext.decode(errors="replace")


def can_decrypt(key: bytes, ciphertext: str) -> bool:
    """True if a value was encrypted with this key."""
    try:
        decrypt(key, ciphertext)
    except DecryptionError:
        return False
    return True


def fits(passphrase: str, salt: str) -> bool:
    """True if Pulumi would accept a passphrase for the stack with this encryption salt."""
    return can_decrypt(derive_key(passphrase, salt).result(), salt.split(":", 2)[2])
