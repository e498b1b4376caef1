"""The sandbox's certificate authority, which signs its registries' certificates, and the bundle that clients trust.

`python -m sandbox.certificates FOLDER` creates both unless they exist, and prints the
path of the bundle.
"""

import datetime
import pathlib
import ssl
import sys

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from azure_swarm import tls
from sandbox import home

_AUTHORITY = "azure-swarm sandbox"
_DAYS = 3650
# A comment in the bundle. The sandbox's authority follows.
_OURS = b"# azure-swarm sandbox\n"


def ensure_authority(folder: pathlib.Path) -> None:
    """Create the authority's key and certificate in `folder` (ca.key, ca.pem) unless they exist."""
    folder.mkdir(parents=True, exist_ok=True, mode=0o700)
    if not (folder / "ca.pem").exists():
        key = tls.create_key()
        home.write_private(folder / "ca.key", tls.export_key(key))
        # The certificate comes last, so that its key exists whenever it does.
        home.write_private(folder / "ca.pem", _open_authority(key).certify_itself())


def make_server_certificate(folder: pathlib.Path, address: str) -> tuple[bytes, bytes]:
    """Return key and certificate, in PEM, of a server at an IPv4 address, signed by the authority in `folder`."""
    ensure_authority(folder)
    key = serialization.load_pem_private_key((folder / "ca.key").read_bytes(), None)
    assert isinstance(key, ec.EllipticCurvePrivateKey)
    return _open_authority(key).certify_server(address)


def _open_authority(key: ec.EllipticCurvePrivateKey) -> tls.Authority:
    return tls.Authority(
        _AUTHORITY,
        key,
        datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=_DAYS),
    )


def ensure_bundle(folder: pathlib.Path) -> pathlib.Path:
    """Write the system's authorities and ours into one file, since SSL_CERT_FILE replaces the system's."""
    ensure_authority(folder)
    system = pathlib.Path(
        ssl.get_default_verify_paths().cafile or "/etc/ssl/certs/ca-certificates.crt"
    )
    # In the shell of a sandbox this is a bundle, too.
    trusted, _, _ = (
        system.read_bytes().partition(_OURS) if system.exists() else (b"", b"", b"")
    )
    bundle = folder / "bundle.pem"
    home.write_private(bundle, trusted + _OURS + (folder / "ca.pem").read_bytes())
    return bundle


if __name__ == "__main__":
    print(ensure_bundle(pathlib.Path(sys.argv[1])))
