"""The sandbox's certificate authority, and the bundle that clients trust.

The authority signs the certificates of the sandbox's servers, such as its registries.

`python -m azure_swarm.sandbox.certificates FOLDER` creates both unless they exist, and prints the
path of the bundle.
"""

import datetime
import pathlib
import ssl
import sys

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from azure_swarm import tls
from azure_swarm.sandbox import home

_AUTHORITY = "azure-swarm sandbox"
_DAYS = 3650
# A comment in the bundle. The sandbox's authority follows.
_OURS = b"# azure-swarm sandbox\n"


def ensure_authority(folder: pathlib.Path) -> None:
    """Create the authority's ca.key and ca.pem in `folder`, unless they exist."""
    folder.mkdir(parents=True, exist_ok=True, mode=0o700)
    if not (folder / "ca.pem").exists():
        key = tls.create_key()
        home.write_private(folder / "ca.key", tls.export_key(key))
        # The certificate comes last, so that its key exists whenever it does.
        certificate = _open_authority(key).certify_itself()
        home.write_private(folder / "ca.pem", certificate)


def make_server_certificate(folder: pathlib.Path, address: str) -> tuple[bytes, bytes]:
    """Return the key and the certificate, in PEM, of a server at an IPv4 address.

    The authority in `folder` signs the certificate.
    """
    ensure_authority(folder)
    pem = (folder / "ca.key").read_bytes()
    key = serialization.load_pem_private_key(pem, password=None)
    assert isinstance(key, ec.EllipticCurvePrivateKey)
    return _open_authority(key).certify_server(address)


def _open_authority(key: ec.EllipticCurvePrivateKey) -> tls.Authority:
    expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=_DAYS)
    return tls.Authority(_AUTHORITY, key, expiry)


def ensure_bundle(folder: pathlib.Path) -> pathlib.Path:
    """Write the system's authorities and ours into one file, and return its path.

    The file needs both, since SSL_CERT_FILE replaces the system's own.
    """
    ensure_authority(folder)
    default_file = ssl.get_default_verify_paths().cafile
    system = pathlib.Path(default_file or "/etc/ssl/certs/ca-certificates.crt")
    content = system.read_bytes() if system.exists() else b""
    # In the shell of a sandbox, the system's file is such a bundle already.
    trusted, _, _ = content.partition(_OURS)

    authority = (folder / "ca.pem").read_bytes()
    bundle = folder / "bundle.pem"
    home.write_private(bundle, trusted + _OURS + authority)
    return bundle


if __name__ == "__main__":
    print(ensure_bundle(pathlib.Path(sys.argv[1])))
